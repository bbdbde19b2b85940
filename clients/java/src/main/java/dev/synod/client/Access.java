package dev.synod.client;

import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.Callable;

/** The credentials of a client, and the CA that it trusts. Immutable. */
public final class Access {
  /** No credentials, and the public CAs. */
  public static final Access ANONYMOUS = new Access(null, null, null);

  final String key;
  final Callable<String> token;
  final Path caFile;

  private Access(String key, Callable<String> token, Path caFile) {
    this.key = key;
    this.token = token;
    this.caFile = caFile;
  }

  /** Authenticates with a key, or with a token that is not renewed. Null means no credentials. */
  public static Access key(String key) {
    return new Access(key == null ? null : checked(key), null, null);
  }

  /**
   * Authenticates with tokens. The client calls the function before the first request, when an open connection is about to
   * expire, and after {@code token-expired}. It treats an exception like an unreachable broker. Give the function a timeout.
   */
  public static Access token(Callable<String> token) {
    return new Access(null, Objects.requireNonNull(token), null);
  }

  /** Trusts the certificate of a private CA (PEM) instead of the public CAs. */
  public Access withCaFile(Path caFile) {
    return new Access(key, token, caFile);
  }

  static String checked(String credential) {
    if (credential == null || !credential.strip().matches("[!-~]+")) {
      throw new IllegalArgumentException("A key or token must be one word of visible ASCII characters.");
    }
    return credential.strip();
  }
}
