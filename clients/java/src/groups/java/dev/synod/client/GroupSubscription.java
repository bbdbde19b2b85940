package dev.synod.client;

import java.time.Duration;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.function.Function;

/**
 * This process's share of a group's records, one by one or in batches. Without manual acks, a record is done when the loop asks for
 * the next one, that is, at {@code hasNext}. So call {@code done} before a {@code break}, and use manual acks if records go to other
 * threads.
 * <p>One thread iterates. Any thread may stop or close the subscription.
 *
 * @param <T> a GroupRecord, or a list of them
 */
public final class GroupSubscription<T> implements Iterable<T>, AutoCloseable {
  /** A record that makes its loop throw must count as an attempt, or it would never be parked. */
  private static final Outcome LEFT_OPEN =
      Outcome.failed("The loop ended with an error or a break before the record was done.", Duration.ZERO);

  private final GroupConsumer consumer;
  private final Function<Job, T> inputOf;
  private volatile Thread looping;

  /** Taken by {@code hasNext}, and not yet returned by {@code next}. */
  private Job upcoming;

  /** Awaits its automatic ack. */
  private Job given;

  GroupSubscription(GroupConsumer consumer, Function<Job, T> inputOf) {
    this.consumer = consumer;
    this.inputOf = inputOf;
  }

  /** If an earlier loop ended with a {@code break} or an exception, its unfinished record fails and is delivered again. */
  @Override
  public Iterator<T> iterator() {
    if (given != null) {
      consumer.settleRest(given, LEFT_OPEN);
    }
    return new Inputs();
  }

  /** Ends the loop after its current record. Open records keep their leases until {@code close} or the stop timeout. */
  public void stop() {
    consumer.stop();
  }

  /**
   * Waits about 10 seconds at most until the acks are durable, and leaves the group. Unfinished records have failed, but after
   * {@code stop} a loop with manual acks releases them.
   * <p>With a stop timeout, this first waits for the records that other threads can still finish. So a shutdown hook may call it.
   *
   * @throws SynodException if the subscription has failed, unless the loop has already thrown that error
   */
  @Override
  public void close() {
    boolean isOtherThread = looping != null && looping != Thread.currentThread();
    if (isOtherThread) {
      stop();
    } else if (upcoming != null) {
      consumer.settleRest(upcoming, Outcome.GIVEN_BACK);
      consumer.finish(upcoming);
    }
    boolean isBlameless = consumer.group.manualAcks() && consumer.isStopping();
    if (consumer.group.stopTimeout() == null || !(isOtherThread || isBlameless)) {
      consumer.abandon(isBlameless ? Outcome.GIVEN_BACK : LEFT_OPEN, "the loop has ended");
    }
    // This also waits in an interrupted thread.
    consumer.ended.join();
    consumer.throwUnreportedFailure();
  }

  private final class Inputs implements Iterator<T> {
    @Override
    public boolean hasNext() {
      looping = Thread.currentThread();
      if (given != null) {
        consumer.complete(given);
        consumer.finish(given);
        given = null;
      }
      if (upcoming == null) {
        try {
          upcoming = consumer.next(null);
        } catch (InterruptedException interrupted) {
          Thread.currentThread().interrupt();
          throw new SynodException("The thread was interrupted.", interrupted);
        }
        consumer.throwFailure();
      }
      return upcoming != null;
    }

    @Override
    public T next() {
      if (!hasNext()) {
        throw new NoSuchElementException("The subscription has stopped.");
      }
      Job job = upcoming;
      given = consumer.group.manualAcks() ? null : job;
      upcoming = null;
      return inputOf.apply(job);
    }
  }
}
