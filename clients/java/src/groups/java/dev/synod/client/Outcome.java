package dev.synod.client;

import com.google.gson.JsonObject;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/** How an attempt ended. Only a failure has a reason or a delay, and both may be null. */
record Outcome(Kind kind, String reason, Long delayMs) {
  static final Outcome DONE = new Outcome(Kind.DONE, null, null);
  static final Outcome RELEASED = new Outcome(Kind.RELEASED, null, null);

  private static final Duration DELAY_MAX = Duration.ofHours(12);
  private static final int REASON_BYTES_MAX = 200;

  enum Kind {
    DONE,
    FAILED,
    RELEASED
  }

  /** Keeps the failure within the broker's bounds, because a rejected ack would end the subscription. */
  static Outcome failed(String reason, Duration delay) {
    return new Outcome(Kind.FAILED, reason == null ? null : shortened(reason), delay == null ? null : boundedMs(delay));
  }

  /** An element of an ack's {@code failed}. */
  JsonObject failureOf(String recordId, Long fence) {
    return Frames.object("record", recordId, "fence", fence, "reason", reason, "delayMs", delayMs);
  }

  private static String shortened(String reason) {
    CharBuffer chars = CharBuffer.wrap(reason);
    StandardCharsets.UTF_8.newEncoder().encode(chars, ByteBuffer.allocate(REASON_BYTES_MAX), true);
    return reason.substring(0, chars.position());
  }

  private static long boundedMs(Duration delay) {
    return delay.isNegative() ? 0 : (delay.compareTo(DELAY_MAX) > 0 ? DELAY_MAX : delay).toMillis();
  }
}
