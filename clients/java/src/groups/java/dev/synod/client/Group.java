package dev.synod.client;

import java.util.Objects;

/**
 * A consumer group, and how this process takes part in it. The group is created on first use.
 *
 * @param mode if null, the group's mode, or ORDERED for a new group. If the group has the other mode: {@code group-config-differs}
 * @param from where a new group begins: "earliest", "latest", "-10" or "time:2026-01-31T12:00:00Z"
 * @param member in ordered mode, a process that restarts under the same name within a lease keeps its partitions; may be null
 * @param concurrency for {@code work}: the number of handler threads, up to 1,000. In ordered mode, one runs per partition at most
 * @param manualAcks for {@code consume}: call {@code done}, {@code fail} or {@code release} on every record, even if its lease is
 *     lost. In ordered mode, its partition waits until then
 */
public record Group(String name, Mode mode, String from, String member, int concurrency, boolean manualAcks) {
  private static final int CONCURRENCY_MAX = 1_000;

  public enum Mode {
    /** Each partition has one worker, which handles its records one at a time. */
    ORDERED,
    /** Any worker gets any record. */
    QUEUE
  }

  public Group {
    Objects.requireNonNull(name, "A group needs a name.");
    if (concurrency < 1 || concurrency > CONCURRENCY_MAX) {
      throw new IllegalArgumentException("The concurrency must be from 1 to " + CONCURRENCY_MAX + ".");
    }
  }

  /** From the earliest record, with one handler and automatic acks. */
  public static Group of(String name) {
    return new Group(name, null, "earliest", null, 1, false);
  }

  public Group withMode(Mode mode) {
    return new Group(name, mode, from, member, concurrency, manualAcks);
  }

  public Group withFrom(String from) {
    return new Group(name, mode, from, member, concurrency, manualAcks);
  }

  public Group withMember(String member) {
    return new Group(name, mode, from, member, concurrency, manualAcks);
  }

  public Group withConcurrency(int concurrency) {
    return new Group(name, mode, from, member, concurrency, manualAcks);
  }

  public Group withManualAcks() {
    return new Group(name, mode, from, member, concurrency, true);
  }
}
