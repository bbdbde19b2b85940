package dev.synod.client;

import java.math.BigDecimal;
import java.util.List;
import java.util.function.LongSupplier;

/** Everything that a consumer tells the person who runs it. The lock of its GroupConsumer guards it. */
final class Warnings {
  private static final int NAMED_MAX = 5;

  /** A loss that follows a stall within this time is probably its result. */
  private static final long STALL_MEMORY_MS = 30_000;

  private final Notices notices;
  private final String topic;
  private final String group;
  private final LongSupplier clockMs;
  private long stallMs;
  private long stalledAtMs;

  Warnings(Notices notices, String topic, String group, LongSupplier clockMs) {
    this.notices = notices;
    this.topic = topic;
    this.group = group;
    this.clockMs = clockMs;
  }

  /** Aborts the leases, and warns of those that a handler was working on. */
  void lose(List<Lease> leases, String why) {
    List<Lease> running = leases.stream().filter(Lease::isRunning).toList();
    Lease.abortAll(leases, why);
    if (!running.isEmpty()) {
      warn("Lost the lease of " + name(running) + ": " + why + "." + recentStall() + " Another worker may repeat the work.");
    }
  }

  void late(List<String> ids, String why) {
    warn("The ack of " + nameIds(ids) + " may have come too late: " + why + "." + recentStall() + " Another worker may repeat the work.");
  }

  void stalled(List<Lease> running, long durationMs, long leaseMs) {
    stallMs = durationMs;
    stalledAtMs = clockMs.getAsLong();
    if (!running.isEmpty()) {
      warn(
          "This process was blocked for " + seconds(durationMs) + " while it worked on " + name(running)
              + ", and a lease lasts " + seconds(leaseMs) + ". The JVM collected garbage, or the process was paused or got no CPU. "
              + "Check its heap and its CPU limit, or raise the leaseMs of the group.");
    }
  }

  void outage(List<Lease> running) {
    warn(
        "No broker answers for group '" + group + "'. The work on " + name(running)
            + " goes on, and is acknowledged when a broker is back. No new work starts until then.");
  }

  void timedOut(List<Lease> leases, String reason) {
    warn(failure(leases, reason, false));
  }

  /** Logs in the handler's thread and without the lock, so that a slow logger slows down a flood of failures. */
  void failed(List<Lease> leases, Outcome outcome, Throwable thrown) {
    Log.warn(failure(leases, outcome.reason(), outcome.kind() == Outcome.Kind.PARKED), thrown);
  }

  void uncommitted(List<Lease> leases) {
    warn("No transaction has committed " + name(leases) + ", so the work is not acknowledged and comes again.");
  }

  void stopped(List<Lease> leases, long stopTimeoutMs) {
    warn("The work on " + name(leases) + " did not end within stopTimeout (" + seconds(stopTimeoutMs) + "). It was aborted and released.");
  }

  void unacknowledged(List<Lease> leases) {
    warn(
        "The loop waits for another record, and has not acknowledged " + name(leases) + " for a whole lease. "
            + "The next record may only come after that. To collect records, use consumeBatches.");
  }

  void trimmed(long count) {
    warn(count + " records of '" + topic + "' were trimmed before group '" + group + "' read them.");
  }

  void unconfirmed() {
    warn("No broker confirmed the last acks of group '" + group + "'. Some records may be delivered again.");
  }

  void workerEnded(SynodException failure) {
    notices.log(() -> Log.error("The worker of group '" + group + "' has stopped. " + failure.getMessage()));
  }

  private void warn(String message) {
    notices.log(() -> Log.warn(message, null));
  }

  private String failure(List<Lease> leases, String reason, boolean isParked) {
    String attempt = leases.size() == 1 ? " on attempt " + leases.get(0).attempt : "";
    return "The work on " + name(leases) + " failed" + (isParked ? " permanently" : attempt) + ": " + reason;
  }

  private String name(List<Lease> leases) {
    return nameIds(Lease.idsOf(leases));
  }

  private String nameIds(List<String> ids) {
    String named = String.join(", ", ids.subList(0, Math.min(ids.size(), NAMED_MAX)));
    String more = ids.size() > NAMED_MAX ? " and " + (ids.size() - NAMED_MAX) + " more" : "";
    return (ids.size() == 1 ? "record " : "records ") + named + more + " of '" + topic + "'";
  }

  private String recentStall() {
    boolean isRecent = stallMs > 0 && clockMs.getAsLong() - stalledAtMs < STALL_MEMORY_MS;
    return isRecent ? " This process was blocked for " + seconds(stallMs) + " before that." : "";
  }

  private static String seconds(long durationMs) {
    return BigDecimal.valueOf(Math.round(durationMs / 100.0), 1).stripTrailingZeros().toPlainString() + " s";
  }
}
