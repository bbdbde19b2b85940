package dev.synod.client;

/** Describes how a value is encoded. */
public enum Form {
  JSON,
  TEXT,
  BYTES,
  /** No value. It marks the key as deleted. */
  TOMBSTONE;

  /** By its name in frames. */
  static Form named(String name) {
    return switch (name) {
      case "json" -> JSON;
      case "text" -> TEXT;
      case "bytes" -> BYTES;
      default -> throw new IllegalArgumentException("'" + name + "' is no form of a value.");
    };
  }
}
