package dev.synod.client;

import dev.synod.client.Frames.Sized;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.Map;
import java.util.Queue;

/**
 * Yields each record of a topic exactly once, in order within its partition. After a connection failure it resumes at
 * another broker. Throws SynodProblem if the topic is missing or was recreated, the next record was trimmed, or the
 * request is invalid. It ends at {@link SynodClient#until}, or after the last record of a closed topic.
 * <p>One thread reads. Any thread may close it; then a loop ends and {@code next} throws IllegalStateException.
 */
public final class Subscription implements Iterable<SynodRecord>, Iterator<SynodRecord>, AutoCloseable {
  final Feed feed;
  private final Queue<Sized> left = new ArrayDeque<>();
  private Sized given;

  Subscription(Feed feed) {
    this.feed = feed;
  }

  /** Returns the next offset of each partition. Subscribe with these positions to resume later. */
  public Map<Integer, Long> positions() {
    return Map.copyOf(feed.positions);
  }

  /** Returns itself: a second loop continues where the first one ended. */
  @Override
  public Iterator<SynodRecord> iterator() {
    return this;
  }

  /** Waits for the next record; false at the end, or once it is closed. */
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
