package dev.synod.client;

import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import dev.synod.client.Frames.Frame;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.function.Consumer;

/** Queue mode. Leases outlive a connection, because each ack names its delivery. */
final class QueueMode implements ConsumerMode {
  /** Allows for clock drift and for the time that the records were in transit. */
  private static final double USABLE_LEASE = 0.95;

  private final Consumer<JsonObject> send;
  private final Queue<Lease> ready = new ArrayDeque<>();
  private final Map<String, Delivery> deliveries = new HashMap<>();

  /** The outcomes that await their {@code acked}, by request id. */
  private final Map<String, JsonObject> unconfirmed = new LinkedHashMap<>();

  private final Map<String, Extension> extensions = new HashMap<>();
  private long lastId;

  /** Records that share one lease. */
  private static final class Delivery {
    final String token;
    final Set<Lease> unsettled = new HashSet<>();
    long extendAtMs;
    long expiresAtMs;

    Delivery(String token, long startMs, long leaseMs) {
      this.token = token;
      renew(startMs, leaseMs);
    }

    void renew(long startMs, long leaseMs) {
      extendAtMs = startMs + leaseMs / 3;
      expiresAtMs = startMs + (long) (leaseMs * USABLE_LEASE);
    }
  }

  private record Extension(Delivery delivery, long sentAtMs) {}

  QueueMode(Consumer<JsonObject> send) {
    this.send = send;
  }

  @Override
  public void onFrame(Frame frame, long nowMs) {
    switch (frame.type()) {
      case "records" -> receive(frame, nowMs);
      case "acked" -> confirm(frame.header());
      case "subscribed" -> {
        unconfirmed.values().forEach(send);
        extensions.clear();
        deliveries.values().forEach(delivery -> extend(delivery, nowMs));
      }
      default -> {}
    }
  }

  @Override
  public void tick(long nowMs) {
    for (Delivery delivery : List.copyOf(deliveries.values())) {
      if (nowMs >= delivery.expiresAtMs) {
        List.copyOf(delivery.unsettled).forEach(lease -> lose(delivery, lease, "it expired before a broker extended it"));
      } else if (nowMs >= delivery.extendAtMs) {
        extend(delivery, nowMs);
      }
    }
  }

  /** No prefetch: a waiting record would be kept from other workers, and a crash would cost it an attempt. */
  @Override
  public int creditFor(int idleCount) {
    return idleCount;
  }

  @Override
  public Lease take() {
    return ready.poll();
  }

  @Override
  public void releaseIdle() {
    while (!ready.isEmpty()) {
      ready.remove().settle(Outcome.RELEASED);
    }
  }

  private void receive(Frame frame, long nowMs) {
    long leaseMs = frame.header().get("leaseMs").getAsLong();
    Delivery delivery =
        deliveries.computeIfAbsent(frame.header().get("delivery").getAsString(), token -> new Delivery(token, nowMs, leaseMs));
    for (Received received : Received.allOf(frame)) {
      Lease lease = new Lease(received, (settled, outcome) -> settle(delivery, settled, outcome));
      delivery.unsettled.add(lease);
      ready.add(lease);
    }
  }

  private void settle(Delivery delivery, Lease lease, Outcome outcome) {
    remove(delivery, lease);
    String id = Long.toString(++lastId);
    String record = lease.received.id();
    JsonObject ack =
        switch (outcome.kind()) {
          case DONE -> ack(id, delivery, "done", List.of(record));
          case RELEASED -> ack(id, delivery, "released", List.of(record));
          case FAILED -> ack(id, delivery, "failed", List.of(outcome.failureOf(record, null)));
        };
    unconfirmed.put(id, ack);
    send.accept(ack);
  }

  private void extend(Delivery delivery, long nowMs) {
    String id = Long.toString(++lastId);
    // The reply or a reconnect schedules the next extension.
    delivery.extendAtMs = Long.MAX_VALUE;
    extensions.put(id, new Extension(delivery, nowMs));
    send.accept(ack(id, delivery, "extend", true));
  }

  private void confirm(JsonObject acked) {
    String id = acked.get("id").getAsString();
    unconfirmed.remove(id);
    Extension extension = extensions.remove(id);
    if (extension == null) {
      return;
    }
    if (acked.has("leaseMs")) {
      extension.delivery.renew(extension.sentAtMs, acked.get("leaseMs").getAsLong());
    }
    for (Lease lease : List.copyOf(extension.delivery.unsettled)) {
      if (acked.getAsJsonArray("lost").contains(new JsonPrimitive(lease.received.id()))) {
        lose(extension.delivery, lease, "the broker did not extend it");
      }
    }
  }

  private void lose(Delivery delivery, Lease lease, String why) {
    remove(delivery, lease);
    ready.remove(lease);
    lease.lose(why);
  }

  private void remove(Delivery delivery, Lease lease) {
    if (delivery.unsettled.remove(lease) && delivery.unsettled.isEmpty()) {
      deliveries.remove(delivery.token);
    }
  }

  private static JsonObject ack(String id, Delivery delivery, String field, Object value) {
    return Session.frame("ack", "id", id, "delivery", delivery.token, field, value);
  }
}
