package dev.synod.client;

import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import okhttp3.HttpUrl;

/** Warns when no broker can be reached. A failover stays quiet, because the next broker answers. */
final class Reachability {
  private static final long WARNING_INTERVAL_NS = TimeUnit.SECONDS.toNanos(30);

  /** With backoff, trying more brokers than this would delay the first warning beyond two seconds. */
  private static final int FAILED_BROKERS_MAX = 5;

  private final int threshold;

  /** The last failure of each URL since any broker answered. */
  private final Map<HttpUrl, String> failures = new LinkedHashMap<>();

  private long quietUntil = System.nanoTime();
  private long quietOfTokensUntil = quietUntil;

  Reachability(List<HttpUrl> urls) {
    threshold = Math.min(Set.copyOf(urls).size(), FAILED_BROKERS_MAX);
  }

  synchronized void reached() {
    failures.clear();
  }

  /** Notes a failure that will be retried. */
  void failed(HttpUrl broker, SynodException failure) {
    if (isUnreachable(failure)) {
      failed(broker, failure.getMessage());
    }
  }

  synchronized void failed(HttpUrl broker, String reason) {
    failures.put(broker, reason);
    if (failures.size() >= threshold && System.nanoTime() - quietUntil >= 0) {
      quietUntil = System.nanoTime() + WARNING_INTERVAL_NS;
      Log.warn("Cannot reach Synod, still trying. " + String.join(" ", failures.values()), null);
    }
  }

  /** Warns that a subscription waits for a token that brokers accept. */
  synchronized void lacksToken(SynodException failure) {
    if (System.nanoTime() - quietOfTokensUntil >= 0) {
      quietOfTokensUntil = System.nanoTime() + WARNING_INTERVAL_NS;
      Log.warn("Cannot get a valid token, still trying. " + failure.getMessage(), null);
    }
  }

  /** Nothing answered, or only a proxy in front of the broker did. */
  static boolean isUnreachable(SynodException failure) {
    return failure instanceof SynodProblem problem ? problem.code().equals("unexpected-response") : failure instanceof NoResponse;
  }

  /** Why a connection failed. OkHttp itself only says "Failed to connect". */
  static String reasonOf(Throwable failure) {
    if (failure instanceof UnknownHostException) {
      return "unknown host";
    }
    if (failure instanceof SocketTimeoutException) {
      return "timed out";
    }
    if (failure instanceof ConnectException && failure.getCause() != null) {
      return String.valueOf(failure.getCause().getMessage()).toLowerCase(Locale.ROOT);
    }
    return failure.toString();
  }
}
