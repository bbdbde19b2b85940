package dev.synod.client;

import dev.synod.client.Frames.Frame;
import java.util.List;

/** The part of a GroupConsumer that differs between the modes. It has no timers and no lock, and times are monotonic. */
interface ConsumerMode {
  void onFrame(Frame frame, long nowMs);

  default void onDisconnected(long nowMs) {}

  /** The link is current again, after a reconnect or after this process was blocked. */
  void onCurrent(long nowMs);

  /** Sends the extensions that are due. */
  void tick(long nowMs);

  /** The record credit that the broker should have while this many handlers are idle and {@code take} has nothing for them. */
  int creditFor(int idleCount);

  /** The records for one handler: a full batch, a smaller one that has waited long enough, or none. */
  List<Lease> take(long nowMs);

  /** Sends the outcome that these leases have just got: now, with the next ack, or after the reconnect. */
  void report(List<Lease> leases, long nowMs);

  /** The handler of these records from {@code take} has ended. */
  void finish(List<Lease> leases);

  /** Gives back the records that no handler has got, and sends the outcomes that wait. Called repeatedly while the consumer stops. */
  default void releaseIdle(long nowMs) {}

  /** False while a subscribed consumer cannot send an outcome yet. */
  default boolean isFlushed() {
    return true;
  }

  /** When the oldest request without a reply was sent, or {@code nowMs}. */
  default long waitingSinceMs(long nowMs) {
    return nowMs;
  }

  /** How the application takes its records: how many per handler, and how long a record waits for its batch to fill. */
  record Intake(int limit, long waitMs, boolean isManual) {
    static Intake singly(Group group) {
      return new Intake(1, 0, group.manualAcks());
    }

    static Intake inBatches(Group group) {
      return new Intake(group.batchLimit(), group.batchWait().toMillis(), false);
    }

    /** The wait must leave time for the work. */
    long waitMsUnder(long timeoutMs) {
      return Math.min(waitMs, timeoutMs / 10);
    }
  }
}
