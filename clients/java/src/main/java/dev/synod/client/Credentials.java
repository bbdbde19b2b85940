package dev.synod.client;

import java.io.IOException;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import okhttp3.Interceptor;
import okhttp3.OkHttpClient;
import okhttp3.Request;
import okhttp3.Response;

/** Adds the API key or token to the requests and handshakes of a client, and replaces a token that a broker has refused. */
final class Credentials implements Interceptor {
  private static final long PROBLEM_BYTES_MAX = 1 << 20;

  /** An API key or a token. The number says which call of the token function returned it, counting from 1. */
  record Credential(String text, long number) {
    /** OkHttp prints the tags of a request, so this leaves out the secret. */
    @Override
    public String toString() {
      return "credential " + number;
    }
  }

  private final Callable<String> ask;
  private final AtomicReference<Credential> current;

  /** The number of the newest token that a broker knew. */
  private final AtomicLong accepted = new AtomicLong();

  private volatile long askCount;

  // This object's lock guards the end and the exception of the function's last call.
  private long answeredAt;
  private Exception failure;

  private Credentials(Access access) {
    this.ask = access.token;
    this.current = new AtomicReference<>(access.apiKey == null ? null : new Credential(access.apiKey, 1));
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

  /** Reports whether a broker has refused the token altogether. */
  static boolean isInvalid(SynodException failure) {
    return failure instanceof SynodProblem problem && (problem.code().equals("unauthenticated") || problem.code().equals("token-expired"));
  }

  /** Reports whether the token lacks a grant, which the next one may have. */
  static boolean isInsufficient(SynodException failure) {
    return failure instanceof SynodProblem problem && problem.code().equals("forbidden");
  }

  /** How many calls of the token function have begun. */
  long askCount() {
    return askCount;
  }

  /** Notes that a broker knew this token, which ends the backoff. */
  void accepted(long number) {
    accepted.accumulateAndGet(number, Math::max);
  }

  /** Sends the request once more with a new token if a broker has refused the first one. */
  @Override
  public Response intercept(Chain chain) throws IOException {
    Request request = chain.request();
    for (long stale = 0; ; ) {
      Credential sent = newerThan(stale);
      Response response =
          chain.proceed(request.newBuilder().header("Authorization", "Bearer " + sent.text()).tag(Credential.class, sent).build());
      SynodProblem refusal = refusalOf(response);
      if (!isInvalid(refusal)) {
        accepted(sent.number());
      }
      if (refusal == null) {
        return response;
      }
      boolean canRepeat = !refusal.sideEffectsPossible() && (request.body() == null || !request.body().isOneShot());
      // A token that only lacks a grant serves the other calls until this one has fetched the next.
      if (isInvalid(refusal) || !canRepeat) {
        current.compareAndSet(sent, null);
      }
      if (stale > 0 || !canRepeat) {
        return response;
      }
      response.close();
      Attempt attempt = request.tag(Attempt.class);
      if (attempt != null) {
        attempt.refused();
      }
      stale = sent.number();
    }
  }

  /** Returns the API key, or a token with a higher number, for which it asks if necessary. */
  Credential newerThan(long stale) throws IOException {
    Credential known = current.get();
    try {
      return known != null && known.number() > stale ? known : replace(stale, System.nanoTime());
    } catch (Exception cause) {
      if (cause instanceof InterruptedException) {
        Thread.currentThread().interrupt();
      }
      throw new IOException("The token function failed: " + cause, cause);
    }
  }

  /** Calls the token function. Callers that arrive meanwhile share its token or its exception. */
  private synchronized Credential replace(long stale, long arrivedAt) throws Exception {
    Credential known = current.get();
    if (known != null && known.number() > stale) {
      return known;
    }
    if (failure != null && answeredAt - arrivedAt > 0) {
      throw failure;
    }
    // The backoff is here, so that a failing backend gets no more requests from many subscriptions than from one.
    int useless = (int) (askCount - accepted.get());
    if (useless > 1) {
      TimeUnit.NANOSECONDS.sleep(answeredAt + TimeUnit.MILLISECONDS.toNanos(Brokers.backoffMs(useless - 1)) - System.nanoTime());
    }
    long number = ++askCount;
    try {
      Credential fresh = new Credential(Access.checked(ask.call()), number);
      current.set(fresh);
      failure = null;
      return fresh;
    } catch (Exception cause) {
      // If this caller was interrupted, the waiting callers ask for a token themselves.
      failure = cause instanceof InterruptedException ? null : cause;
      throw cause;
    } finally {
      answeredAt = System.nanoTime();
    }
  }

  /** The problem of the response if a new token may help, and otherwise null. */
  private SynodProblem refusalOf(Response response) throws IOException {
    if (ask == null || (response.code() != 401 && response.code() != 403)) {
      return null;
    }
    SynodProblem problem = SynodProblem.of(response.code(), response.peekBody(PROBLEM_BYTES_MAX).string(), "");
    return isInvalid(problem) || isInsufficient(problem) ? problem : null;
  }
}
