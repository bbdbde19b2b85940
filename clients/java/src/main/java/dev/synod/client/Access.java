package dev.synod.client;

import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.Callable;

/** The credentials of a client, and the CA that it trusts. Immutable. */
public final class Access {
  /** No credentials, and the public CAs. */
  public static final Access ANONYMOUS = new Access(null, null, null, null, null);

  final String apiKey;
  final Callable<String> token;
  final Path caFile;
  final Path certFile;
  final Path keyFile;

  private Access(String apiKey, Callable<String> token, Path caFile, Path certFile, Path keyFile) {
    this.apiKey = apiKey;
    this.token = token;
    this.caFile = caFile;
    this.certFile = certFile;
    this.keyFile = keyFile;
  }

  /** Authenticates with an API key, or with a token that is not renewed. Null means no credentials. */
  public static Access apiKey(String apiKey) {
    return new Access(apiKey == null ? null : checked(apiKey), null, null, null, null);
  }

  /**
   * Authenticates with tokens. The client calls the function before the first request, when an open connection is about to
   * expire, and after {@code token-expired}, {@code unauthenticated} or {@code forbidden}. It treats an exception like an
   * unreachable broker. Give the function a timeout.
   */
  public static Access token(Callable<String> token) {
    return new Access(null, Objects.requireNonNull(token), null, null, null);
  }

  /** Trusts the certificate of a private CA (PEM) instead of the public CAs. */
  public Access withCaFile(Path caFile) {
    return new Access(apiKey, token, caFile, certFile, keyFile);
  }

  /**
   * Presents a client certificate, as in {@code Access.ANONYMOUS.withCertificate(certFile, keyFile)}.
   *
   * @param certFile the certificate, followed by its intermediate CAs (PEM)
   * @param keyFile its private key (PEM, unencrypted PKCS #8)
   */
  public Access withCertificate(Path certFile, Path keyFile) {
    if (certFile == null || keyFile == null) {
      throw new IllegalArgumentException("A client certificate needs both its file and the file of its private key.");
    }
    return new Access(apiKey, token, caFile, certFile, keyFile);
  }

  static String checked(String credential) {
    if (credential == null || !credential.strip().matches("[!-~]+")) {
      throw new IllegalArgumentException("An API key or token must be one word of visible ASCII characters.");
    }
    return credential.strip();
  }
}
