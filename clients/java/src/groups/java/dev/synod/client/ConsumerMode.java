package dev.synod.client;

import dev.synod.client.Frames.Frame;

/** The part of a GroupConsumer that differs between the modes. It has no timers and no lock, and times are monotonic. */
interface ConsumerMode {
  void onFrame(Frame frame, long nowMs);

  /** No other member can get this member's partitions before {@code safeUntilMs}. */
  default void onDisconnected(long safeUntilMs) {}

  /** Extends and expires leases. */
  void tick(long nowMs);

  /** The record credit that the broker should have while this many handlers are idle. */
  int creditFor(int idleCount);

  /** The next record that may be worked on, or null. */
  Lease take();

  /** The application has stopped working on a record from {@code take}. */
  default void finish(Lease lease) {}

  /** Gives back the records that have no handler. Called repeatedly while the consumer stops. */
  default void releaseIdle() {}

  /** False while a subscribed consumer cannot send an outcome yet. */
  default boolean isFlushed() {
    return true;
  }
}
