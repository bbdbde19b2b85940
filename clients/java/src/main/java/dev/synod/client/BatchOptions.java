package dev.synod.client;

import java.time.Duration;

/**
 * Where a subscription starts and how large its batches get.
 *
 * @param from "earliest", "latest", "-10", "2026-01-31T12:00:00Z", "0@17,1@12"
 * @param cursor that of a batch or page to resume after; unless null, it takes precedence over {@code from}
 * @param limit the most records in a batch; a batch also ends once its keys and values reach 2 MiB
 * @param maxWait how long a batch waits for more records after its first
 */
public record BatchOptions(String from, String cursor, int limit, Duration maxWait) {
  /** From the earliest record; up to 500 records, or what arrives in 200 ms. */
  public static final BatchOptions DEFAULT = new BatchOptions("earliest", null, 500, Duration.ofMillis(200));

  public BatchOptions {
    if (limit < 1) {
      throw new IllegalArgumentException("The limit of a batch must be positive.");
    }
  }

  public BatchOptions withFrom(String from) {
    return new BatchOptions(from, cursor, limit, maxWait);
  }

  public BatchOptions withCursor(String cursor) {
    return new BatchOptions(from, cursor, limit, maxWait);
  }

  public BatchOptions withLimit(int limit) {
    return new BatchOptions(from, cursor, limit, maxWait);
  }

  public BatchOptions withWait(Duration maxWait) {
    return new BatchOptions(from, cursor, limit, maxWait);
  }
}
