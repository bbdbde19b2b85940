package dev.synod.client;

import java.io.IOException;
import java.util.concurrent.Callable;
import okhttp3.Interceptor;
import okhttp3.OkHttpClient;
import okhttp3.Request;
import okhttp3.Response;

/** Adds the API key or token to the requests and handshakes of a client, and replaces a token that has expired. */
final class Credentials implements Interceptor {
  private static final String BEARER = "Bearer ";
  private static final long PROBLEM_BYTES_MAX = 1 << 20;

  private final Callable<String> ask;
  private volatile String current;

  private Credentials(Access access) {
    this.ask = access.token;
    this.current = access.apiKey;
  }

  /** Returns an HTTP client that applies the access. */
  static OkHttpClient secure(OkHttpClient given, Access access) {
    OkHttpClient.Builder secured = given.newBuilder();
    if (access.apiKey != null || access.token != null) {
      secured.addInterceptor(new Credentials(access));
    }
    if (access.apiKey != null || access.token != null || access.certFile != null) {
      // A redirect could lead to plain HTTP, or to a host that is not a broker.
      secured.followRedirects(false);
    }
    if (access.caFile != null || access.certFile != null) {
      Tls.configure(secured, given.x509TrustManager(), access);
    }
    return secured.build();
  }

  /** The credentials of this HTTP client, or null unless it can renew them. */
  static Credentials renewableOf(OkHttpClient client) {
    for (Interceptor each : client.interceptors()) {
      if (each instanceof Credentials credentials && credentials.ask != null) {
        return credentials;
      }
    }
    return null;
  }

  /** The credential with which this response was requested. */
  static String sentFor(Response response) {
    String header = response.request().header("Authorization");
    return header == null ? null : header.substring(BEARER.length());
  }

  /** Sends the request once more if its token has expired. */
  @Override
  public Response intercept(Chain chain) throws IOException {
    String known = current;
    String credential = known == null ? replace(null) : known;
    Request request = chain.request();
    Response response = chain.proceed(authorized(request, credential));
    if (ask == null || !isExpired(response)) {
      return response;
    }
    if (request.body() != null && request.body().isOneShot()) {
      forget(credential);
      return response;
    }
    response.close();
    return chain.proceed(authorized(request, replace(credential)));
  }

  /** Asks for a new token, unless another call has already replaced the expired one. */
  synchronized String replace(String expired) throws IOException {
    if (current != null && !current.equals(expired)) {
      return current;
    }
    try {
      current = Access.checked(ask.call());
      return current;
    } catch (Exception cause) {
      if (cause instanceof InterruptedException) {
        Thread.currentThread().interrupt();
      }
      throw new IOException("The token function failed: " + cause, cause);
    }
  }

  private synchronized void forget(String expired) {
    if (expired.equals(current)) {
      current = null;
    }
  }

  private static Request authorized(Request request, String credential) {
    return request.newBuilder().header("Authorization", BEARER + credential).build();
  }

  private static boolean isExpired(Response response) throws IOException {
    return response.code() == 401
        && SynodProblem.of(401, response.peekBody(PROBLEM_BYTES_MAX).string(), "").code().equals("token-expired");
  }
}
