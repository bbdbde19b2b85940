package dev.synod.client;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Queue;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/**
 * Like {@link BatchSubscription}, for all topics that match a pattern. Each batch holds the records of one topic, and the cursor of
 * all. One thread reads; any thread may close it to end the loop.
 */
public final class PatternSubscription implements Iterable<Batch>, Iterator<Batch>, AutoCloseable {
  /** By then, the list shows whether a topic whose subscription has ended is still there. */
  private static final long RELIST_MS = 1_000;

  private record Waiting(Batch batch, CompletableFuture<Void> taken) {}

  private final String pattern;
  private final BatchOptions options;
  private final Feed watch;

  /** Takes a topic and where to begin. The broker only lists the topics, and each has an ordinary subscription. */
  private final BiFunction<String, String, Feed> feedOf;

  // This object's lock guards the rest.

  /** After the last batch that the application got. A topic without one is read from its beginning. */
  private final Map<String, String> cursors = new TreeMap<>();

  private final Map<String, Feed> running = new HashMap<>();

  /** The topics of the first list that have not found their start. A cursor without them would lose {@code from}. */
  private final Set<String> starting = new HashSet<>();

  private final Set<String> opened = new HashSet<>();
  private final Queue<Waiting> waiting = new ArrayDeque<>();
  private Set<String> listed;
  private RuntimeException failure;
  private boolean isClosed;
  private Batch next;

  PatternSubscription(String pattern, BatchOptions options, Feed watch, BiFunction<String, String, Feed> feedOf) {
    this.pattern = pattern;
    this.options = options;
    this.watch = watch;
    this.feedOf = feedOf;
    String[] parts = (options.cursor() == null ? "*" : options.cursor()).split(",");
    if (!pattern.contains("*") || !parts[0].contains("*")) {
      throw new IllegalArgumentException("A pattern ends with *, and resumes only at the cursor of a pattern.");
    }
    for (int at = 1; at < parts.length; at++) {
      String[] entry = parts[at].split(":");
      cursors.put(entry[0], entry[1]);
    }
    watch.onBegin = this::list;
    // It has no records, so this only reconnects.
    run(watch::next);
  }

  /** Returns itself: a second loop continues where the first one ended. */
  @Override
  public Iterator<Batch> iterator() {
    return this;
  }

  /** Waits for the next batch; false once closed. */
  @Override
  public synchronized boolean hasNext() {
    while (next == null && !isClosed) {
      if (starting.isEmpty() && !waiting.isEmpty()) {
        next = take(waiting.remove());
      } else {
        await();
      }
    }
    if (next == null && failure != null) {
      throw failure;
    }
    return next != null;
  }

  @Override
  public synchronized Batch next() {
    if (!hasNext()) {
      throw new NoSuchElementException("The subscription is closed.");
    }
    Batch batch = next;
    next = null;
    return batch;
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    watch.close();
    running.values().forEach(Feed::close);
    waiting.forEach(each -> each.taken().complete(null));
    notifyAll();
  }

  private void await() {
    try {
      wait();
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new SynodException("The thread was interrupted.", interrupted);
    }
  }

  private Batch take(Waiting first) {
    cursors.put(first.batch().records().get(0).topic(), first.batch().cursor());
    first.taken().complete(null);
    // Neither names nor cursors have a comma or a colon.
    StringJoiner cursor = new StringJoiner(",").add(pattern);
    cursors.forEach((topic, each) -> cursor.add(topic + ":" + each));
    return new Batch(first.batch().records(), cursor.toString());
  }

  private void run(Runnable work) {
    Feed.inBackground(
        "synod-pattern",
        () -> {
          try {
            work.run();
          } catch (RuntimeException | Error thrown) {
            fail(thrown instanceof RuntimeException known ? known : new SynodException("A topic's thread has failed.", thrown));
          }
        });
  }

  private synchronized void fail(RuntimeException why) {
    if (!isClosed) {
      failure = why;
      close();
    }
  }

  private synchronized void list(JsonObject frame) {
    for (JsonElement event : frame.getAsJsonArray("events")) {
      if (event.getAsJsonObject().get("type").getAsString().equals("topics")) {
        boolean usesFrom = listed == null && options.cursor() == null;
        listed = new HashSet<>();
        event.getAsJsonObject().getAsJsonArray("topics").forEach(topic -> listed.add(topic.getAsString()));
        if (usesFrom) {
          starting.addAll(listed);
        }
        startListed();
      }
    }
  }

  private void startListed() {
    cursors.keySet().removeIf(topic -> !listed.contains(topic) && !running.containsKey(topic));
    opened.removeIf(topic -> !listed.contains(topic) && !running.containsKey(topic));
    for (String topic : listed) {
      if (!isClosed && !running.containsKey(topic)) {
        String start = starting.contains(topic) ? options.from() : "earliest";
        Feed feed = feedOf.apply(topic, cursors.containsKey(topic) ? "cursor:" + cursors.get(topic) : start);
        feed.onBegin = subscribed -> begin(topic, subscribed.get("cursor").getAsString());
        running.put(topic, feed);
        run(() -> follow(topic, feed));
      }
    }
  }

  private void follow(String topic, Feed feed) {
    try (BatchSubscription batches = new BatchSubscription(feed, options.maxWait())) {
      batches.forEach(batch -> offer(batch).join());
    } catch (SynodProblem problem) {
      end(topic, problem);
      Brokers.sleep(RELIST_MS);
      relist(topic);
    }
  }

  private synchronized void begin(String topic, String cursor) {
    cursors.putIfAbsent(topic, cursor);
    opened.add(topic);
    starting.remove(topic);
    notifyAll();
  }

  /** The future completes when the application has taken the batch. */
  private synchronized CompletableFuture<Void> offer(Batch batch) {
    CompletableFuture<Void> taken = isClosed ? CompletableFuture.completedFuture(null) : new CompletableFuture<>();
    waiting.add(new Waiting(batch, taken));
    notifyAll();
    return taken;
  }

  private synchronized void end(String topic, SynodProblem problem) {
    if (problem.code().equals("topic-deleted") || problem.code().equals("topic-not-found")) {
      cursors.remove(topic);
    } else if (!problem.code().equals("forbidden") || !opened.contains(topic)) {
      // At the start, forbidden means that the selection exceeds the grants. Later, the grant was taken away.
      throw problem;
    } else if (watch.connector.hasTokenFunction()) {
      // If the topic stays listed and refused, the pattern ends. Otherwise it would ask for a token every second.
      opened.remove(topic);
    }
    starting.remove(topic);
    notifyAll();
  }

  private synchronized void relist(String topic) {
    running.remove(topic);
    startListed();
  }
}
