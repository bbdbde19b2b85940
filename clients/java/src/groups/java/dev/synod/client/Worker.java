package dev.synod.client;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Threads that call a handler for the records of a group. The worker keeps the JVM alive until it has stopped. A handler that it has
 * given up on does not.
 */
public final class Worker implements AutoCloseable {
  private final GroupConsumer consumer;
  private final Handler<Job> handler;
  private final AtomicInteger threadCount = new AtomicInteger();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private final Thread keeper;

  /** @param <T> a GroupRecord, or a list of them */
  @FunctionalInterface
  public interface Handler<T> {
    /**
     * The records without an outcome of their own are done when this returns, and have failed when it throws anything. An
     * OutOfMemoryError or another error of the JVM itself also stops the worker.
     * <p>The thread is interrupted when all its open records are {@linkplain GroupRecord#isLost lost}. From then on, a return is no
     * ack, even if the handler has swallowed the interrupt.
     */
    void handle(T input) throws Exception;
  }

  Worker(GroupConsumer consumer, Handler<Job> handler) {
    this.consumer = consumer;
    this.handler = handler;
    keeper = new Thread(this::awaitEnd, "synod-worker-" + consumer.group.name());
    keeper.setDaemon(false);
    keeper.start();
    for (int left = consumer.group.concurrency(); left > 0; left--) {
      addThread();
    }
  }

  /** Returns at once. The worker takes no more records, finishes those in progress within the stop timeout, and leaves the group. */
  public void stop() {
    consumer.stop();
  }

  /**
   * Waits until the worker has stopped. A handler must not call this.
   *
   * @throws SynodException the error that stopped the worker, if one did
   */
  public void join() throws InterruptedException {
    keeper.join();
    consumer.throwFailure();
  }

  /**
   * Stops the worker, and waits for the handlers or the stop timeout, and then about 10 seconds at most for the acks. In a handler, it
   * does not wait.
   *
   * @throws SynodException the error that stopped the worker, unless it has already been thrown
   */
  @Override
  public void close() {
    stop();
    if (!(Thread.currentThread() instanceof HandlerThread thread && thread.worker() == this)) {
      ended.join();
      consumer.throwUnreportedFailure();
    }
  }

  static void handleInTrace(Handler<GroupRecord> handler, GroupRecord record) throws Exception {
    try (Traces.Scope scope = Traces.inTraceOf(record)) {
      handler.handle(record);
    }
  }

  private void addThread() {
    try {
      if (!consumer.isStopping()) {
        new HandlerThread().start();
      }
    } catch (OutOfMemoryError noMoreThreads) {
      consumer.stopBecauseOf(noMoreThreads);
    }
  }

  private void awaitEnd() {
    try {
      consumer.ended.join();
      // The application may never call join.
      if (consumer.failure() != null) {
        consumer.warnings.workerEnded(consumer.failure());
      }
    } finally {
      ended.complete(null);
    }
  }

  private void handle(Job job) {
    try {
      handler.handle(job);
      consumer.complete(job);
    } catch (Throwable thrown) {
      // A record can cause any other Error, such as an endless recursion, and the JVM is sound afterwards.
      if (thrown instanceof VirtualMachineError && !(thrown instanceof StackOverflowError)) {
        consumer.stopBecauseOf(thrown);
      }
      fail(job, thrown);
    } finally {
      consumer.finish(job);
      // No interrupt follows the end of the job, so none can hit the next one.
      Thread.interrupted();
    }
  }

  private void fail(Job job, Throwable thrown) {
    String reason = Reasons.of(thrown);
    boolean isPermanent = PermanentFailure.is(thrown);
    Outcome outcome;
    List<Lease> failed;
    synchronized (consumer) {
      job.hasHandlerEnded = true;
      // An exception does not tell which record of a batch it is about.
      outcome = isPermanent && job.running().size() == 1 ? Outcome.parked(reason) : Outcome.failed(reason, null);
      failed = consumer.settleRest(job, outcome);
    }
    // An interrupt would close a log file that uses a channel.
    Thread.interrupted();
    // An aborted handler is expected to throw, and its abort has had a warning.
    if (!failed.isEmpty() || job.leases.stream().noneMatch(Lease::isAborted)) {
      consumer.warnings.failed(failed.isEmpty() ? job.leases : failed, outcome, thrown);
    }
  }

  private final class HandlerThread extends Thread implements Job.Runner {
    private volatile boolean isReplaced;

    HandlerThread() {
      super("synod-worker-" + consumer.group.name() + "-" + threadCount.incrementAndGet());
      setDaemon(true);
    }

    Worker worker() {
      return Worker.this;
    }

    @Override
    public void replace() {
      isReplaced = true;
      addThread();
    }

    @Override
    public void run() {
      while (!isReplaced) {
        try {
          Job job = consumer.next(this);
          if (job == null) {
            return;
          }
          handle(job);
        } catch (InterruptedException stray) {
          // It was meant for a handler that has ended, for example by a timer of the application.
        } catch (RuntimeException | Error cause) {
          consumer.stopBecauseOf(cause);
        }
      }
    }
  }
}
