package dev.synod.client;

import com.google.gson.JsonObject;
import java.time.Duration;

/**
 * How an attempt ended. The reason and the delay may be null. Both stay within the broker's bounds, because a rejected ack would end
 * the subscription.
 */
record Outcome(Kind kind, String reason, Long delayMs) {
  static final Outcome DONE = new Outcome(Kind.DONE, null, null);

  /** For records that the library gives back by itself. */
  static final Outcome GIVEN_BACK = new Outcome(Kind.RELEASED, null, 0L);

  private static final Duration DELAY_MAX = Duration.ofHours(12);

  enum Kind {
    DONE,
    FAILED,
    PARKED,
    RELEASED
  }

  static Outcome failed(String reason, Duration delay) {
    return new Outcome(Kind.FAILED, Reasons.shortened(reason), boundedMs(delay));
  }

  static Outcome parked(String reason) {
    return new Outcome(Kind.PARKED, Reasons.shortened(reason), null);
  }

  static Outcome released(Duration delay) {
    return new Outcome(Kind.RELEASED, null, boundedMs(delay));
  }

  /** An element of an ack's {@code failed}. */
  JsonObject failureOf(String recordId, Long fence) {
    Boolean park = kind == Kind.PARKED ? Boolean.TRUE : null;
    return Frames.object("record", recordId, "fence", fence, "reason", reason, "delayMs", delayMs, "park", park);
  }

  private static Long boundedMs(Duration delay) {
    if (delay == null) {
      return null;
    }
    return delay.isNegative() ? 0 : (delay.compareTo(DELAY_MAX) > 0 ? DELAY_MAX : delay).toMillis();
  }
}
