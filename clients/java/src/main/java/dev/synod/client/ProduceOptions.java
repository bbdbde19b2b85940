package dev.synod.client;

import java.util.Objects;

/**
 * @param idempotencyKey makes a repeated call store its records once, but only for 10 minutes and while the key is among the
 *     partition's last 100,000 (topic settings {@code dedupWindowMs}, {@code dedupWindowCount}); random if null. For a load that
 *     may be repeated later, use {@link SynodClient#ingest}
 * @param acksAll waits for every replica that is in sync too
 * @param expectedOffset stored only if that offset is next in their one partition, else the code is {@code offset-mismatch};
 *     null: wherever they come
 * @param input the record whose output this is, or null; see {@link #from}
 */
public record ProduceOptions(String idempotencyKey, boolean acksAll, Long expectedOffset, GroupRecord input) {
  public static final ProduceOptions DEFAULT = new ProduceOptions(null, false, null);

  public ProduceOptions {
    if (input != null && idempotencyKey != null) {
      throw new IllegalArgumentException("Pass either an input record or an idempotency key, not both.");
    }
  }

  public ProduceOptions(String idempotencyKey, boolean acksAll, Long expectedOffset) {
    this(idempotencyKey, acksAll, expectedOffset, null);
  }

  /**
   * Stores the output of a group's record once, even if the work is done twice. Make one call per record and output topic, before
   * the record is finished. Any other call throws IllegalStateException, unless it repeats a failed one unchanged.
   */
  public static ProduceOptions from(GroupRecord input) {
    return new ProduceOptions(null, false, null, Objects.requireNonNull(input));
  }

  /** Brokers remember the key for 10 minutes by default. */
  public ProduceOptions withIdempotencyKey(String key) {
    return new ProduceOptions(key, acksAll, expectedOffset, input);
  }

  public ProduceOptions withAcksAll() {
    return new ProduceOptions(idempotencyKey, true, expectedOffset, input);
  }

  public ProduceOptions withExpectedOffset(long offset) {
    return new ProduceOptions(idempotencyKey, acksAll, offset, input);
  }
}
