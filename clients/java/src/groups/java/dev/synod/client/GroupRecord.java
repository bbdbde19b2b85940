package dev.synod.client;

import com.google.gson.JsonElement;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * A record that a consumer group has leased to this process. Any thread may use it. Only the first of {@code done}, {@code fail}
 * and {@code release} counts.
 */
public final class GroupRecord {
  final GroupConsumer consumer;
  final Lease lease;

  GroupRecord(GroupConsumer consumer, Lease lease) {
    this.consumer = consumer;
    this.lease = lease;
  }

  /** The stored record, with its headers, timestamp and all other fields. */
  public SynodRecord stored() {
    return lease.received.record();
  }

  public int partition() {
    return stored().partition();
  }

  public long offset() {
    return stored().offset();
  }

  public String key() {
    return stored().key();
  }

  public byte[] value() {
    return stored().value();
  }

  public String text() {
    return stored().text();
  }

  public JsonElement json() {
    return stored().json();
  }

  /** Starts at 1. */
  public int attempt() {
    return lease.received.attempt();
  }

  /** Identifies the group and the partition. A seek changes it. */
  public String source() {
    return lease.received.source();
  }

  /** In ordered mode, grows with each new owner of the partition. Another system can use it to reject a former owner. */
  public OptionalLong fence() {
    Long fence = lease.received.fence();
    return fence == null ? OptionalLong.empty() : OptionalLong.of(fence);
  }

  /** Whether another worker may get the record. From then on, only an explicit {@code done} acknowledges it. */
  public boolean isLost() {
    return lease.isLost();
  }

  /** Completes with the reason if the lease is lost, and otherwise never. */
  public CompletableFuture<String> whenLost() {
    return lease.lost.thenApplyAsync(Function.identity());
  }

  /**
   * Acknowledges the record in the background.
   *
   * @throws IllegalStateException if a produce from this record is still running
   */
  public void done() {
    consumer.settle(lease, Outcome.DONE);
  }

  /**
   * Counts the attempt. The record is delivered again after the group's backoff, or parked after its {@code attemptsMax}.
   *
   * @param reason shown for a record that is parked or holds up its partition. Only 200 bytes are kept
   */
  public void fail(String reason) {
    fail(reason, null);
  }

  /** The same, with the time until the next attempt, at most 12 hours. */
  public void fail(String reason, Duration delay) {
    consumer.settle(lease, Outcome.failed(reason, delay));
  }

  /** Gives the record back without counting the attempt. It is delivered again at once. */
  public void release() {
    consumer.settle(lease, Outcome.RELEASED);
  }

  @Override
  public String toString() {
    return "Record " + lease.received.id() + " of '" + stored().topic() + "'";
  }
}
