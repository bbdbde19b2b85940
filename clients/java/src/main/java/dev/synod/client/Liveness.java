package dev.synod.client;

import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import okhttp3.HttpUrl;
import okhttp3.OkHttpClient;
import okhttp3.Request;
import okhttp3.Response;

/**
 * Notices that a broker's host has vanished without closing its connections. The broker counts as gone if it is silent, and does not
 * answer on a second connection either, while another broker does. See "Silence" in clients/DESIGN.md.
 */
final class Liveness {
  /** Silence is counted in ticks, so that the time in which this process was frozen does not count against a broker. */
  private static final long TICK_MS = 500;

  private static final long PING_TICKS = 5;
  private static final long PROBE_TICKS = 7;

  /** The least time for the answer to a probe, before the other brokers are asked. */
  private static final long ANSWER_TICKS = 4;

  private static final long PROBE_TIMEOUT_MS = 10_000;

  /** How long a slow answer to a probe earns the broker more time. */
  private static final long SLOWNESS_MS = 60_000;

  private static final Executor AFTER_TICK = CompletableFuture.delayedExecutor(TICK_MS, TimeUnit.MILLISECONDS, Runnable::run);

  /**
   * A request, a stream or a socket that waits for the broker.
   * @param ping asks the broker for a sign of life, which costs less than a probe. Null except for a socket
   * @param abandon ends the wait, because the broker is gone
   */
  record Waiter(Runnable ping, Runnable abandon) {}

  final HttpUrl url;
  private final List<HttpUrl> others;
  private final OkHttpClient http;
  private final Runnable onGone;
  private final Set<Waiter> waiters = new LinkedHashSet<>();
  private boolean isTicking;
  private long silentTicks;
  private boolean hasAskedOthers;
  private boolean hasOtherAnswered;
  private long probeTookMs;
  private long probeAnsweredAtMs = nowMs();

  Liveness(HttpUrl url, List<HttpUrl> urls, OkHttpClient connections, Runnable onGone) {
    this.url = url;
    this.others = urls.stream().filter(each -> !each.equals(url)).toList();
    this.onGone = onGone;
    OkHttpClient.Builder probes = connections.newBuilder().retryOnConnectionFailure(true);
    // A probe needs no credentials, and must not wait for the token function.
    probes.interceptors().removeIf(Credentials.class::isInstance);
    this.http = probes.callTimeout(PROBE_TIMEOUT_MS, TimeUnit.MILLISECONDS).build();
  }

  synchronized void watch(Waiter waiter) {
    waiters.add(waiter);
    if (!isTicking && !others.isEmpty()) {
      isTicking = true;
      AFTER_TICK.execute(this::tick);
    }
  }

  synchronized void unwatch(Waiter waiter) {
    waiters.remove(waiter);
  }

  /** Call it when anything arrives from the broker. */
  synchronized void heard() {
    silentTicks = 0;
    hasAskedOthers = false;
    hasOtherAnswered = false;
  }

  /** Runs on the JVM's shared timer thread, so whatever may block gets a thread of its own. */
  private synchronized void tick() {
    isTicking = !waiters.isEmpty();
    if (!isTicking) {
      heard();
      return;
    }
    AFTER_TICK.execute(this::tick);
    silentTicks++;
    if (hasOtherAnswered) {
      List<Waiter> abandoned = List.copyOf(waiters);
      waiters.clear();
      heard();
      onGone.run();
      Feed.inBackground("synod-failover", () -> abandoned.forEach(waiter -> waiter.abandon().run()));
    } else if (silentTicks == PING_TICKS) {
      waiters.stream().map(Waiter::ping).filter(Objects::nonNull).findFirst().ifPresent(Runnable::run);
    } else if (silentTicks >= PROBE_TICKS && (silentTicks - PROBE_TICKS) % answerTicks() == 0) {
      long startedAtMs = nowMs();
      probe(url, () -> onAnswer(startedAtMs));
      hasAskedOthers = silentTicks > PROBE_TICKS;
      if (hasAskedOthers) {
        others.forEach(other -> probe(other, this::onAnswerOfOther));
      }
    }
  }

  private long answerTicks() {
    boolean isRecent = nowMs() - probeAnsweredAtMs < SLOWNESS_MS;
    return Math.max(ANSWER_TICKS, isRecent ? 2 * probeTookMs / TICK_MS : 0);
  }

  private synchronized void onAnswer(long startedAtMs) {
    long tookMs = nowMs() - startedAtMs;
    // Of two probes that have overlapped, the slower one counts.
    if (startedAtMs > probeAnsweredAtMs || tookMs > probeTookMs) {
      probeTookMs = tookMs;
      probeAnsweredAtMs = startedAtMs + tookMs;
    }
    heard();
  }

  private synchronized void onAnswerOfOther() {
    hasOtherAnswered = hasAskedOthers;
  }

  private void probe(HttpUrl broker, Runnable onAnswer) {
    Request request = new Request.Builder().url(broker.newBuilder().addPathSegment("livez").build()).build();
    Feed.inBackground(
        "synod-probe",
        () -> {
          try (Response response = http.newCall(request).execute()) {
            // A server error comes from a proxy that has lost the broker.
            if (response.code() < 500) {
              onAnswer.run();
            }
          } catch (IOException noAnswer) {
            // The silence goes on, and a later tick acts on it.
          }
        });
  }

  private static long nowMs() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
  }
}
