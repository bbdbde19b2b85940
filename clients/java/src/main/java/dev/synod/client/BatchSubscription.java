package dev.synod.client;

import dev.synod.client.Frames.Sized;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;

/** Like {@link Subscription}, but yields a {@link Batch} at a time. One thread reads; any thread may close it to end the loop. */
public final class BatchSubscription implements Iterable<Batch>, Iterator<Batch>, AutoCloseable {
  private final Feed feed;
  private final Duration maxWait;
  private Batch next;

  BatchSubscription(Feed feed, Duration maxWait) {
    this.feed = feed;
    this.maxWait = maxWait;
  }

  /** Returns itself: a second loop continues where the first one ended. */
  @Override
  public Iterator<Batch> iterator() {
    return this;
  }

  /** Waits for the next batch; false once closed. */
  @Override
  public boolean hasNext() {
    if (next == null) {
      next = collect();
    }
    return next != null;
  }

  @Override
  public Batch next() {
    if (!hasNext()) {
      throw new NoSuchElementException("The subscription is closed.");
    }
    Batch batch = next;
    next = null;
    return batch;
  }

  @Override
  public void close() {
    feed.close();
  }

  /** Only frames have cursors. The credit is exactly one batch, so no frame crosses the end of a batch. */
  private Batch collect() {
    List<SynodRecord> records = new ArrayList<>();
    long bytes = 0;
    List<Sized> frame = feed.next();
    long startedAt = System.nanoTime();
    while (!frame.isEmpty()) {
      for (Sized each : frame) {
        feed.advance(each.record());
        records.add(each.record());
        bytes += each.size();
      }
      if (records.size() >= feed.credit.records() || bytes >= feed.credit.bytes()) {
        break;
      }
      frame = feed.poll(maxWait.minusNanos(System.nanoTime() - startedAt));
    }
    long usedBytes = bytes;
    feed.session().ifPresent(session -> session.grant(records.size(), usedBytes));
    return feed.isClosed() ? null : new Batch(List.copyOf(records), feed.cursor());
  }
}
