package dev.synod.client;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import okio.ByteString;

/** One attempt at one record. The lock of its GroupConsumer guards it. */
final class Lease {
  final Received received;

  /** Completes under the lock, so it must not run the application's code directly. */
  final CompletableFuture<String> lost = new CompletableFuture<>();

  private final BiConsumer<Lease, Outcome> report;

  /** The produces from this record, by topic. */
  private final Map<String, Output> outputs = new HashMap<>();

  private boolean isSettled;

  enum OutputState {
    RUNNING,
    STORED,
    FAILED
  }

  private record Output(ByteString digest, OutputState state) {}

  Lease(Received received, BiConsumer<Lease, Outcome> report) {
    this.received = received;
    this.report = report;
  }

  boolean isSettled() {
    return isSettled;
  }

  boolean isLost() {
    return lost.isDone();
  }

  void lose(String why) {
    if (!isSettled) {
      lost.complete("The lease of record " + received.id() + " is lost: " + why + ". Another worker may get the record.");
    }
  }

  void settle(Outcome outcome) {
    if (isSettled) {
      return;
    }
    boolean isDone = outcome.kind() == Outcome.Kind.DONE;
    // The output could still fail, or be overtaken by that of the next record.
    if (isDone && outputs.values().stream().anyMatch(output -> output.state == OutputState.RUNNING)) {
      throw new IllegalStateException(
          "The output of record " + received.id() + " is not stored yet. Wait for produce before the record is done.");
    }
    isSettled = true;
    if (isDone || !isLost()) {
      report.accept(this, outcome);
    }
  }

  boolean hasOutputs() {
    return !outputs.isEmpty();
  }

  void beginOutput(String topic, ByteString digest) {
    if (isSettled) {
      throw new IllegalStateException(
          "Record " + received.id() + " is already finished. Produce its output before it is done, failed or released.");
    }
    // The broker would take a second output for a repeat of the first, and drop it.
    Output earlier = outputs.get(topic);
    if (earlier != null && !earlier.equals(new Output(digest, OutputState.FAILED))) {
      throw new IllegalStateException(
          "Record " + received.id() + " already has an output in '" + topic + "'. Pass all its records for that topic to one call.");
    }
    outputs.put(topic, new Output(digest, OutputState.RUNNING));
  }

  void endOutput(String topic, OutputState state) {
    outputs.put(topic, new Output(outputs.get(topic).digest, state));
  }
}
