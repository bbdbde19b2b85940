package dev.synod.client;

/**
 * @param idempotencyKey makes a repeated call store its records once, but only for 10 minutes and while the key is among the
 *     partition's last 100,000 (topic settings {@code dedupWindowMs}, {@code dedupWindowCount}); random if null. For a load that
 *     may be repeated later, use {@link SynodClient#ingest}
 * @param acksAll waits for every replica that is in sync too
 * @param expectedOffset stored only if that offset is next in their one partition, else the code is {@code offset-mismatch};
 *     null: wherever they come
 */
public record ProduceOptions(String idempotencyKey, boolean acksAll, Long expectedOffset) {
  public static final ProduceOptions DEFAULT = new ProduceOptions(null, false, null);

  /** Brokers remember the key for 10 minutes by default. */
  public ProduceOptions withIdempotencyKey(String key) {
    return new ProduceOptions(key, acksAll, expectedOffset);
  }

  public ProduceOptions withAcksAll() {
    return new ProduceOptions(idempotencyKey, true, expectedOffset);
  }

  public ProduceOptions withExpectedOffset(long offset) {
    return new ProduceOptions(idempotencyKey, acksAll, offset);
  }
}
