package dev.synod.client;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import okhttp3.ConnectionPool;
import okhttp3.Dispatcher;
import okhttp3.HttpUrl;
import okhttp3.Interceptor;
import okhttp3.OkHttpClient;
import okhttp3.Request;
import okhttp3.Response;
import okhttp3.ResponseBody;

/**
 * Any broker accepts any request, so this interceptor uses one and fails over to the next, also for generated calls.
 */
final class Brokers implements Interceptor {
  /** Covers one attempt. It is longer than a broker needs to report outcome-unknown. */
  private static final long TRY_TIMEOUT_MS = 10_000;

  /** Applies if there is another broker to try. Liveness cannot end an attempt that has no connection yet. */
  private static final int CONNECT_TIMEOUT_MS = 5_000;

  /** Limits a long poll. The wait of a call is added to its timeouts. */
  private static final long WAIT_MAX_MS = 60_000;

  /** Well below a broker's idle timeout of 65 s, because OkHttp may send a read over a closed connection. */
  private static final long IDLE_MAX_S = 30;

  /** OkHttp's default. */
  private static final int IDLE_CONNECTIONS_MAX = 5;

  private static final Pattern WAIT = Pattern.compile("(\\d{1,12})(ms|s|m)");
  private static final long BACKOFF_FIRST_MS = 100;
  private static final long BACKOFF_MAX_MS = 5_000;
  private static final long PROBLEM_BYTES_MAX = 1 << 20;
  private static final Set<String> HARMLESS_TWICE = Set.of("GET", "HEAD", "PUT");

  final List<HttpUrl> urls;
  final Reachability reachability;
  final Map<HttpUrl, Liveness> liveness = new HashMap<>();

  /** The sockets that subscriptions share. Its own lock guards it. */
  final List<FrameSocket> sockets = new ArrayList<>();

  private final AtomicInteger at = new AtomicInteger();

  Brokers(List<HttpUrl> urls, OkHttpClient connections) {
    this.urls = urls;
    this.reachability = new Reachability(urls);
    urls.forEach(url -> liveness.put(url, new Liveness(url, urls, connections, () -> moveOn(urls.indexOf(url)))));
  }

  static List<HttpUrl> parse(List<String> addresses) {
    if (addresses.isEmpty()) {
      throw new IllegalArgumentException("A client needs the URL of at least one broker.");
    }
    return addresses.stream().map(HttpUrl::get).toList();
  }

  /** Idle threads exit by themselves, because clients share them and none can shut them down. */
  static ExecutorService newThreadPool() {
    return new ThreadPoolExecutor(0, Integer.MAX_VALUE, 1, TimeUnit.SECONDS, new SynchronousQueue<>());
  }

  /** An HTTP client that sends each request through its Attempt. */
  static OkHttpClient connectionsOf(OkHttpClient given) {
    Dispatcher dispatcher = new Dispatcher(newThreadPool());
    // A subscription is a long-running request, and OkHttp allows only 64 concurrent requests by default.
    dispatcher.setMaxRequests(Integer.MAX_VALUE);
    dispatcher.setMaxRequestsPerHost(Integer.MAX_VALUE);
    return given
        .newBuilder()
        .dispatcher(dispatcher)
        .connectionPool(new ConnectionPool(IDLE_CONNECTIONS_MAX, IDLE_MAX_S, TimeUnit.SECONDS))
        // OkHttp would also retry requests that are not idempotent.
        .retryOnConnectionFailure(false)
        .addNetworkInterceptor(
            chain -> {
              Attempt attempt = chain.request().tag(Attempt.class);
              return attempt == null ? chain.proceed(chain.request()) : attempt.send(chain);
            })
        .build();
  }

  /** Adds the failover before the credentials, so that each attempt gets the current token. */
  OkHttpClient inFrontOf(OkHttpClient connections) {
    OkHttpClient.Builder http = connections.newBuilder();
    int ownCount = (int) http.interceptors().stream().filter(Credentials.class::isInstance).count();
    http.interceptors().add(http.interceptors().size() - ownCount, this);
    return http.build();
  }

  /** As the tag of a request, it is asked before each retry, and can prevent it. */
  interface RetryCheck {
    boolean shouldRetry(SynodException failure);
  }

  /** Switches to the next broker, unless another call has already done so. */
  private void moveOn(int from) {
    at.compareAndSet(from, (from + 1) % urls.size());
  }

  /**
   * Returns a response that is neither an error nor a redirect. Retries if the broker marks the error as retryable, or if
   * there was no response and the request is idempotent.
   * @throws IOException with a SynodException as its cause, since an interceptor may throw nothing else
   */
  @Override
  public Response intercept(Chain chain) throws IOException {
    CallOptions given = chain.request().tag(CallOptions.class);
    CallOptions options = given == null ? CallOptions.DEFAULT : given;
    // An explicit timeout covers all attempts and is not extended by a long poll.
    long askedMs = options == CallOptions.DEFAULT ? waitMs(chain.request().url()) : 0;
    long giveUpAt = System.nanoTime() + options.timeout().toNanos() + TimeUnit.MILLISECONDS.toNanos(askedMs);
    boolean mayHaveHappened = false;
    for (int failures = 1; ; failures++) {
      int place = at.get();
      try {
        Response response = tryOnce(chain, urls.get(place), giveUpAt);
        reachability.reached();
        return response;
      } catch (SynodException failure) {
        if (!Reachability.isUnreachable(failure)) {
          reachability.reached();
        }
        mayHaveHappened |= isUnclear(failure);
        boolean isWorthAnother = canBeSentAgain(chain.request(), failure) && !chain.call().isCanceled();
        // Also when giving up, so that the next call starts at another broker.
        if ((isWorthAnother && limitedForMs(failure) == 0) || isUnclear(failure)) {
          moveOn(place);
        }
        long waitMs = Math.max(pauseMs(failures, failure), retryAfterMs(failure));
        boolean isOver =
            failures >= options.maxTries() || System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(waitMs) - giveUpAt > 0;
        RetryCheck check = chain.request().tag(RetryCheck.class);
        if (isOver || !isWorthAnother || (check != null && !check.shouldRetry(failure))) {
          throw new IOException(mayHaveHappened && !isUnclear(failure) ? asUnclear(failure) : failure);
        }
        reachability.failed(urls.get(place), failure);
        sleep(waitMs);
      }
    }
  }

  private Response tryOnce(Chain chain, HttpUrl broker, long giveUpAt) {
    long leftMs = TimeUnit.NANOSECONDS.toMillis(giveUpAt - System.nanoTime());
    HttpUrl asked = chain.request().url();
    int timeoutMs = (int) Math.max(1, Math.min(TRY_TIMEOUT_MS + waitMs(asked), leftMs));
    Attempt attempt = new Attempt(liveness.get(broker), isHarmlessTwice(chain.request()));
    HttpUrl.Builder url = asked.newBuilder().scheme(broker.scheme()).host(broker.host()).port(broker.port());
    String prefix = broker.encodedPath();
    if (!prefix.equals("/")) {
      url.encodedPath(prefix.replaceAll("/$", "") + asked.encodedPath());
    }
    Request.Builder addressed = chain.request().newBuilder().url(url.build()).tag(Attempt.class, attempt);
    Traces.addTo(addressed, chain.request());
    Request request = addressed.build();
    try {
      Response response =
          chain
              .withConnectTimeout(urls.size() > 1 ? Math.min(timeoutMs, CONNECT_TIMEOUT_MS) : timeoutMs, TimeUnit.MILLISECONDS)
              .withReadTimeout(timeoutMs, TimeUnit.MILLISECONDS)
              .withWriteTimeout(timeoutMs, TimeUnit.MILLISECONDS)
              .proceed(request);
      if (response.code() < 300 || response.code() == 304) {
        return isStream(response) ? response : whole(response);
      }
      try (response) {
        String body = response.peekBody(PROBLEM_BYTES_MAX).string();
        throw SynodProblem.of(response.code(), body, request.url().toString());
      }
    } catch (IOException cause) {
      boolean wasSent = attempt.wasSent();
      throw new NoResponse(broker + (wasSent ? " did not answer." : " cannot be reached."), wasSent, cause);
    }
  }

  /** Parses the long poll time of a request: a duration such as wait=20s or wait=1m. */
  static long waitMs(HttpUrl asked) {
    String text = asked.queryParameter("wait");
    Matcher wait = WAIT.matcher(text == null ? "" : text);
    Map<String, Long> unitMs = Map.of("ms", 1L, "s", 1_000L, "m", 60_000L);
    return Math.min(WAIT_MAX_MS, wait.results().mapToLong(part -> Long.parseLong(part.group(1)) * unitMs.get(part.group(2))).sum());
  }

  private static boolean isStream(Response response) {
    String contentType = response.header("Content-Type", "");
    return contentType.startsWith("application/x-ndjson") || contentType.startsWith("text/event-stream");
  }

  /** Buffers the body, so that a connection failure while reading it counts as a failed attempt. */
  private static Response whole(Response response) throws IOException {
    try (ResponseBody body = response.body()) {
      return response.newBuilder().body(ResponseBody.create(body.bytes(), body.contentType())).build();
    }
  }

  static boolean isUnclear(SynodException failure) {
    if (failure instanceof NoResponse noResponse) {
      return noResponse.wasSent();
    }
    return !(failure instanceof SynodProblem problem) || problem.sideEffectsPossible();
  }

  private static boolean canBeSentAgain(Request request, SynodException failure) {
    if (request.body() != null && request.body().isOneShot()) {
      return false;
    }
    if (failure instanceof SynodProblem problem) {
      boolean isWorthAnother = problem.isRetryable() || problem.code().equals("outcome-unknown");
      return isWorthAnother && (!problem.sideEffectsPossible() || isHarmlessTwice(request));
    }
    return failure instanceof NoResponse noResponse && (!noResponse.wasSent() || isHarmlessTwice(request));
  }

  /** Reports whether the request is idempotent. */
  private static boolean isHarmlessTwice(Request request) {
    return HARMLESS_TWICE.contains(request.method())
        // A second erasure of the same keys removes what the first one would.
        || (request.method().equals("POST") && request.url().encodedPath().endsWith("/erase"))
        // Brokers remember how a schedule has ended.
        || (request.method().equals("DELETE") && request.url().encodedPath().matches("/v1/topics/[^/]+/schedules/[^/]+"))
        || request.header("Idempotency-Key") != null
        || request.header("Producer-Id") != null;
  }

  private static SynodException asUnclear(SynodException failure) {
    if (failure instanceof SynodProblem problem) {
      return problem.withSideEffectsPossible();
    }
    return new NoResponse(failure.getMessage(), true, failure);
  }

  private static long retryAfterMs(SynodException failure) {
    Duration wanted = failure instanceof SynodProblem problem ? problem.retryAfter() : null;
    return wanted == null ? 0 : Math.min(wanted.toMillis(), BACKOFF_MAX_MS);
  }

  /** How long a caller over its limit must wait, or 0 for other errors. */
  private static long limitedForMs(SynodException failure) {
    Duration wanted = failure instanceof SynodProblem problem && problem.status() == 429 ? problem.retryAfter() : null;
    return wanted == null ? 0 : wanted.toMillis();
  }

  static long pauseMs(int failures, SynodException failure) {
    return Math.max(backoffMs(failures), limitedForMs(failure));
  }

  /** Returns the delay after the nth consecutive failure (from 1): exponential, with jitter. */
  static long backoffMs(int failures) {
    long full = Math.min(BACKOFF_MAX_MS, BACKOFF_FIRST_MS << Math.min(failures - 1, 10));
    return full / 2 + ThreadLocalRandom.current().nextLong(full / 2);
  }

  static void sleep(long ms) {
    try {
      Thread.sleep(ms);
    } catch (InterruptedException interrupted) {
      throw NoResponse.interrupted(interrupted);
    }
  }
}
