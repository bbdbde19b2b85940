package dev.synod.client;

/**
 * Limits how much brokers may send ahead of the consumer, and thus what the client buffers.
 * @param bytes of keys and values; a larger record is sent alone
 */
public record Credit(int records, int bytes) {
  public static final Credit DEFAULT = new Credit(2_000, 2 * 1024 * 1024);

  public Credit {
    if (records < 1 || bytes < 1) {
      throw new IllegalArgumentException("Credit must be positive.");
    }
  }
}
