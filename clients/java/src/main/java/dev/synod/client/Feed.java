package dev.synod.client;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.synod.client.Frames.Frame;
import dev.synod.client.Frames.Sized;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import okhttp3.HttpUrl;
import okhttp3.OkHttpClient;

/** The frames of one subscription, across as many sessions and brokers as it takes. One thread reads; any thread may close. */
final class Feed {
  private final Brokers brokers;
  final Connector connector;

  /** The frame that starts the first session. */
  private final JsonObject start;

  final Credit credit;

  /** If set, returns the cursor for each new session. */
  Supplier<String> restart;

  /** False for tables and patterns, which wait for a closed topic to be reopened. */
  boolean canEnd;

  /** Gets each subscribed frame, or each events frame of a watch. */
  Consumer<JsonObject> onBegin = frame -> {};

  /** The next offset of each partition. */
  final Map<Integer, Long> positions = new TreeMap<>();

  private String cursor;
  private Session session;
  private boolean isSubscribed;
  private boolean isClosed;
  private boolean isComplete;

  /** Consecutive failures, which determine the backoff. */
  int failures;

  Feed(Brokers brokers, OkHttpClient connections, JsonObject start, Credit credit) {
    this.brokers = brokers;
    this.connector = new Connector(brokers, connections);
    this.start = start;
    this.credit = credit;
  }

  /** For a feed that the library reads by itself. Its thread does not keep the process alive. */
  static void inBackground(String name, Runnable read) {
    Thread thread = new Thread(read, name);
    thread.setDaemon(true);
    thread.start();
  }

  /** The records of the next frame, reconnecting as needed; none at the end, or once closed. */
  List<Sized> next() {
    while (!isComplete && !isClosed()) {
      try {
        if (restart != null && session().isEmpty()) {
          cursor = restart.get();
        }
        List<Sized> records = take(openSession().next());
        if (!records.isEmpty()) {
          return records;
        }
      } catch (SynodException failure) {
        recover(failure);
      }
    }
    close();
    return List.of();
  }

  /** The records of the current session's next frame, if it arrives in time. Errors are left to {@code next}. */
  List<Sized> poll(Duration timeout) {
    try {
      return session().map(current -> current.next(timeout)).map(this::take).orElse(List.of());
    } catch (SynodException ended) {
      return List.of();
    }
  }

  /** The position after the last frame returned; the next session starts here. */
  String cursor() {
    return cursor;
  }

  /** Moves the positions past the record. Throws rather than pass on a repeated record. Offsets can have gaps. */
  void advance(SynodRecord record) {
    long expected = positions.getOrDefault(record.partition(), record.offset());
    if (record.offset() < expected) {
      throw new SynodException(
          "Expected record " + expected + " or later of partition " + record.partition() + ", got " + record.offset() + ".",
          null);
    }
    positions.put(record.partition(), record.offset() + 1);
  }

  synchronized Optional<Session> session() {
    return Optional.ofNullable(session);
  }

  synchronized void close() {
    isClosed = true;
    notifyAll();
    dropSession();
  }

  synchronized boolean isClosed() {
    return isClosed;
  }

  private void recover(SynodException failure) {
    dropSession();
    if (isClosed()) {
      return;
    }
    HttpUrl broker = connector.broker();
    connector.moveOn(failure);
    if (Credentials.isInvalid(failure)) {
      brokers.reachability.lacksToken(failure);
    } else if (!isSubscribed) {
      brokers.reachability.failed(broker, failure);
    }
    failures++;
    pause(Brokers.pauseMs(failures, failure));
  }

  /** Ends early when it is closed. */
  private synchronized void pause(long ms) {
    try {
      if (!isClosed) {
        wait(ms);
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new SynodException("The thread was interrupted.", interrupted);
    }
  }

  private synchronized Session openSession() {
    if (isClosed) {
      throw new NoResponse("The subscription was closed.", true, null);
    }
    if (session == null) {
      isSubscribed = false;
      session = connector.open(startFrame(), credit);
    }
    return session;
  }

  private synchronized void dropSession() {
    if (session != null) {
      session.close();
      session = null;
    }
  }

  private JsonObject startFrame() {
    JsonObject frame = start.deepCopy();
    if (cursor != null) {
      frame.remove("from");
      frame.addProperty("cursor", cursor);
    }
    return frame;
  }

  private List<Sized> take(Frame frame) {
    if (frame.type().equals("records")) {
      cursor = frame.header().get("cursor").getAsString();
      failures = 0;
      return frame.records();
    }
    if (frame.type().equals("complete")) {
      isComplete = canEnd;
      return List.of();
    }
    isSubscribed = true;
    connector.subscribed();
    brokers.reachability.reached();
    onBegin.accept(frame.header());
    if (frame.type().equals("events")) {
      failures = 0;
    } else if (cursor == null) {
      // "latest" or a time is resolved once, so that it means the same after every reconnect.
      cursor = frame.header().get("cursor").getAsString();
      if (frame.header().has("until")) {
        start.add("until", frame.header().get("until"));
      }
      for (JsonElement each : frame.header().getAsJsonArray("positions")) {
        JsonObject place = each.getAsJsonObject();
        positions.put(place.get("partition").getAsInt(), place.get("nextOffset").getAsLong());
      }
    }
    return List.of();
  }
}
