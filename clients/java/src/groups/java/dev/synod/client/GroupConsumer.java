package dev.synod.client;

import dev.synod.client.Frames.Frame;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import okhttp3.OkHttpClient;

/**
 * Hands the records of a group to any number of threads, which call {@code next} and {@code finish} in turn. Its own thread reads
 * frames, extends leases and reconnects. See "How consumers work" in clients/CONFORMANCE.md.
 * <p>This object's lock also guards the link, the mode and all leases. No thread holds it while it waits or runs a handler.
 */
final class GroupConsumer {
  private static final long TICK_MS = 100;

  /** How long the last acks may take. This covers a failover. */
  private static final long CLOSE_MS = 10_000;

  final Group group;
  private final String topic;
  private final LongSupplier clockMs;
  private final GroupLink link;
  private final Set<Lease> running = new HashSet<>();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();

  /** Null until a broker has answered. */
  private ConsumerMode mode;

  private int idleCount;
  private long tickAtMs = Long.MIN_VALUE;
  private boolean isStopping;
  private Long closeByMs;
  private boolean hasAbandoned;
  private boolean hasLeft;
  private SynodException failure;
  private boolean isFailureReported;

  private GroupConsumer(Brokers brokers, OkHttpClient connections, String topic, Group group, LongSupplier clockMs) {
    this.topic = topic;
    this.group = group;
    this.clockMs = clockMs;
    link = new GroupLink(brokers, connections, topic, group, safeUntilMs -> mode.onDisconnected(safeUntilMs));
  }

  static GroupConsumer start(Brokers brokers, OkHttpClient connections, String topic, Group group, LongSupplier clockMs) {
    GroupConsumer consumer = new GroupConsumer(brokers, connections, topic, group, clockMs);
    Thread thread = new Thread(consumer::run, "synod-group-" + group.name());
    thread.setDaemon(true);
    thread.start();
    return consumer;
  }

  /** Waits for a record. Returns null once the consumer is stopping. */
  synchronized Lease next() throws InterruptedException {
    idleCount++;
    try {
      while (!isStopping) {
        // After a pause of the process, the leases may be over.
        tickIfDue();
        Lease lease = mode == null ? null : mode.take();
        if (lease != null) {
          running.add(lease);
          // Each thread wakes one more, so that a frame does not wake a thousand.
          notify();
          return lease;
        }
        link.request(mode == null ? 0 : mode.creditFor(idleCount));
        wait();
      }
      return null;
    } finally {
      idleCount--;
    }
  }

  synchronized void settle(Lease lease, Outcome outcome) {
    lease.settle(outcome);
    if (group.manualAcks()) {
      finish(lease);
    }
  }

  /** The automatic ack. A handler that has lost its lease may have returned early, so its return proves nothing. */
  synchronized void complete(Lease lease) {
    if (!lease.isLost()) {
      lease.settle(Outcome.DONE);
    }
  }

  synchronized void finish(Lease lease) {
    if (running.remove(lease)) {
      mode.finish(lease);
      advance();
    }
  }

  /** Hands out no more records. The leases of running ones are still extended. */
  synchronized void stop() {
    isStopping = true;
    notifyAll();
    advance();
  }

  synchronized void stopBecauseOf(Throwable cause) {
    if (failure == null) {
      failure = cause instanceof SynodException known ? known : new SynodException("Unexpected error: " + cause, cause);
    }
    stop();
  }

  /** Waits until the acks are durable, also in an interrupted thread, and leaves the group. */
  void close() {
    synchronized (this) {
      if (closeByMs == null) {
        closeByMs = clockMs.getAsLong() + CLOSE_MS;
        // A record that made its loop throw must count as an attempt, or it would never be parked.
        hasAbandoned = running.stream().anyMatch(lease -> !lease.isSettled());
        running.forEach(lease -> lease.lose("the consumer was closed"));
        stop();
      }
    }
    ended.join();
  }

  /** The error that stopped the consumer, or null. */
  synchronized SynodException failure() {
    return failure;
  }

  synchronized void throwFailure() {
    if (failure != null) {
      isFailureReported = true;
      throw failure;
    }
  }

  /** For {@code close} methods: try-with-resources cannot handle the same exception twice. */
  synchronized void throwUnreportedFailure() {
    if (!isFailureReported) {
      throwFailure();
    }
  }

  private void run() {
    try {
      while (keepAlive()) {
        read(session());
      }
    } catch (RuntimeException | Error cause) {
      synchronized (this) {
        running.forEach(lease -> lease.lose("the subscription failed"));
        stopBecauseOf(cause);
      }
    } finally {
      Session last = session();
      if (last != null) {
        last.closeNormally();
      }
      ended.complete(null);
    }
  }

  private synchronized Session session() {
    return link.session();
  }

  /** Returns false once the consumer has ended. */
  private synchronized boolean keepAlive() {
    if (hasLeft || (closeByMs != null && mode == null)) {
      return false;
    }
    if (closeByMs != null && clockMs.getAsLong() >= closeByMs) {
      warn("No broker confirmed the last acks of group '" + group.name() + "'. Some records may be delivered again.");
      return false;
    }
    tickIfDue();
    link.connectIfDue(clockMs.getAsLong());
    advance();
    return true;
  }

  private void read(Session session) {
    if (session == null) {
      Brokers.sleep(TICK_MS);
      return;
    }
    try {
      receive(session, session.next(Duration.ofMillis(TICK_MS)));
    } catch (SynodException end) {
      synchronized (this) {
        if (session == link.session()) {
          link.recover(end, clockMs.getAsLong());
        }
      }
    }
  }

  private synchronized void receive(Session session, Frame frame) {
    // After a pause of the process, this drops the session, because its waiting frames are out of date.
    long nowMs = tickIfDue();
    if (frame == null || session != link.session()) {
      return;
    }
    link.onFrame(frame, nowMs);
    if (frame.type().equals("subscribed") && mode == null) {
      mode = link.mode() == Group.Mode.QUEUE ? new QueueMode(link::send) : new OrderedMode(link::send);
    } else if (frame.type().equals("end")) {
      hasLeft = closeByMs != null;
    } else if (frame.type().equals("reset")) {
      warn(frame.header().get("lost") + " records of '" + topic + "' were trimmed before group '" + group.name() + "' read them.");
    }
    if (mode != null) {
      mode.onFrame(frame, nowMs);
    }
  }

  /** Returns the time for which the session and the leases have been checked. */
  private long tickIfDue() {
    long nowMs = clockMs.getAsLong();
    if (nowMs >= tickAtMs) {
      tickAtMs = nowMs + TICK_MS;
      link.dropIfSilent(nowMs);
      if (mode != null) {
        mode.tick(nowMs);
      }
    }
    return nowMs;
  }

  private void advance() {
    if (!isStopping) {
      notify();
    } else if (mode != null) {
      mode.releaseIdle();
      if (closeByMs != null && mode.isFlushed()) {
        link.unsubscribe(hasAbandoned);
      }
    }
  }

  private static void warn(String message) {
    Reachability.LOG.log(System.Logger.Level.WARNING, message);
  }
}
