package dev.synod.client;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.synod.client.Frames.Frame;
import dev.synod.client.Frames.Sized;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import okio.ByteString;

/** One attempt at one record, from its arrival on. The lock of its GroupConsumer guards it. */
final class Lease {
  /** Such as {@code 0@17}. */
  final String id;

  final SynodRecord record;
  final int sizeBytes;
  final int attempt;
  final String source;
  final long receivedAtMs;

  /** Null if it is the topic's id. */
  final String term;

  /** Null in queue mode. */
  final Long fence;

  /** The latest fence of the partition. A reconnect changes it. */
  Long currentFence;

  /** Null until the application has got the record. */
  Job job;

  Outcome outcome;

  /** Null without a transaction, and after a commit. */
  Uncommitted uncommitted;

  /** In ordered mode: the record before this one, until all earlier records of the partition are done. */
  Lease previous;

  /** Null in ordered mode. */
  QueueMode.Delivery delivery;

  /** The produces from this record, by topic. */
  private final Map<String, Output> outputs = new HashMap<>();

  private volatile String abortReason;

  /** Null unless the application has asked for it. */
  private CompletableFuture<String> aborted;

  private Executor callbacks;

  enum OutputState {
    RUNNING,
    STORED,
    FAILED
  }

  /**
   * The latest transaction of a record, as long as none has committed.
   *
   * @param outcome what the record gets instead of an ack
   * @param endedAtMs null while the transaction runs
   */
  record Uncommitted(Outcome outcome, Long endedAtMs) {}

  private record Output(ByteString digest, OutputState state) {}

  private Lease(JsonObject header, Sized sized, JsonObject head, long nowMs) {
    this.record = sized.record();
    this.id = record.partition() + "@" + record.offset();
    this.sizeBytes = sized.size();
    this.attempt = head.get("attempt").getAsInt();
    this.term = head.has("term") ? head.get("term").getAsString() : null;
    this.source = header.get("source").getAsString();
    this.fence = header.has("fence") ? header.get("fence").getAsLong() : null;
    this.currentFence = fence;
    this.receivedAtMs = nowMs;
  }

  static List<Lease> allOf(Frame frame, long nowMs) {
    Iterator<JsonElement> heads = frame.header().getAsJsonArray("records").iterator();
    List<Lease> all = new ArrayList<>();
    for (Sized each : frame.records()) {
      all.add(new Lease(frame.header(), each, heads.next().getAsJsonObject(), nowMs));
    }
    return all;
  }

  static List<String> idsOf(List<Lease> leases) {
    return leases.stream().map(lease -> lease.id).toList();
  }

  /** Aborts the leases that have no outcome, and then interrupts each of their handlers once. */
  static void abortAll(List<Lease> leases, String why) {
    List<Job> jobs = leases.stream().filter(Lease::isRunning).map(lease -> lease.job).distinct().toList();
    leases.stream().filter(lease -> lease.outcome == null).forEach(lease -> lease.abort(why));
    jobs.forEach(Job::interruptIfFutile);
  }

  long offset() {
    return record.offset();
  }

  /** The application has the record, and may still be working on it. */
  boolean isRunning() {
    return job != null && outcome == null && !isAborted();
  }

  boolean isDone() {
    return outcome == Outcome.DONE;
  }

  boolean isBehind() {
    return previous != null;
  }

  /** In ordered mode: the nearest earlier record that is not done, or null. */
  Lease unfinishedBefore() {
    Lease earlier = previous;
    while (earlier != null && earlier.isDone()) {
      earlier = earlier.previous;
    }
    return earlier;
  }

  /**
   * Only a commit acknowledges the input of a transaction. If the record is not the reason why the transaction failed, the handler's
   * exception costs it no attempt either.
   */
  Outcome outcomeFor(Outcome given) {
    if (uncommitted == null || given.kind() == Outcome.Kind.RELEASED) {
      return given;
    }
    return given == Outcome.DONE || uncommitted.outcome.kind() == Outcome.Kind.RELEASED ? uncommitted.outcome : given;
  }

  boolean isAborted() {
    return abortReason != null;
  }

  CompletableFuture<String> whenAborted(Executor callbacks) {
    if (isAborted()) {
      return CompletableFuture.completedFuture(abortReason);
    }
    if (aborted == null) {
      this.aborted = new CompletableFuture<>();
      this.callbacks = callbacks;
    }
    return aborted.copy();
  }

  /** Does not interrupt the handler. */
  void abort(String why) {
    if (isAborted()) {
      return;
    }
    abortReason = "The lease of record " + id + " has ended: " + why + ". Another worker may get the record.";
    if (aborted != null) {
      callbacks.execute(() -> aborted.complete(abortReason));
    }
  }

  /** Returns whether the outcome counts. After an abort only DONE does, because the record is no longer ours to fail. */
  boolean settle(Outcome given) {
    if (outcome != null || (isAborted() && given != Outcome.DONE)) {
      return false;
    }
    if (given == Outcome.DONE) {
      checkOutputs();
    }
    outcome = given;
    return true;
  }

  /** A running output could still fail, or be overtaken by that of the next record. */
  void checkOutputs() {
    if (!outputs.isEmpty() && outputs.values().stream().anyMatch(output -> output.state == OutputState.RUNNING)) {
      throw new IllegalStateException("The output of record " + id + " is not stored yet. Wait for produce before the record is done.");
    }
  }

  void beginOutput(String topic, ByteString digest) {
    if (outcome != null) {
      throw new IllegalStateException("Record " + id + " is already finished. Produce its output before it is done, failed or released.");
    }
    // The broker would drop the output of the earlier record, if that came later.
    if (isBehind()) {
      throw new IllegalStateException(
          "Record " + id + " cannot have an output yet. Call done on the earlier records of its partition first.");
    }
    // The broker would take a second output for a repeat of the first, and drop it.
    Output earlier = outputs.get(topic);
    if (earlier != null && !earlier.equals(new Output(digest, OutputState.FAILED))) {
      throw new IllegalStateException(
          "Record " + id + " already has an output in '" + topic + "'. Pass all its records for that topic to one call.");
    }
    outputs.put(topic, new Output(digest, OutputState.RUNNING));
  }

  void endOutput(String topic, OutputState state) {
    outputs.put(topic, new Output(outputs.get(topic).digest, state));
  }
}
