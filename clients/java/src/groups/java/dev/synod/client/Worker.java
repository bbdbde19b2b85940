package dev.synod.client;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** Threads that call a handler for the records of a group. They keep the JVM alive until the worker has stopped. */
public final class Worker implements AutoCloseable {
  private final GroupConsumer consumer;
  private final Handler handler;
  private final List<Thread> threads = new ArrayList<>();
  private final AtomicInteger runningCount;
  private final CompletableFuture<Void> ended = new CompletableFuture<>();

  @FunctionalInterface
  public interface Handler {
    /**
     * The record is done when this returns, and has failed when it throws. An {@link Error} also stops the worker. The thread is
     * interrupted if the lease is lost.
     */
    void handle(GroupRecord record) throws Exception;
  }

  Worker(GroupConsumer consumer, Handler handler) {
    this.consumer = consumer;
    this.handler = handler;
    runningCount = new AtomicInteger(consumer.group.concurrency());
    for (int number = 1; number <= consumer.group.concurrency(); number++) {
      Thread thread = new Thread(this::run, "synod-worker-" + consumer.group.name() + "-" + number);
      thread.setDaemon(false);
      threads.add(thread);
    }
    threads.forEach(Thread::start);
  }

  /** Returns at once. The worker takes no more records, finishes those in progress, and leaves the group. */
  public void stop() {
    consumer.stop();
  }

  /**
   * Waits until the worker has stopped. A handler must not call this.
   *
   * @throws SynodException the error that stopped the worker, if one did
   */
  public void join() throws InterruptedException {
    for (Thread thread : threads) {
      thread.join();
    }
    consumer.throwFailure();
  }

  /**
   * Stops the worker, and waits for the handlers and then about 10 seconds at most for their acks. In a handler, it does not wait.
   *
   * @throws SynodException the error that stopped the worker, unless it has already been thrown
   */
  @Override
  public void close() {
    stop();
    if (!threads.contains(Thread.currentThread())) {
      ended.join();
      consumer.throwUnreportedFailure();
    }
  }

  private void run() {
    try {
      for (Lease lease = consumer.next(); lease != null; lease = consumer.next()) {
        handle(lease);
      }
    } catch (InterruptedException | RuntimeException | Error cause) {
      consumer.stopBecauseOf(cause);
    } finally {
      if (runningCount.decrementAndGet() == 0) {
        end();
      }
    }
  }

  private void handle(Lease lease) {
    GroupRecord record = new GroupRecord(consumer, lease);
    lease.lost.thenRun(Thread.currentThread()::interrupt);
    try {
      handler.handle(record);
      consumer.complete(lease);
    } catch (Exception thrown) {
      record.fail(thrown.toString());
      // An interrupt would close a log file that uses a channel.
      Thread.interrupted();
      String message = record + " failed on attempt " + record.attempt() + ". " + lease.lost.getNow("");
      Reachability.LOG.log(System.Logger.Level.WARNING, message.strip(), thrown);
    } catch (Error fault) {
      record.fail(fault.toString());
      throw fault;
    } finally {
      consumer.finish(lease);
      // The lease is settled or lost by now, so no later interrupt can hit the next record.
      Thread.interrupted();
    }
  }

  private void end() {
    consumer.close();
    ended.complete(null);
    // The application may never call join.
    if (consumer.failure() != null) {
      String message = "The worker of group '" + consumer.group.name() + "' has stopped. " + consumer.failure().getMessage();
      Reachability.LOG.log(System.Logger.Level.ERROR, message);
    }
  }
}
