package dev.synod.client;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import okhttp3.OkHttpClient;

/** Reads the PEM files of an Access: the CA to trust, and the client's certificate. */
final class Tls {
  private static final Pattern PKCS8 = Pattern.compile("-----BEGIN PRIVATE KEY-----([A-Za-z0-9+/=\\s]+)-----END");

  /** The key store exists only in memory, but requires one. */
  private static final char[] PASSWORD = "unused".toCharArray();

  private Tls() {}

  /** Without a CA file, the client keeps the trust that it has. */
  static void configure(OkHttpClient.Builder client, X509TrustManager givenTrust, Access access) {
    try {
      X509TrustManager trust = access.caFile == null ? givenTrust : trustOf(access.caFile);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(access.certFile == null ? null : identityOf(access.certFile, access.keyFile), new TrustManager[] {trust}, null);
      client.sslSocketFactory(context.getSocketFactory(), trust);
    } catch (IOException | GeneralSecurityException cause) {
      throw new IllegalArgumentException("TLS cannot be set up: " + cause, cause);
    }
  }

  private static X509TrustManager trustOf(Path caFile) throws IOException, GeneralSecurityException {
    KeyStore store = emptyStore();
    for (Certificate each : certificatesOf(caFile)) {
      store.setCertificateEntry("ca-" + store.size(), each);
    }
    TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(store);
    return (X509TrustManager) factory.getTrustManagers()[0];
  }

  private static KeyManager[] identityOf(Path certFile, Path keyFile) throws IOException, GeneralSecurityException {
    Certificate[] chain = certificatesOf(certFile);
    KeyStore store = emptyStore();
    store.setKeyEntry("client", keyOf(keyFile, chain[0].getPublicKey().getAlgorithm()), PASSWORD, chain);
    KeyManagerFactory factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    factory.init(store, PASSWORD);
    return factory.getKeyManagers();
  }

  private static Certificate[] certificatesOf(Path file) {
    try (InputStream input = Files.newInputStream(file)) {
      Certificate[] all = CertificateFactory.getInstance("X.509").generateCertificates(input).toArray(Certificate[]::new);
      if (all.length == 0) {
        throw new IllegalArgumentException(file + " holds no certificate in PEM format.");
      }
      return all;
    } catch (IOException | GeneralSecurityException cause) {
      throw new IllegalArgumentException("The certificate file " + file + " cannot be read: " + cause, cause);
    }
  }

  private static PrivateKey keyOf(Path file, String algorithm) {
    try {
      Matcher pem = PKCS8.matcher(Files.readString(file, StandardCharsets.ISO_8859_1));
      if (!pem.find()) {
        throw new IllegalArgumentException(
            file + " holds no unencrypted private key in PKCS #8 format. Convert it with: openssl pkcs8 -topk8 -nocrypt -in " + file);
      }
      return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(Base64.getMimeDecoder().decode(pem.group(1))));
    } catch (IOException | GeneralSecurityException cause) {
      throw new IllegalArgumentException("The " + algorithm + " key in " + file + " cannot be read: " + cause, cause);
    }
  }

  private static KeyStore emptyStore() throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    return store;
  }
}
