package dev.synod.client;

import dev.synod.client.Frames.Sized;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import okio.ByteString;

/**
 * The latest record of each key, which a thread keeps current until the table is closed. While no broker responds, it has the last
 * known records. After a permanent error, such as the deletion of the topic, every read throws that error. It is thread-safe.
 */
public final class Table implements AutoCloseable {
  private final Values values;
  private final String keyPrefix;
  private final Feed feed;
  private final BiConsumer<SynodRecord, SynodRecord> onChange;
  private final Map<ByteString, SynodRecord> records = new ConcurrentHashMap<>();
  private volatile RuntimeException failure;

  Table(Values values, String keyPrefix, Feed feed, BiConsumer<SynodRecord, SynodRecord> onChange) {
    // So that a table never goes back in time at another broker.
    this.values = values.linearizable();
    this.keyPrefix = keyPrefix;
    this.feed = feed;
    this.onChange = onChange;
    String first = load(records);
    // Each later session starts after a new list, because compaction may have removed a tombstone meanwhile.
    feed.restart =
        () -> {
          feed.restart = this::reload;
          return first;
        };
    Feed.inBackground("synod-table", this::keepCurrent);
  }

  public Optional<SynodRecord> get(String key) {
    return Optional.ofNullable(current().get(ByteString.encodeUtf8(key)));
  }

  public Optional<SynodRecord> get(byte[] key) {
    return Optional.ofNullable(current().get(ByteString.of(key)));
  }

  /** A view in no particular order, which changes with the table. */
  public Collection<SynodRecord> records() {
    return Collections.unmodifiableCollection(current().values());
  }

  /** Stops following the topic. The records stay. */
  @Override
  public void close() {
    feed.close();
  }

  private Map<ByteString, SynodRecord> current() {
    if (failure != null) {
      throw failure;
    }
    return records;
  }

  private String load(Map<ByteString, SynodRecord> into) {
    return values.list(keyPrefix, record -> into.put(ByteString.of(record.keyBytes()), record));
  }

  private String reload() {
    Map<ByteString, SynodRecord> loaded = new HashMap<>();
    String cursor = load(loaded);
    records.keySet().stream().filter(key -> !loaded.containsKey(key)).toList().forEach(key -> set(key, null));
    loaded.forEach(
        (key, record) -> {
          SynodRecord known = records.get(key);
          // A topic that was created again has the same offsets.
          if (known == null || known.offset() != record.offset() || !known.timestamp().isEqual(record.timestamp())) {
            set(key, record);
          }
        });
    return cursor;
  }

  private void keepCurrent() {
    try {
      while (!feed.isClosed()) {
        for (Sized each : nextFrame()) {
          SynodRecord record = each.record();
          if (record.keyBytes() != null) {
            set(ByteString.of(record.keyBytes()), record.isTombstone() ? null : record);
          }
          feed.session().ifPresent(session -> session.done(each.size()));
        }
      }
    } catch (RuntimeException | Error thrown) {
      failure = thrown instanceof RuntimeException known ? known : new SynodException("The table's thread has failed.", thrown);
      feed.close();
      Log.warn("A table is no longer kept current. " + thrown.getMessage(), null);
    }
  }

  private List<Sized> nextFrame() {
    try {
      return feed.next();
    } catch (SynodProblem problem) {
      if (!problem.code().equals("offset-trimmed") && !problem.code().equals("history-lost")) {
        throw problem;
      }
      Brokers.sleep(Brokers.backoffMs(1));
      return List.of();
    }
  }

  private void set(ByteString key, SynodRecord record) {
    if (feed.isClosed()) {
      return;
    }
    SynodRecord before = record == null ? records.remove(key) : records.put(key, record);
    if (before != null || record != null) {
      onChange.accept(before, record);
    }
  }
}
