package dev.synod.client;

import dev.synod.client.Frames.Sized;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.Map;
import java.util.Queue;

/**
 * The records of a topic, each exactly once and in order within its partition: a loop over it, or {@code next}, waits for the next
 * one. When a connection breaks it goes on at another broker, at the very next offsets. Throws SynodProblem when there is nothing to
 * go on with: the topic is not there or was made anew, the next record is trimmed, the request is wrong.
 *
 * <p>One thread reads; any thread may close it, and then {@code next} throws IllegalStateException and a loop ends.
 */
public final class Subscription implements Iterable<SynodRecord>, Iterator<SynodRecord>, AutoCloseable {
  final Feed feed;
  private final Queue<Sized> left = new ArrayDeque<>();
  private Sized given;

  Subscription(Feed feed) {
    this.feed = feed;
  }

  /** The next offset of each partition, after what was given out: keep it, and subscribe with it, to resume later. */
  public Map<Integer, Long> positions() {
    return Map.copyOf(feed.positions);
  }

  /** Itself: a second loop goes on where the first one ended. */
  @Override
  public Iterator<SynodRecord> iterator() {
    return this;
  }

  /** Waits for the next record; false once it is closed. */
  @Override
  public boolean hasNext() {
    if (given != null) {
      // Asking for the next record means that the previous one is consumed.
      feed.session().ifPresent(session -> session.done(given.size()));
      given = null;
    }
    if (left.isEmpty()) {
      left.addAll(feed.next());
    }
    return !feed.isClosed();
  }

  @Override
  public SynodRecord next() {
    if (!hasNext()) {
      throw new IllegalStateException("The subscription is closed.");
    }
    feed.advance(left.element().record());
    given = left.remove();
    return given.record();
  }

  @Override
  public void close() {
    feed.close();
  }
}
