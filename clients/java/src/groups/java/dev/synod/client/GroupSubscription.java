package dev.synod.client;

import java.util.Iterator;
import java.util.NoSuchElementException;

/**
 * This process's share of a group's records. Without manual acks, a record is done when the loop asks for the next one, that is,
 * at {@code hasNext}. So call {@code done} before a {@code break}, and use manual acks if records go to other threads.
 * <p>One thread iterates. Any thread may stop or close the subscription.
 */
public final class GroupSubscription implements Iterable<GroupRecord>, AutoCloseable {
  private final GroupConsumer consumer;

  /** Taken by {@code hasNext}, and not yet returned by {@code next}. */
  private Lease upcoming;

  /** Awaits its automatic ack. */
  private Lease given;

  GroupSubscription(GroupConsumer consumer) {
    this.consumer = consumer;
  }

  /** If an earlier loop ended with a {@code break} or an exception, its unfinished record fails and is delivered again. */
  @Override
  public Iterator<GroupRecord> iterator() {
    if (given != null) {
      consumer.settle(given, Outcome.failed("The loop ended before the record was done.", null));
    }
    return new Records();
  }

  /** Ends the loop after its current record. Leases are extended until {@code close}. */
  public void stop() {
    consumer.stop();
  }

  /**
   * Waits about 10 seconds at most until the acks are durable, and leaves the group. Unfinished records are delivered again.
   *
   * @throws SynodException if the subscription has failed, unless the loop has already thrown that error
   */
  @Override
  public void close() {
    consumer.close();
    consumer.throwUnreportedFailure();
  }

  private final class Records implements Iterator<GroupRecord> {
    @Override
    public boolean hasNext() {
      if (given != null) {
        consumer.complete(given);
        consumer.finish(given);
        given = null;
      }
      if (upcoming == null) {
        try {
          upcoming = consumer.next();
        } catch (InterruptedException interrupted) {
          Thread.currentThread().interrupt();
          throw new SynodException("The thread was interrupted.", interrupted);
        }
        consumer.throwFailure();
      }
      return upcoming != null;
    }

    @Override
    public GroupRecord next() {
      if (!hasNext()) {
        throw new NoSuchElementException("The subscription has stopped.");
      }
      GroupRecord record = new GroupRecord(consumer, upcoming);
      given = consumer.group.manualAcks() ? null : upcoming;
      upcoming = null;
      return record;
    }
  }
}
