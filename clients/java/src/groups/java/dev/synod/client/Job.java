package dev.synod.client;

import java.util.List;

/** What one handler works on: a record or a batch. The lock of its GroupConsumer guards it. */
final class Job {
  final List<Lease> leases;
  final List<GroupRecord> records;

  /** The time limit counts from here. */
  final long sinceMs;

  /** Null in a loop, whose thread belongs to the application. */
  final Runner runner;

  /** Once the handler has ended, an interrupt would hit the logger or the next job. */
  boolean hasHandlerEnded;

  /** A thread of a worker. */
  interface Runner {
    void interrupt();

    /** The job has ended without its handler, which may never return. Another thread must take this one's place. */
    void replace();
  }

  Job(GroupConsumer consumer, List<Lease> leases, String topicId, long sinceMs, Runner runner) {
    this.leases = leases;
    this.records = leases.stream().map(lease -> new GroupRecord(consumer, lease, topicId)).toList();
    this.sinceMs = sinceMs;
    this.runner = runner;
    leases.forEach(lease -> lease.job = this);
  }

  GroupRecord first() {
    return records.get(0);
  }

  List<Lease> running() {
    return leases.stream().filter(Lease::isRunning).toList();
  }

  /** An interrupt ends the work on all records of a batch, so it waits until none of them is worth it. */
  void interruptIfFutile() {
    if (runner != null && !hasHandlerEnded && leases.stream().noneMatch(Lease::isRunning)) {
      runner.interrupt();
    }
  }
}
