package dev.synod.client;

import com.google.gson.JsonElement;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * A record that a consumer group has leased to this process. Any thread may use it. Only the first of {@code done}, {@code fail},
 * {@code park} and {@code release} counts.
 */
public final class GroupRecord {
  final GroupConsumer consumer;
  final Lease lease;
  private final String topicId;

  GroupRecord(GroupConsumer consumer, Lease lease, String topicId) {
    this.consumer = consumer;
    this.lease = lease;
    this.topicId = topicId;
  }

  /** The stored record, with its headers, timestamp and all other fields. */
  public SynodRecord stored() {
    return lease.record;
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

  /** Changes if the topic is deleted and created again, and its offsets begin at 0 again. */
  public String topicId() {
    return topicId;
  }

  /** With the partition and the offset, it names this record and no other, also after a recovery or a restore. */
  public String term() {
    return lease.term == null ? topicId : lease.term;
  }

  /** Starts at 1. */
  public int attempt() {
    return lease.attempt;
  }

  /** Identifies the group and the partition. A seek changes it. */
  public String source() {
    return lease.source;
  }

  /** In ordered mode, grows with each new owner of the partition. Another system can use it to reject a former owner. */
  public OptionalLong fence() {
    return lease.fence == null ? OptionalLong.empty() : OptionalLong.of(lease.fence);
  }

  /**
   * Whether the work on this record should stop: a broker has reported it lost, or the time limit or the stop timeout has passed. From
   * then on, the handler's return does not acknowledge it.
   */
  public boolean isLost() {
    return lease.isAborted();
  }

  /** Completes with the reason once the record {@link #isLost}, and otherwise never. */
  public CompletableFuture<String> whenLost() {
    synchronized (consumer) {
      return lease.whenAborted(consumer.notices.callbacks());
    }
  }

  /**
   * Acknowledges the record in the background. A record whose transaction has not committed comes again instead.
   *
   * @throws IllegalStateException if a produce from this record is still running
   */
  public void done() {
    consumer.settle(lease, Outcome.DONE);
  }

  /**
   * Counts the attempt. The record is delivered again after the group's backoff, or parked after its {@code maxAttempts}.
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

  /** The same as if the handler had thrown this: the reason names its causes, and a {@link PermanentFailure} parks the record. */
  public void fail(Throwable cause) {
    fail(cause, null);
  }

  /** The same, with the time until the next attempt, at most 12 hours. */
  public void fail(Throwable cause, Duration delay) {
    String reason = Reasons.of(cause);
    consumer.settle(lease, PermanentFailure.is(cause) ? Outcome.parked(reason) : Outcome.failed(reason, delay));
  }

  /** Parks the record at once, because another attempt cannot succeed. */
  public void park(String reason) {
    consumer.settle(lease, Outcome.parked(reason));
  }

  /** Gives the record back without counting the attempt. It is delivered again after a second. */
  public void release() {
    release(null);
  }

  /** The same, with the time until it is delivered again, at most 12 hours. */
  public void release(Duration delay) {
    consumer.settle(lease, Outcome.released(delay));
  }

  @Override
  public String toString() {
    return "Record " + lease.id + " of '" + stored().topic() + "'";
  }
}
