package dev.synod.client;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Runs the application's loggers and callbacks for a consumer. They may block, so they get neither its lock nor the thread that
 * extends its leases. The common ForkJoinPool is no choice either, because handlers can fill it.
 */
final class Notices {
  /** Beyond this, warnings for a logger that hangs are dropped. */
  private static final int WAITING_MAX = 10_000;

  private static final long FLUSH_S = 2;

  private final ExecutorService logging = pool("synod-warnings", 1, new LinkedBlockingQueue<>(WAITING_MAX));
  private final ExecutorService calling = pool("synod-callbacks", Integer.MAX_VALUE, new SynchronousQueue<>());

  Executor callbacks() {
    return calling;
  }

  /** Keeps the order. */
  void log(Runnable entry) {
    logging.execute(entry);
  }

  /** Waits briefly for the last notices, because the JVM may exit next. */
  void flush() {
    logging.shutdown();
    calling.shutdown();
    try {
      logging.awaitTermination(FLUSH_S, TimeUnit.SECONDS);
      calling.awaitTermination(FLUSH_S, TimeUnit.SECONDS);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private static ExecutorService pool(String name, int threadsMax, BlockingQueue<Runnable> waiting) {
    ThreadPoolExecutor pool = new ThreadPoolExecutor(0, threadsMax, 1, TimeUnit.SECONDS, waiting);
    pool.setThreadFactory(
        task -> {
          Thread thread = new Thread(task, name);
          thread.setDaemon(true);
          return thread;
        });
    // A consumer that has ended has no leases that a slow notice could cost.
    pool.setRejectedExecutionHandler(
        (task, from) -> {
          if (from.isShutdown()) {
            task.run();
          }
        });
    return pool;
  }
}
