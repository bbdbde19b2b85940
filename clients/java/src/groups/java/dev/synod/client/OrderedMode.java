package dev.synod.client;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.synod.client.Frames.Frame;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.function.Consumer;

/** Ordered mode. The broker renews the member's lease while the connection is alive. */
final class OrderedMode implements ConsumerMode {
  /** Partitions take turns at the broker, so small grants spread the buffer over them. */
  private static final int GRANT_RECORDS = 50;

  private static final int BUFFER_RECORDS_MAX = 2_000;
  private static final int BUFFER_BYTES_MAX = 8 << 20;

  private final Consumer<JsonObject> send;
  private final Map<Integer, Partition> partitions = new HashMap<>();

  /** The partitions with buffered records, in the order of their turns. */
  private final Set<Partition> turns = new LinkedHashSet<>();

  private int bufferedRecords;
  private long bufferedBytes;

  private enum State {
    OWNED,
    REVOKING,
    /** The connection broke, and the next one may get the partition back. */
    SUSPENDED,
    GONE
  }

  private static final class Partition {
    final int index;

    /** A record stays here until it is done. */
    final Queue<Received> buffer = new ArrayDeque<>();

    State state = State.GONE;
    long suspendedUntilMs;
    long fence;
    String source;

    /** All records below this offset are done. It outlives the assignment, but not the source. */
    long nextOffset;

    /** Outlives the assignment too, so that two handlers never work on one partition. */
    Lease running;

    Partition(int index) {
      this.index = index;
    }

    boolean isHeld() {
      return state == State.OWNED || state == State.REVOKING;
    }
  }

  OrderedMode(Consumer<JsonObject> send) {
    this.send = send;
  }

  @Override
  public void onFrame(Frame frame, long nowMs) {
    JsonArray claims = frame.header().getAsJsonArray("partitions");
    switch (frame.type()) {
      case "records" -> Received.allOf(frame).forEach(this::receive);
      case "assigned" -> claims.forEach(claim -> assign(claim.getAsJsonObject()));
      case "revoking", "revoked" -> claims.forEach(claim -> revoke(claim.getAsJsonObject(), frame));
      default -> {}
    }
  }

  @Override
  public void onDisconnected(long safeUntilMs) {
    for (Partition partition : partitions.values()) {
      if (partition.isHeld()) {
        partition.state = State.SUSPENDED;
        partition.suspendedUntilMs = safeUntilMs;
        discard(partition, Long.MAX_VALUE);
      }
    }
  }

  @Override
  public void tick(long nowMs) {
    for (Partition partition : partitions.values()) {
      if (partition.state == State.SUSPENDED && nowMs >= partition.suspendedUntilMs) {
        end(partition, "no broker confirmed its partition for half a lease");
      }
    }
  }

  @Override
  public int creditFor(int idleCount) {
    return bufferedRecords < BUFFER_RECORDS_MAX && bufferedBytes < BUFFER_BYTES_MAX ? GRANT_RECORDS : 0;
  }

  @Override
  public Lease take() {
    for (Partition partition : turns) {
      if (partition.running == null) {
        turns.remove(partition);
        turns.add(partition);
        partition.running = new Lease(partition.buffer.element(), (lease, outcome) -> settle(partition, lease, outcome));
        return partition.running;
      }
    }
    return null;
  }

  @Override
  public void finish(Lease lease) {
    Partition partition = partitions.get(lease.received.record().partition());
    partition.running = null;
    if (partition.state == State.REVOKING) {
      release(partition);
    }
  }

  @Override
  public boolean isFlushed() {
    return partitions.values().stream().noneMatch(partition -> partition.state == State.SUSPENDED);
  }

  private void assign(JsonObject assignment) {
    Partition partition = partitions.computeIfAbsent(assignment.get("partition").getAsInt(), Partition::new);
    long fence = assignment.get("fence").getAsLong();
    long nextOffset = assignment.get("nextOffset").getAsLong();
    String source = assignment.get("source").getAsString();
    if (!source.equals(partition.source)) {
      end(partition, "a seek moved the group");
      partition.nextOffset = nextOffset;
    } else if (fence == partition.fence) {
      // This cancels the revocation, unless a release or a failure has already ended the fence.
      if (partition.state == State.REVOKING) {
        partition.state = State.OWNED;
      }
      return;
    }
    partition.state = State.OWNED;
    partition.fence = fence;
    partition.source = source;
    if (partition.nextOffset > nextOffset) {
      commit(partition);
    } else {
      partition.nextOffset = nextOffset;
    }
  }

  private void revoke(JsonObject claim, Frame frame) {
    Partition partition = held(claim.get("partition").getAsInt(), claim.get("fence").getAsLong());
    if (partition == null) {
      return;
    }
    if (frame.type().equals("revoked")) {
      end(partition, "its partition was revoked (" + frame.header().get("reason").getAsString() + ")");
    } else if (partition.running == null) {
      release(partition);
    } else {
      partition.state = State.REVOKING;
    }
  }

  private void receive(Received received) {
    Partition partition = held(received.record().partition(), received.fence());
    if (partition != null && received.record().offset() >= partition.nextOffset) {
      partition.buffer.add(received);
      bufferedRecords++;
      bufferedBytes += received.sizeBytes();
      turns.add(partition);
    }
  }

  /** A released record is still in the buffer. So is, after the reconnect, one that failed without a connection. */
  private void settle(Partition partition, Lease lease, Outcome outcome) {
    Received received = lease.received;
    if (!received.source().equals(partition.source) || received.record().offset() < partition.nextOffset) {
      return;
    }
    if (outcome.kind() == Outcome.Kind.DONE) {
      partition.nextOffset = received.record().offset() + 1;
      discard(partition, partition.nextOffset);
      if (partition.isHeld()) {
        commit(partition);
      }
    } else if (outcome.kind() == Outcome.Kind.FAILED && partition.isHeld()) {
      send.accept(Session.frame("ack", "failed", List.of(outcome.failureOf(received.id(), partition.fence))));
      end(partition, "it failed");
    } else if (lease.hasOutputs() && partition.isHeld()) {
      // The broker rejects a different output under the same fence, so the next attempt needs a new one.
      release(partition);
    }
  }

  private void commit(Partition partition) {
    JsonObject position = Frames.object("partition", partition.index, "fence", partition.fence, "nextOffset", partition.nextOffset);
    send.accept(Session.frame("ack", "positions", List.of(position)));
  }

  private void release(Partition partition) {
    JsonObject claim = Frames.object("partition", partition.index, "fence", partition.fence);
    send.accept(Session.frame("release", "partitions", List.of(claim)));
    end(partition, "its partition was released");
  }

  private void end(Partition partition, String why) {
    partition.state = State.GONE;
    discard(partition, Long.MAX_VALUE);
    if (partition.running != null) {
      partition.running.lose(why);
    }
  }

  private void discard(Partition partition, long belowOffset) {
    while (!partition.buffer.isEmpty() && partition.buffer.element().record().offset() < belowOffset) {
      bufferedRecords--;
      bufferedBytes -= partition.buffer.remove().sizeBytes();
    }
    if (partition.buffer.isEmpty()) {
      turns.remove(partition);
    }
  }

  private Partition held(int index, long fence) {
    Partition partition = partitions.get(index);
    return partition != null && partition.isHeld() && partition.fence == fence ? partition : null;
  }
}
