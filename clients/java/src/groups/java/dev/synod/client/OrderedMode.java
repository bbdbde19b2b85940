package dev.synod.client;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.synod.client.Frames.Frame;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/** Ordered mode. The broker renews the member's lease while the connection is alive. */
final class OrderedMode implements ConsumerMode {
  /** Partitions take turns at the broker, so small grants spread the buffer over them. */
  private static final int GRANT_RECORDS = 50;

  private static final int BUFFER_RECORDS_MAX = 2_000;
  private static final int BUFFER_BYTES_MAX = 8 << 20;

  /** A suspended partition that a working broker has not assigned again within this time has another owner. */
  private static final long RETURN_MS = 5_000;

  private static final String MOVED = "its partition went to another worker";
  private static final String SEEK = "a seek moved the group";

  private final GroupLink link;
  private final Warnings warnings;
  private final Intake intake;
  private final Map<Integer, Partition> partitions = new HashMap<>();

  /** The partitions with buffered records, in the order of their turns. */
  private final Set<Partition> turns = new LinkedHashSet<>();

  private final Set<Partition> paused = new LinkedHashSet<>();
  private int bufferedRecords;
  private long bufferedBytes;
  private long currentAtMs;
  private long extendAtMs = Long.MIN_VALUE;

  private enum State {
    OWNED,
    REVOKING,
    /** A failure or a release of a record or the partition is on its way, and will end the fence. */
    ENDING,
    /** The connection or the member's lease has ended, but the partition may come back. */
    SUSPENDED,
    GONE
  }

  private static final class Partition {
    final int index;

    /** The records that the application has got, from {@code nextOffset} on. They outlive a suspension. */
    final Deque<Lease> open = new ArrayDeque<>();

    /** The records after those. */
    final Deque<Lease> buffer = new ArrayDeque<>();

    State state = State.GONE;
    long suspendedAtMs;
    long fence;
    String source;

    /** All records below this offset are done. It outlives the assignment, but not the source. */
    long nextOffset;

    long advancedAtMs = Long.MIN_VALUE;

    /** Outlives the assignment too, so that two handlers never work on one partition. */
    int handlerCount;

    Partition(int index) {
      this.index = index;
    }

    boolean isHeld() {
      return state == State.OWNED || state == State.REVOKING;
    }
  }

  OrderedMode(GroupLink link, Warnings warnings, Intake intake) {
    this.link = link;
    this.warnings = warnings;
    this.intake = intake;
  }

  @Override
  public void onFrame(Frame frame, long nowMs) {
    JsonArray claims = frame.header().getAsJsonArray("partitions");
    switch (frame.type()) {
      case "records" -> Lease.allOf(frame, nowMs).forEach(this::receive);
      case "assigned" -> claims.forEach(claim -> assign(claim.getAsJsonObject()));
      case "revoking" -> claimed(claims).forEach(this::revoke);
      case "revoked" -> {
        String reason = frame.header().get("reason").getAsString();
        switch (reason) {
          case "unconfirmed" -> link.drop("cannot reach the coordinator of the group", nowMs);
          case "lease" -> claimed(claims).forEach(partition -> suspend(partition, nowMs));
          case "seek" -> claimed(claims).forEach(partition -> end(partition, SEEK));
          default -> claimed(claims).forEach(partition -> end(partition, "its partition was revoked (" + reason + ")"));
        }
      }
      default -> {}
    }
  }

  @Override
  public void onDisconnected(long nowMs) {
    paused.clear();
    partitions.values().forEach(partition -> suspend(partition, nowMs));
  }

  @Override
  public void onCurrent(long nowMs) {
    currentAtMs = nowMs;
  }

  @Override
  public void tick(long nowMs) {
    if (nowMs >= extendAtMs && any(partition -> partition.state == State.REVOKING)) {
      extendAtMs = nowMs + link.leaseMs() / 3;
      link.send(Session.frame("ack", "extend", true));
    }
    if (!link.isCurrent()) {
      return;
    }
    for (Partition partition : partitions.values()) {
      if (partition.state == State.SUSPENDED && nowMs - Math.max(partition.suspendedAtMs, currentAtMs) >= RETURN_MS) {
        loseToOther(partition);
      }
    }
  }

  @Override
  public int creditFor(int idleCount) {
    if (isFull()) {
      // All buffered records wait for busy handlers. They must not keep the records of other partitions out.
      if (!any(partition -> partition.state == State.OWNED && partition.buffer.isEmpty() && partition.handlerCount == 0)) {
        return 0;
      }
      if (paused.addAll(turns)) {
        sendPaused();
      }
    }
    return Math.max(GRANT_RECORDS, intake.limit());
  }

  @Override
  public List<Lease> take(long nowMs) {
    for (Partition partition : turns) {
      if (partition.state != State.OWNED || (partition.handlerCount > 0 && !intake.isManual())) {
        continue;
      }
      Lease first = partition.buffer.element();
      // The failure of a batch counts for its first record. Alone, that record cannot be parked for the fault of another.
      int count = first.attempt > 1 ? 1 : intake.limit();
      if (partition.buffer.size() < count && nowMs - first.receivedAtMs < intake.waitMsUnder(link.timeoutMs()) && !isFull()) {
        continue;
      }
      List<Lease> leases = unbuffer(partition, count);
      if (turns.remove(partition)) {
        turns.add(partition);
      }
      for (Lease lease : leases) {
        lease.previous = partition.open.peekLast();
        partition.open.add(lease);
      }
      partition.handlerCount++;
      return leases;
    }
    return List.of();
  }

  @Override
  public void report(List<Lease> leases, long nowMs) {
    Lease first = leases.get(0);
    Partition partition = partitions.get(first.record.partition());
    if (!first.source.equals(partition.source)) {
      return;
    }
    long committedOffset = partition.nextOffset;
    // A record that was lost is no longer open, but its work is still worth an ack.
    boolean isNext = first.isDone() && !first.isBehind();
    if (isNext) {
      partition.nextOffset = Math.max(partition.nextOffset, first.offset() + 1);
    }
    if (first.isDone()) {
      partition.advancedAtMs = nowMs;
    }
    flush(partition, committedOffset);
    if (isNext && first.isAborted() && partition.state == State.GONE) {
      warnings.late(Lease.idsOf(leases), MOVED);
    }
  }

  @Override
  public void finish(List<Lease> leases) {
    Partition partition = partitions.get(leases.get(0).record.partition());
    partition.handlerCount--;
    if (partition.state == State.REVOKING) {
      revoke(partition);
    }
  }

  @Override
  public boolean isFlushed() {
    return !any(partition -> partition.state == State.SUSPENDED);
  }

  private List<Partition> claimed(JsonArray claims) {
    List<Partition> claimed = new ArrayList<>();
    for (var each : claims) {
      JsonObject claim = each.getAsJsonObject();
      Partition partition = partitions.get(claim.get("partition").getAsInt());
      if (partition != null && partition.state != State.GONE && partition.fence == claim.get("fence").getAsLong()) {
        claimed.add(partition);
      }
    }
    return claimed;
  }

  private void assign(JsonObject assignment) {
    Partition partition = partitions.computeIfAbsent(assignment.get("partition").getAsInt(), Partition::new);
    long fence = assignment.get("fence").getAsLong();
    long nextOffset = assignment.get("nextOffset").getAsLong();
    String source = assignment.get("source").getAsString();
    Lease first = partition.open.peek();
    if (!source.equals(partition.source)) {
      end(partition, SEEK);
      partition.nextOffset = nextOffset;
    } else if (fence == partition.fence && partition.state != State.SUSPENDED) {
      // This cancels the revocation, unless a release or a failure has already ended the fence.
      if (partition.state == State.REVOKING) {
        partition.state = State.OWNED;
      }
      return;
    } else if (first != null && first.outcome != null && isPast(first, nextOffset, assignment.get("attempt").getAsInt())) {
      // The broker has already counted this failure.
      end(partition, "an earlier record failed");
    } else if (partition.state == State.SUSPENDED && nextOffset > (first == null ? partition.nextOffset : first.offset())) {
      loseToOther(partition);
    }
    // The broker sends the buffered records again under the new fence.
    discardBuffer(partition);
    partition.state = State.OWNED;
    partition.fence = fence;
    partition.open.forEach(lease -> lease.currentFence = fence);
    partition.source = source;
    partition.nextOffset = Math.max(partition.nextOffset, nextOffset);
    flush(partition, nextOffset);
  }

  private static boolean isPast(Lease lease, long nextOffset, int attempt) {
    return nextOffset > lease.offset() || (nextOffset == lease.offset() && attempt > lease.attempt);
  }

  private void receive(Lease lease) {
    Partition partition = partitions.get(lease.record.partition());
    if (partition == null || !partition.isHeld() || partition.fence != lease.fence) {
      return;
    }
    if (lease.offset() >= partition.nextOffset && (partition.open.isEmpty() || lease.offset() > partition.open.getLast().offset())) {
      partition.buffer.add(lease);
      bufferedRecords++;
      bufferedBytes += lease.sizeBytes;
      turns.add(partition);
    }
  }

  /** Moves the position over the records that are done, and tells the broker what it does not know yet. */
  private void flush(Partition partition, long committedOffset) {
    Deque<Lease> open = partition.open;
    while (!open.isEmpty() && (open.element().isDone() || open.element().offset() < partition.nextOffset)) {
      partition.nextOffset = Math.max(partition.nextOffset, open.remove().offset() + 1);
    }
    while (!partition.buffer.isEmpty() && partition.buffer.element().offset() < partition.nextOffset) {
      unbuffer(partition, 1);
    }
    Lease first = open.peek();
    if (first != null) {
      first.previous = null;
    }
    if (!partition.isHeld()) {
      return;
    }
    if (first != null && first.outcome != null) {
      giveBack(partition, first);
    } else if (partition.nextOffset > committedOffset) {
      JsonObject position = Frames.object("partition", partition.index, "fence", partition.fence, "nextOffset", partition.nextOffset);
      link.send(Session.frame("ack", "positions", List.of(position)));
    }
  }

  /** Sends a failure or a release. The record stays open until {@code revoked} confirms its outcome, which is otherwise sent again. */
  private void giveBack(Partition partition, Lease first) {
    if (first.outcome.kind() == Outcome.Kind.RELEASED) {
      link.send(Session.frame("ack", "released", List.of(first.id), "fence", partition.fence, "delayMs", first.outcome.delayMs()));
    } else {
      link.send(Session.frame("ack", "failed", List.of(first.outcome.failureOf(first.id, partition.fence))));
    }
    partition.state = State.ENDING;
    discardBuffer(partition);
    // No interrupt: the handler of a batch has caused this itself, and may be cleaning up.
    while (partition.open.size() > 1) {
      Lease later = partition.open.removeLast();
      if (later.outcome == null) {
        later.abort("an earlier record of its partition comes again");
      }
    }
  }

  /** Releases the partition, or waits for its handlers first. */
  private void revoke(Partition partition) {
    if (!partition.isHeld()) {
      return;
    }
    partition.state = State.REVOKING;
    if (partition.handlerCount == 0) {
      link.send(Session.frame("release", "partitions", List.of(Frames.object("partition", partition.index, "fence", partition.fence))));
      // Until `revoked`, the last commit may not have arrived.
      partition.state = State.ENDING;
      discardBuffer(partition);
    }
  }

  private void suspend(Partition partition, long nowMs) {
    if (partition.state != State.GONE && partition.state != State.SUSPENDED) {
      partition.state = State.SUSPENDED;
      partition.suspendedAtMs = nowMs;
      discardBuffer(partition);
    }
  }

  private void loseToOther(Partition partition) {
    if (partition.open.isEmpty() && partition.advancedAtMs > partition.suspendedAtMs - link.leaseMs()) {
      warnings.late(List.of(partition.index + "@" + (partition.nextOffset - 1)), MOVED);
    }
    end(partition, MOVED);
  }

  private void end(Partition partition, String why) {
    partition.state = State.GONE;
    discardBuffer(partition);
    warnings.lose(List.copyOf(partition.open), why);
    partition.open.clear();
  }

  private void discardBuffer(Partition partition) {
    unbuffer(partition, Integer.MAX_VALUE);
  }

  private List<Lease> unbuffer(Partition partition, int count) {
    List<Lease> leases = new ArrayList<>();
    while (leases.size() < count && !partition.buffer.isEmpty()) {
      Lease lease = partition.buffer.remove();
      bufferedRecords--;
      bufferedBytes -= lease.sizeBytes;
      leases.add(lease);
    }
    if (partition.buffer.isEmpty()) {
      turns.remove(partition);
      if (paused.remove(partition)) {
        sendPaused();
      }
    }
    return leases;
  }

  private void sendPaused() {
    link.send(Session.frame("pause", "partitions", paused.stream().map(partition -> partition.index).toList()));
  }

  private boolean isFull() {
    return bufferedRecords >= BUFFER_RECORDS_MAX || bufferedBytes >= BUFFER_BYTES_MAX;
  }

  private boolean any(Predicate<Partition> isMatch) {
    return partitions.values().stream().anyMatch(isMatch);
  }
}
