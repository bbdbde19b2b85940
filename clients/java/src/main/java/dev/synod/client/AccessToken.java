package dev.synod.client;

import java.time.OffsetDateTime;

/** A short-lived token. Its holder passes {@code token} to {@link Access#apiKey}, or returns it from {@link Access#token}. */
public record AccessToken(String token, OffsetDateTime expiresAt) {
  /** Leaves out the secret, because this ends up in logs. */
  @Override
  public String toString() {
    return "AccessToken[expiresAt=" + expiresAt + "]";
  }
}
