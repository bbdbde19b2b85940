package dev.synod.client;

import java.time.Duration;

/**
 * The retry limits of a call.
 * @param timeout for all attempts together
 * @param maxTries the maximum number of attempts; 1 disables retries
 */
public record CallOptions(Duration timeout, int maxTries) {
  public static final CallOptions DEFAULT = new CallOptions(Duration.ofSeconds(30), Integer.MAX_VALUE);

  public CallOptions {
    if (timeout.isNegative() || timeout.isZero() || maxTries < 1) {
      throw new IllegalArgumentException("A call needs a positive timeout and at least one try.");
    }
  }
}
