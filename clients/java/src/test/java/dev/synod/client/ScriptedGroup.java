package dev.synod.client;

import static org.junit.Assert.assertEquals;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.synod.client.ConsumerMode.Intake;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.logging.Logger;
import java.util.stream.IntStream;
import okhttp3.OkHttpClient;
import okhttp3.WebSocket;
import okhttp3.WebSocketListener;
import okhttp3.mockwebserver.MockResponse;
import okhttp3.mockwebserver.MockWebServer;
import okio.ByteString;

/** A consumer whose broker is played by the test. Only the test moves its clock, so a slow machine changes nothing. */
final class ScriptedGroup implements AutoCloseable {
  static final long LEASE_MS = 60_000;

  static final Logger LOG = Logger.getLogger("dev.synod.client");

  final MockWebServer server = new MockWebServer();
  final SynodClient client;
  final GroupConsumer consumer;
  private final AtomicLong skippedMs = new AtomicLong();
  private volatile LongSupplier runMs = () -> 0;

  /** What the logger has got. */
  private final BlockingQueue<String> warnings = new LinkedBlockingQueue<>();

  /** The consumer's frames, except for credit, pings and {@code drain}. */
  private final BlockingQueue<JsonObject> frames = new LinkedBlockingQueue<>();

  private volatile WebSocket socket;

  volatile boolean answersPings = true;

  ScriptedGroup(Group group, Intake intake) throws InterruptedException {
    LOG.setFilter(entry -> !warnings.add(entry.getMessage()));
    List<String> urls = List.of(server.url("/").toString());
    client = new SynodClient(urls);
    LongSupplier clockMs = () -> runMs.getAsLong() + skippedMs.get();
    OkHttpClient http = new OkHttpClient();
    consumer = GroupConsumer.start(new Brokers(Brokers.parse(urls), http), http, "t", Selection.ALL, group, intake, clockMs);
    accept();
  }

  void skip(long ms) {
    skippedMs.addAndGet(ms);
  }

  /** Lets the clock follow real time from now on. A reconnect needs that, because its delay is random. */
  void runClock() {
    long startNanos = System.nanoTime();
    runMs = () -> (System.nanoTime() - startNanos) / 1_000_000;
  }

  /** Accepts the next subscription, and returns its {@code group}. */
  JsonObject accept() throws InterruptedException {
    server.enqueue(new MockResponse().withWebSocketUpgrade(new Listener()));
    JsonObject group = expect("{type:subscribe}").getAsJsonObject("group");
    send("{type:subscribed,member:_m,groupId:G,topicId:T,mode:%s,leaseMs:%s}", group.get("mode"), LEASE_MS);
    return group;
  }

  void send(String format, Object... values) {
    socket.send(Frames.encode(JsonParser.parseString(format.formatted(values)).getAsJsonObject()));
  }

  void assign(int fence, String source, long nextOffset) {
    send("{type:assigned,partitions:[{partition:0,fence:%s,source:%s,nextOffset:%s,attempt:1}]}", fence, source, nextOffset);
  }

  void setTimeLimit(long timeoutMs) throws InterruptedException {
    send("{type:heartbeat,subs:[{timeoutMs:%s}]}", timeoutMs);
    awaitRead();
  }

  /** Sends the first records of partition 0. */
  void records(int count, String fields) {
    String record = "{topic:t,partition:0,offset:%s,attempt:1,timestamp:'2026-01-31T12:00:00Z'}";
    send("{type:records,%s,records:%s}", fields, IntStream.range(0, count).mapToObj(record::formatted).toList());
  }

  /** Waits for the next frame, which must have these fields. */
  JsonObject expect(String fields) throws InterruptedException {
    return checked(frames.take(), fields);
  }

  void expectAfterExtensions(String fields) throws InterruptedException {
    JsonObject frame = frames.take();
    while (frame.has("extend")) {
      frame = frames.take();
    }
    checked(frame, fields);
  }

  private static JsonObject checked(JsonObject frame, String fields) {
    JsonObject expected = JsonParser.parseString(fields).getAsJsonObject();
    expected.asMap().forEach((name, value) -> assertEquals(frame.toString(), value, frame.get(name)));
    return frame;
  }

  /** Waits for a warning that contains this text. */
  String warning(String part) throws InterruptedException {
    String warning = warnings.take();
    return warning.contains(part) ? warning : warning(part);
  }

  /** Waits until the consumer has handled all frames that were sent, by sending one that it warns of. */
  void awaitRead() throws InterruptedException {
    send("{type:reset,lost:1}");
    warning("trimmed");
  }

  @Override
  public void close() throws IOException {
    consumer.abandon(Outcome.GIVEN_BACK, "the test has ended");
    consumer.ended.join();
    LOG.setFilter(null);
    server.close();
  }

  private final class Listener extends WebSocketListener {
    @Override
    public void onMessage(WebSocket from, ByteString message) {
      socket = from;
      JsonObject frame = JsonParser.parseString(message.substring(Integer.BYTES).utf8()).getAsJsonObject();
      String type = frame.get("type").getAsString();
      if (!List.of("credit", "ping", "drain").contains(type)) {
        frames.add(frame);
      }
      if (type.equals("ping") && answersPings) {
        send("{type:pong}");
      }
      if (type.equals("unsubscribe")) {
        send("{type:end}");
      }
    }

    @Override
    public void onClosing(WebSocket from, int code, String reason) {
      from.close(code, reason);
    }
  }
}
