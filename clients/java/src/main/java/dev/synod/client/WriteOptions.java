package dev.synod.client;

import java.util.Objects;

/**
 * For {@link Values}. A write whose condition does not hold throws SynodProblem {@code key-changed}, and stores nothing.
 *
 * @param ifMatch unless null, the key must still have the value with this ETag; {@code *} stands for any value
 * @param ifAbsent the key must have no value
 * @param idempotencyKey as in {@link ProduceOptions}; random if null
 * @param acksAll waits for every replica that is in sync too
 */
public record WriteOptions(String ifMatch, boolean ifAbsent, String idempotencyKey, boolean acksAll) {
  public static final WriteOptions DEFAULT = new WriteOptions(null, false, null, false);
  public static final WriteOptions IF_ABSENT = new WriteOptions(null, true, null, false);

  public static WriteOptions ifMatch(String etag) {
    return new WriteOptions(Objects.requireNonNull(etag), false, null, false);
  }

  public WriteOptions withIdempotencyKey(String key) {
    return new WriteOptions(ifMatch, ifAbsent, key, acksAll);
  }

  public WriteOptions withAcksAll() {
    return new WriteOptions(ifMatch, ifAbsent, idempotencyKey, true);
  }
}
