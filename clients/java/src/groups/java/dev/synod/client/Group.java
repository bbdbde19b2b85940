package dev.synod.client;

import java.time.Duration;
import java.util.Objects;

/**
 * A consumer group, and how this process takes part in it. The group is created on first use.
 *
 * @param mode if null, the group's mode, or ORDERED for a new group. If the group has the other mode: {@code group-config-differs}
 * @param from where a new group begins: "earliest", "latest", "-10" or "2026-01-31T12:00:00Z"
 * @param member in ordered mode, a process that restarts under this name after a crash keeps its partitions. In a queue, it is only
 *     a label. May be null
 * @param concurrency for a worker: the number of handler threads, up to 1,000. In ordered mode, one runs per partition at most
 * @param manualAcks for {@code consume}: call {@code done}, {@code fail} or {@code release} on every record. The loop gets further
 *     records meanwhile, up to 5,000. In ordered mode, a record only counts as done once all before it in its partition are
 * @param stopTimeout how long the records in progress may take after a stop. Then they are aborted and released. Null: no limit
 * @param batchLimit for {@code workBatch} and {@code consumeBatches}: the most records in a batch, up to 1,000
 * @param batchWait how long a record waits for its batch to fill, up to a minute
 */
public record Group(
    String name,
    Mode mode,
    String from,
    String member,
    int concurrency,
    boolean manualAcks,
    Duration stopTimeout,
    int batchLimit,
    Duration batchWait) {

  public enum Mode {
    /** Each partition has one worker, which handles its records one at a time. */
    ORDERED,
    /** Any worker gets any record. */
    QUEUE
  }

  public Group {
    Objects.requireNonNull(name, "A group needs a name.");
    check(concurrency >= 1 && concurrency <= 1_000, "The concurrency must be from 1 to 1,000.");
    check(stopTimeout == null || isUpTo(stopTimeout, Duration.ofDays(1)), "The stop timeout must be from zero to a day.");
    check(batchLimit >= 1 && batchLimit <= 1_000, "The limit of a batch must be from 1 to 1,000.");
    check(batchWait != null && isUpTo(batchWait, Duration.ofMinutes(1)), "The wait for a batch must be from zero to a minute.");
  }

  /** From the earliest record, with one handler and automatic acks. A batch has 100 records, or those that arrived in 100 ms. */
  public static Group of(String name) {
    return new Group(name, null, "earliest", null, 1, false, null, 100, Duration.ofMillis(100));
  }

  public Group withMode(Mode mode) {
    return new Group(name, mode, from, member, concurrency, manualAcks, stopTimeout, batchLimit, batchWait);
  }

  public Group withFrom(String from) {
    return new Group(name, mode, from, member, concurrency, manualAcks, stopTimeout, batchLimit, batchWait);
  }

  public Group withMember(String member) {
    return new Group(name, mode, from, member, concurrency, manualAcks, stopTimeout, batchLimit, batchWait);
  }

  public Group withConcurrency(int concurrency) {
    return new Group(name, mode, from, member, concurrency, manualAcks, stopTimeout, batchLimit, batchWait);
  }

  public Group withManualAcks() {
    return new Group(name, mode, from, member, concurrency, true, stopTimeout, batchLimit, batchWait);
  }

  public Group withStopTimeout(Duration stopTimeout) {
    return new Group(name, mode, from, member, concurrency, manualAcks, stopTimeout, batchLimit, batchWait);
  }

  public Group withBatches(int limit, Duration wait) {
    return new Group(name, mode, from, member, concurrency, manualAcks, stopTimeout, limit, wait);
  }

  private static boolean isUpTo(Duration time, Duration max) {
    return !time.isNegative() && time.compareTo(max) <= 0;
  }

  private static void check(boolean isValid, String rule) {
    if (!isValid) {
      throw new IllegalArgumentException(rule);
    }
  }
}
