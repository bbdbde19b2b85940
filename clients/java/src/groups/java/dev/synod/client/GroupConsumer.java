package dev.synod.client;

import dev.synod.client.ConsumerMode.Intake;
import dev.synod.client.Frames.Frame;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import okhttp3.OkHttpClient;

/**
 * Hands the records of a group to any number of threads, which call {@code next} and {@code finish} in turn. Its own thread reads
 * frames, reconnects and keeps the time: extensions, time limits and the end. See "How consumers work" in clients/DESIGN.md.
 * <p>This object's lock also guards the link, the mode, and all jobs and leases. No thread holds it while it waits, or while it runs
 * the application's code.
 */
final class GroupConsumer {
  private static final long TICK_MS = 100;

  /** How long the last acks may take. This covers a failover. */
  private static final long CLOSE_MS = 10_000;

  /** A failover takes less, and stays quiet. */
  private static final long OUTAGE_MS = 5_000;

  /** After a gap of this length, the broker's replies may be waiting unread, so their absence is no outage. */
  private static final long PAUSE_MS = 1_000;

  /** Bounds the memory of a loop with manual acks. A broker has the same bound for a queue. */
  private static final int JOBS_MAX = 5_000;

  /** With manual acks, no handler's end shows that the application has given up on a transaction. It has this long to repeat one. */
  private static final long REPEAT_MS = 5_000;

  final Group group;
  final Warnings warnings;
  final Notices notices = new Notices();

  /** Completes when the consumer has stopped and left the group. */
  final CompletableFuture<Void> ended = new CompletableFuture<>();

  private final Intake intake;
  private final LongSupplier clockMs;
  private final GroupLink link;
  private final Set<Job> running = new LinkedHashSet<>();

  /** Null until a broker has answered. */
  private ConsumerMode mode;

  private int idleCount;
  private long tickedAtMs;
  private long stalledAtMs;

  /** When the consumer's own thread last looked for a frame. */
  private long listenedAtMs;

  private Long stoppedAtMs;
  private Long closeByMs;
  private boolean hasEnded;
  private boolean hasWarnedOfOutage;
  private boolean hasWarnedOfAcks;
  private SynodException failure;
  private boolean isFailureReported;

  private GroupConsumer(
      Brokers brokers, OkHttpClient connections, String topic, Selection selection, Group group, Intake intake, LongSupplier clockMs) {
    this.group = group;
    this.intake = intake;
    this.clockMs = clockMs;
    warnings = new Warnings(notices, topic, group.name(), clockMs);
    link = new GroupLink(brokers, connections, topic, selection, group, notices, nowMs -> mode.onDisconnected(nowMs));
    tickedAtMs = clockMs.getAsLong();
    stalledAtMs = tickedAtMs;
    listenedAtMs = tickedAtMs;
  }

  static GroupConsumer start(
      Brokers brokers, OkHttpClient connections, String topic, Selection selection, Group group, Intake intake, LongSupplier clockMs) {
    GroupConsumer consumer = new GroupConsumer(brokers, connections, topic, selection, group, intake, clockMs);
    Thread thread = new Thread(consumer::run, "synod-group-" + group.name());
    thread.setDaemon(true);
    thread.start();
    return consumer;
  }

  /** Waits for a job. Returns null once the consumer is stopping. Unless acks are manual, {@code finish} must follow. */
  synchronized Job next(Job.Runner runner) throws InterruptedException {
    idleCount++;
    try {
      while (!isStopping()) {
        long nowMs = pulse();
        if (link.isCurrent() && running.size() < JOBS_MAX) {
          List<Lease> leases = mode.take(nowMs);
          if (!leases.isEmpty()) {
            // The broker counts the time limit of a queue from its delivery.
            long sinceMs = link.mode() == Group.Mode.QUEUE ? leases.get(0).receivedAtMs : nowMs;
            Job job = new Job(this, leases, link.topicId(), sinceMs, runner);
            running.add(job);
            // Each thread wakes one more, so that a frame does not wake a thousand.
            notify();
            return job;
          }
          link.request(mode.creditFor(idleCount));
        }
        wait();
      }
      return null;
    } finally {
      idleCount--;
    }
  }

  /** An outcome that the application gives to one record. */
  synchronized void settle(Lease lease, Outcome outcome) {
    long nowMs = pulse();
    if (outcome == Outcome.DONE && lease.uncommitted != null) {
      settleRunning(List.of(lease), outcome, nowMs);
    } else if (lease.settle(outcome)) {
      mode.report(List.of(lease), nowMs);
    }
    if (intake.isManual()) {
      finish(lease.job);
    }
  }

  /** The automatic ack. A handler that was aborted may have returned early, so its return proves nothing. */
  synchronized void complete(Job job) {
    job.running().forEach(Lease::checkOutputs);
    settleRest(job, Outcome.DONE);
  }

  /** Gives this outcome to the job's records that have none and were not aborted, and returns them. */
  synchronized List<Lease> settleRest(Job job, Outcome outcome) {
    return settleRunning(job.leases, outcome, pulse());
  }

  /** Notes what the input of a transaction gets instead of an ack. After a commit, that is null. */
  synchronized void markTransaction(Lease lease, Outcome instead, boolean hasEnded) {
    lease.uncommitted = instead == null ? null : new Lease.Uncommitted(instead, hasEnded ? clockMs.getAsLong() : null);
  }

  synchronized void finish(Job job) {
    job.hasHandlerEnded = true;
    if (running.remove(job)) {
      mode.finish(job.leases);
      advance();
    }
  }

  synchronized boolean isStopping() {
    return stoppedAtMs != null;
  }

  /** Starts no more jobs. The running ones keep their leases, and the consumer ends after them. */
  synchronized void stop() {
    if (!isStopping()) {
      stoppedAtMs = clockMs.getAsLong();
      link.drain();
      notifyAll();
    }
    advance();
  }

  synchronized void stopBecauseOf(Throwable cause) {
    if (failure == null) {
      failure = cause instanceof SynodException known ? known : new SynodException("Unexpected error: " + cause, cause);
    }
    stop();
  }

  /** Stops without waiting for the running jobs. Their records get this outcome. */
  synchronized void abandon(Outcome outcome, String why) {
    stop();
    List.copyOf(running).forEach(job -> cut(job, outcome, why));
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

  /** The transaction of a record can demand another outcome than the given one. */
  private List<Lease> settleRunning(List<Lease> leases, Outcome outcome, long nowMs) {
    List<Lease> rest = leases.stream().filter(Lease::isRunning).toList();
    Map<Outcome, List<Lease>> shares = new LinkedHashMap<>();
    rest.forEach(lease -> shares.computeIfAbsent(lease.outcomeFor(outcome), each -> new ArrayList<>()).add(lease));
    shares.forEach(
        (own, share) -> {
          share.removeIf(lease -> !lease.settle(own));
          if (!share.isEmpty()) {
            mode.report(share, nowMs);
          }
        });
    List<Lease> uncommitted = rest.stream().filter(lease -> lease.uncommitted != null).toList();
    if (outcome == Outcome.DONE && !uncommitted.isEmpty()) {
      warnings.uncommitted(uncommitted);
    }
    return rest;
  }

  private void run() {
    // The same poll ends the wait for a batch.
    Duration poll = Duration.ofMillis(intake.waitMs() == 0 ? TICK_MS : Math.min(Math.max(intake.waitMs() / 2, 20), TICK_MS));
    try {
      for (boolean isAlive = true; isAlive; ) {
        try {
          isAlive = keepTime();
          if (isAlive) {
            read(session(), poll);
          }
        } catch (RuntimeException | Error cause) {
          // The stop deadline still needs this thread, even if an interrupt was the cause.
          Thread.interrupted();
          fail(cause);
        }
      }
      Session last = session();
      if (last != null) {
        last.socket.closeNormally();
      }
      notices.flush();
    } finally {
      ended.complete(null);
    }
  }

  private synchronized Session session() {
    return link.session();
  }

  /** Returns false once the consumer has ended. */
  private synchronized boolean keepTime() {
    long nowMs = pulse();
    long deafMs = Math.max(0, nowMs - listenedAtMs - 2 * TICK_MS);
    boolean isDue = nowMs / TICK_MS != listenedAtMs / TICK_MS;
    listenedAtMs = nowMs;
    if (isDue && !hasEnded) {
      link.dropIfSilent(nowMs, deafMs);
      checkDeadlines(nowMs);
      warnOfWaits(nowMs);
    }
    advance();
    if (!hasEnded) {
      link.connectIfDue(nowMs);
    }
    return !hasEnded;
  }

  private void read(Session session, Duration poll) {
    if (session == null) {
      Brokers.sleep(poll.toMillis());
      return;
    }
    try {
      receive(session.next(poll));
    } catch (SynodException end) {
      synchronized (this) {
        link.recover(end, pulse());
      }
    }
  }

  private synchronized void receive(Frame frame) {
    if (frame == null) {
      return;
    }
    long nowMs = pulse();
    // The time before this frame does not excuse the silence after it.
    listenedAtMs = Math.max(listenedAtMs, nowMs - TICK_MS);
    boolean wasCurrent = link.isCurrent();
    link.onFrame(frame, nowMs);
    if (frame.type().equals("subscribed") && mode == null) {
      mode = link.mode() == Group.Mode.QUEUE ? new QueueMode(link, warnings, intake) : new OrderedMode(link, warnings, intake);
    } else if (frame.type().equals("end")) {
      hasEnded = closeByMs != null;
    } else if (frame.type().equals("reset")) {
      warnings.trimmed(frame.header().get("lost").getAsLong());
    }
    if (mode != null) {
      mode.onFrame(frame, nowMs);
      if (!wasCurrent && link.isCurrent()) {
        mode.onCurrent(nowMs);
      }
    }
  }

  /** Keeps the leases alive, and returns the time. Handlers call it too, because after a stall they may be the first to run. */
  private long pulse() {
    long nowMs = clockMs.getAsLong();
    long stillMs = nowMs - tickedAtMs;
    if (stillMs < TICK_MS) {
      return nowMs;
    }
    tickedAtMs = nowMs;
    if (mode == null || hasEnded || link.isClosed()) {
      return nowMs;
    }
    if (stillMs >= link.leaseMs() / 3) {
      warnings.stalled(leases().stream().filter(lease -> !lease.isAborted()).toList(), stillMs, link.leaseMs());
      link.doubt(nowMs);
    }
    if (stillMs >= PAUSE_MS) {
      stalledAtMs = nowMs;
    }
    if (!running.isEmpty()) {
      link.showLife(nowMs);
    }
    mode.tick(nowMs);
    return nowMs;
  }

  private void checkDeadlines(long nowMs) {
    for (Job job : List.copyOf(running)) {
      if (nowMs - job.sinceMs >= link.timeoutMs()) {
        timeOut(job);
      } else if (intake.isManual()) {
        checkManual(job, nowMs);
      }
    }
    Duration stopTimeout = group.stopTimeout();
    if (isStopping() && stopTimeout != null && nowMs - stoppedAtMs >= stopTimeout.toMillis() && !running.isEmpty()) {
      List<Lease> late = leases().stream().filter(Lease::isRunning).toList();
      if (!late.isEmpty()) {
        warnings.stopped(late, stopTimeout.toMillis());
      }
      abandon(Outcome.GIVEN_BACK, "the consumer is stopping");
    }
    if (closeByMs != null && nowMs >= closeByMs) {
      warnings.unconfirmed();
      hasEnded = true;
    }
  }

  private void checkManual(Job job, long nowMs) {
    Lease.Uncommitted uncommitted = job.leases.get(0).uncommitted;
    if (uncommitted != null && uncommitted.endedAtMs() != null && nowMs - uncommitted.endedAtMs() >= REPEAT_MS) {
      settleRest(job, Outcome.DONE);
    }
    if (!job.leases.get(0).isRunning()) {
      finish(job);
    }
  }

  private void warnOfWaits(long nowMs) {
    if (mode == null || link.isClosed()) {
      return;
    }
    long silentSinceMs = link.isSubscribed() ? mode.waitingSinceMs(nowMs) : link.silentSinceMs();
    boolean isOutage = nowMs - Math.max(silentSinceMs, stalledAtMs) >= OUTAGE_MS;
    if (isOutage && !hasWarnedOfOutage && !running.isEmpty()) {
      warnings.outage(leases());
    }
    hasWarnedOfOutage = isOutage && (hasWarnedOfOutage || !running.isEmpty());
    boolean isWaiting = intake.isManual() && idleCount > 0 && !running.isEmpty();
    if (isWaiting && !hasWarnedOfAcks && nowMs - running.iterator().next().sinceMs >= link.leaseMs()) {
      hasWarnedOfAcks = true;
      warnings.unacknowledged(leases());
    }
  }

  private void timeOut(Job job) {
    String reason = "The handler exceeded the time limit of the group (timeoutMs: " + link.timeoutMs() + ").";
    if (!job.running().isEmpty()) {
      warnings.timedOut(job.running(), reason);
    }
    cut(job, Outcome.failed(reason, null), "its time limit has passed");
  }

  /** Ends a job, whether or not its handler reacts. */
  private void cut(Job job, Outcome outcome, String why) {
    settleRest(job, outcome).forEach(lease -> lease.abort(why));
    job.interruptIfFutile();
    finish(job);
    if (job.runner != null) {
      job.runner.replace();
    }
  }

  /** Wakes an idle thread, or takes the next step towards the end: waits for the handlers, then for their acks, and leaves. */
  private void advance() {
    if (!isStopping()) {
      notify();
      return;
    }
    long nowMs = clockMs.getAsLong();
    if (mode != null && !link.isClosed()) {
      mode.releaseIdle(nowMs);
    }
    if (!running.isEmpty()) {
      return;
    }
    if (mode == null || link.isClosed()) {
      hasEnded = true;
      return;
    }
    if (closeByMs == null) {
      closeByMs = nowMs + CLOSE_MS;
    }
    if (link.isCurrent() && mode.isFlushed()) {
      link.leave();
    }
  }

  /** Reconnecting cannot help. */
  private synchronized void fail(Throwable cause) {
    link.close();
    Lease.abortAll(leases(), "the subscription failed");
    stopBecauseOf(cause);
  }

  private List<Lease> leases() {
    return running.stream().flatMap(job -> job.leases.stream()).toList();
  }
}
