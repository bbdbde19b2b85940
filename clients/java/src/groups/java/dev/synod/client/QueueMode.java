package dev.synod.client;

import com.google.gson.JsonObject;
import dev.synod.client.Frames.Frame;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Queue mode. Leases outlive a connection, because each ack names its delivery. Only a broker can tell that one is lost. */
final class QueueMode implements ConsumerMode {
  private static final String GONE = "another worker has got it, its time limit has passed, or an operator has moved it";

  /** A record that has waited this much longer than its batch should is waiting for a busy handler. */
  private static final long OVERDUE_MS = 500;

  /** After this time, the broker must confirm that the group is not paused before a waiting record starts. */
  private static final long FRESH_MS = 1_000;

  private final GroupLink link;
  private final Warnings warnings;
  private final Intake intake;
  private final Deque<Lease> ready = new ArrayDeque<>();

  /** The deliveries with unsettled records, by token. */
  private final Map<String, Delivery> deliveries = new LinkedHashMap<>();

  /** The latest lease of each record, from its arrival until its handler ends. */
  private final Map<String, Lease> held = new HashMap<>();

  /** The requests that await their {@code acked}, by id. */
  private final TreeMap<Long, Request> unconfirmed = new TreeMap<>();

  private long lastId;

  /** Nothing starts until the requests up to this id are confirmed. */
  private long awaitedId;

  /** When a delivery or an extension last showed whether the group is paused. */
  private long informedAtMs;

  /** Records that share one lease. */
  static final class Delivery {
    final String token;
    private final Set<Lease> unsettled = new LinkedHashSet<>();
    private long leaseMs;
    private long extendedAtMs;

    /** The records that are done, and wait to share an ack. */
    private final List<Lease> done = new ArrayList<>();

    /** An ack of such records has no reply yet. */
    private boolean isAcking;

    private Delivery(String token, long leaseMs, long nowMs) {
      this.token = token;
      this.leaseMs = leaseMs;
      this.extendedAtMs = nowMs;
    }
  }

  /** An outcome or an extension. {@code done} has the records that it acknowledges. */
  private record Request(Delivery delivery, List<Lease> done, JsonObject ack, long sentAtMs) {
    boolean isExtension() {
      return ack.has("extend");
    }
  }

  QueueMode(GroupLink link, Warnings warnings, Intake intake) {
    this.link = link;
    this.warnings = warnings;
    this.intake = intake;
  }

  @Override
  public void onFrame(Frame frame, long nowMs) {
    switch (frame.type()) {
      case "records" -> receive(frame, nowMs);
      case "acked" -> confirm(frame.header(), nowMs);
      case "subscribed" -> {
        unconfirmed.values().removeIf(Request::isExtension);
        unconfirmed.values().forEach(request -> link.send(request.ack));
      }
      default -> {}
    }
  }

  @Override
  public void onCurrent(long nowMs) {
    deliveries.values().forEach(delivery -> extend(delivery, nowMs));
    // Records that have waited may have used up much of their time limit.
    releaseIdle(nowMs);
    awaitedId = lastId;
  }

  /** Does not wait for earlier replies, which a busy process may not have read yet. */
  @Override
  public void tick(long nowMs) {
    if (!link.isSubscribed()) {
      return;
    }
    ackAllDone(nowMs);
    // The credit that a partial batch left over brings records while their handler is busy, and their time limit already runs.
    boolean hasTimeLimit = link.timeoutMs() != Long.MAX_VALUE;
    if (hasTimeLimit && !ready.isEmpty() && overdueMs(nowMs) >= Math.max(OVERDUE_MS, link.timeoutMs() / 10)) {
      releaseIdle(nowMs);
    }
    for (Delivery delivery : deliveries.values()) {
      if (nowMs - delivery.extendedAtMs >= delivery.leaseMs / 3) {
        extend(delivery, nowMs);
      }
    }
  }

  /** No prefetch: a waiting record would be kept from other workers, and a crash would cost it an attempt. */
  @Override
  public int creditFor(int idleCount) {
    return isInDoubt() ? 0 : Math.max(0, idleCount * intake.limit() - ready.size());
  }

  @Override
  public List<Lease> take(long nowMs) {
    if (ready.isEmpty() || isInDoubt()) {
      return List.of();
    }
    // A retried record is a batch of its own, so that it cannot be parked for the fault of another.
    long freshCount = ready.stream().limit(intake.limit()).takeWhile(lease -> lease.attempt == 1).count();
    if (freshCount == ready.size() && freshCount < intake.limit() && overdueMs(nowMs) < 0) {
      return List.of();
    }
    if (nowMs - informedAtMs >= FRESH_MS) {
      extend(ready.element().delivery, nowMs);
      awaitedId = lastId;
      return List.of();
    }
    List<Lease> leases = new ArrayList<>();
    while (leases.size() < Math.max(1, freshCount)) {
      leases.add(ready.remove());
    }
    return leases;
  }

  /** While a delivery has an ack on its way and other records in progress, those that are done wait to share the next ack. */
  @Override
  public void report(List<Lease> leases, long nowMs) {
    Map<Delivery, List<Lease>> shares = new LinkedHashMap<>();
    for (Lease lease : leases) {
      shares.computeIfAbsent(lease.delivery, delivery -> new ArrayList<>()).add(lease);
    }
    shares.forEach((delivery, share) -> report(delivery, share, nowMs));
  }

  @Override
  public void finish(List<Lease> leases) {
    leases.forEach(lease -> held.remove(lease.id, lease));
  }

  @Override
  public void releaseIdle(long nowMs) {
    ackAllDone(nowMs);
    List<Lease> idle = List.copyOf(ready);
    ready.clear();
    settle(idle, Outcome.GIVEN_BACK, nowMs);
    finish(idle);
  }

  @Override
  public long waitingSinceMs(long nowMs) {
    return unconfirmed.isEmpty() ? nowMs : unconfirmed.firstEntry().getValue().sentAtMs;
  }

  private void receive(Frame frame, long nowMs) {
    informedAtMs = nowMs;
    String token = frame.header().get("delivery").getAsString();
    Delivery delivery = deliveries.getOrDefault(token, new Delivery(token, frame.header().get("leaseMs").getAsLong(), nowMs));
    for (Lease lease : Lease.allOf(frame, nowMs)) {
      Lease earlier = held.get(lease.id);
      boolean isOpen = earlier != null && earlier.outcome == null;
      // A lease that expired while this process was blocked can come back to it. The work must not run twice.
      if (isOpen && !earlier.isAborted() && earlier.source.equals(lease.source)) {
        detach(earlier, nowMs);
        attach(earlier, delivery);
        continue;
      }
      attach(lease, delivery);
      if (lease.attempt > 1 && withdrawDone(lease, nowMs)) {
        settle(List.of(lease), Outcome.DONE, nowMs);
      } else if (isOpen) {
        settle(List.of(lease), Outcome.released(null), nowMs);
      } else {
        held.put(lease.id, lease);
        ready.add(lease);
      }
    }
  }

  /** Returns whether an earlier attempt at this record is done, and its ack was on its way. That ack will be refused. */
  private boolean withdrawDone(Lease again, long nowMs) {
    ackAllDone(nowMs);
    for (Request request : unconfirmed.values()) {
      if (request.done.removeIf(lease -> lease.id.equals(again.id) && lease.source.equals(again.source))) {
        return true;
      }
    }
    return false;
  }

  private void settle(List<Lease> leases, Outcome outcome, long nowMs) {
    leases.forEach(lease -> lease.settle(outcome));
    report(leases, nowMs);
  }

  private void report(Delivery delivery, List<Lease> leases, long nowMs) {
    if (leases.get(0).outcome == Outcome.DONE) {
      delivery.done.addAll(leases);
    } else {
      acknowledge(delivery, leases, nowMs);
    }
    leases.forEach(lease -> detach(lease, nowMs));
    if (!delivery.isAcking) {
      ackDone(delivery, nowMs);
    }
  }

  private void ackDone(Delivery delivery, long nowMs) {
    if (!delivery.done.isEmpty()) {
      delivery.isAcking = true;
      acknowledge(delivery, new ArrayList<>(delivery.done), nowMs);
      delivery.done.clear();
    }
  }

  private void ackAllDone(long nowMs) {
    deliveries.values().forEach(delivery -> ackDone(delivery, nowMs));
  }

  private void acknowledge(Delivery delivery, List<Lease> leases, long nowMs) {
    Outcome outcome = leases.get(0).outcome;
    List<String> ids = Lease.idsOf(leases);
    JsonObject ack =
        switch (outcome.kind()) {
          case DONE -> Session.frame("ack", "done", ids);
          case RELEASED -> Session.frame("ack", "released", ids, "delayMs", outcome.delayMs());
          case FAILED, PARKED -> Session.frame("ack", "failed", ids.stream().map(id -> outcome.failureOf(id, null)).toList());
        };
    request(delivery, outcome == Outcome.DONE ? leases : new ArrayList<>(), ack, nowMs);
  }

  private void extend(Delivery delivery, long nowMs) {
    delivery.extendedAtMs = nowMs;
    request(delivery, new ArrayList<>(), Session.frame("ack", "extend", true), nowMs);
  }

  private void request(Delivery delivery, List<Lease> done, JsonObject ack, long nowMs) {
    ack.addProperty("id", Long.toString(++lastId));
    ack.addProperty("delivery", delivery.token);
    unconfirmed.put(lastId, new Request(delivery, done, ack, nowMs));
    link.send(ack);
  }

  private void confirm(JsonObject acked, long nowMs) {
    Request request = unconfirmed.remove(acked.get("id").getAsLong());
    if (request == null) {
      return;
    }
    request.delivery.isAcking = false;
    ackDone(request.delivery, nowMs);
    if (acked.has("leaseMs")) {
      request.delivery.leaseMs = acked.get("leaseMs").getAsLong();
    }
    if (request.isExtension()) {
      informedAtMs = nowMs;
    }
    if (acked.has("paused")) {
      releaseIdle(nowMs);
    }
    Set<String> lost = new HashSet<>();
    acked.getAsJsonArray("lost").forEach(id -> lost.add(id.getAsString()));
    if (lost.isEmpty()) {
      return;
    }
    if (!request.isExtension()) {
      List<String> late = Lease.idsOf(request.done).stream().filter(lost::contains).toList();
      if (!late.isEmpty()) {
        warnings.late(late, GONE);
      }
      return;
    }
    List<Lease> gone = request.delivery.unsettled.stream().filter(lease -> lost.contains(lease.id)).toList();
    gone.forEach(lease -> detach(lease, nowMs));
    warnings.lose(gone, GONE);
    finish(ready.stream().filter(Lease::isAborted).toList());
    ready.removeIf(Lease::isAborted);
  }

  private void attach(Lease lease, Delivery delivery) {
    lease.delivery = delivery;
    deliveries.put(delivery.token, delivery);
    delivery.unsettled.add(lease);
  }

  /** The lease is no longer extended. */
  private void detach(Lease lease, long nowMs) {
    if (lease.delivery.unsettled.remove(lease) && lease.delivery.unsettled.isEmpty()) {
      deliveries.remove(lease.delivery.token);
    }
    if (lease.delivery.unsettled.isEmpty()) {
      ackDone(lease.delivery, nowMs);
    }
  }

  /** How much longer the oldest waiting record has waited than a batch may take to fill. */
  private long overdueMs(long nowMs) {
    return nowMs - ready.element().receivedAtMs - intake.waitMsUnder(link.timeoutMs());
  }

  private boolean isInDoubt() {
    return !unconfirmed.isEmpty() && unconfirmed.firstKey() <= awaitedId;
  }
}
