package dev.synod.client;

import static dev.synod.client.Calls.PLACEHOLDER;
import static dev.synod.client.Calls.jsonBody;
import static dev.synod.client.Calls.path;
import static dev.synod.client.Calls.receiptsOf;

import com.google.gson.JsonObject;
import dev.synod.client.ConsumerMode.Intake;
import dev.synod.client.generated.ApiClient;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Stream;
import okhttp3.Headers;
import okhttp3.HttpUrl;
import okhttp3.MediaType;
import okhttp3.OkHttpClient;
import okhttp3.Request;
import okhttp3.RequestBody;
import okio.ByteString;

/**
 * A thread-safe client for the brokers at these URLs.
 * <p>Calls retry and fail over while that is safe and useful. Then they throw SynodProblem (an error from a broker) or
 * NoResponse.
 * <p>While no broker can be reached, the {@link System.Logger} {@code dev.synod.client} gets a warning with the reason,
 * at most every 30 seconds.
 * <pre>{@code
 * try (var client = new SynodClient(List.of("http://localhost:8080", "http://localhost:8081"))) {
 *   client.createTopic("orders", 3);
 * }
 * }</pre>
 */
public final class SynodClient implements AutoCloseable {
  private static final int PATTERN_TOPIC_BYTES = 256 * 1024;

  private final Brokers brokers;
  private final OkHttpClient connections;
  private final SharedRequests shared;
  private final Calls calls;
  private final Selection selection;
  private final String until;
  private final ApiClient api;

  public SynodClient(List<String> urls) {
    this(urls, new OkHttpClient());
  }

  /** Authenticates with an API key or with tokens, and may trust a private CA. */
  public SynodClient(List<String> urls, Access access) {
    this(urls, new OkHttpClient(), access);
  }

  /** Uses the settings of the given HTTP client, such as certificates and proxies. With interceptors, calls share no requests. */
  public SynodClient(List<String> urls, OkHttpClient given) {
    this(urls, given, Access.ANONYMOUS);
  }

  public SynodClient(List<String> urls, OkHttpClient given, Access access) {
    this(urls, given, access, Brokers.newThreadPool());
  }

  SynodClient(List<String> urls, OkHttpClient given, Access access, Executor senders) {
    this(Brokers.parse(urls), Credentials.secure(Brokers.connectionsOf(given), access), new SharedRequests(given, senders));
  }

  private SynodClient(List<HttpUrl> urls, OkHttpClient connections, SharedRequests shared) {
    this(new Brokers(urls, connections), connections, shared);
  }

  private SynodClient(Brokers brokers, OkHttpClient connections, SharedRequests shared) {
    this(brokers, connections, shared, new Calls(brokers.inFrontOf(connections), CallOptions.DEFAULT), Selection.ALL, null);
  }

  private SynodClient(Brokers brokers, OkHttpClient connections, SharedRequests shared, Calls calls, Selection selection, String until) {
    this.brokers = brokers;
    this.connections = connections;
    this.shared = shared;
    this.calls = calls;
    this.selection = selection;
    this.until = until;
    this.api = new ApiClient(calls.http()).setBasePath(PLACEHOLDER);
  }

  /** Returns this client with other retry limits. They do not apply to generated calls. */
  public SynodClient with(CallOptions options) {
    return new SynodClient(brokers, connections, shared, new Calls(calls.http(), options), selection, until);
  }

  /**
   * Returns this client with a selection for its pages, streams and subscriptions, and for the groups that it creates. Joining a
   * group that has another one throws {@code group-config-differs}. It does not apply to values, tables and erasures.
   */
  public SynodClient with(Selection selection) {
    return new SynodClient(brokers, connections, shared, calls, Objects.requireNonNull(selection), until);
  }

  /**
   * Returns this client with an end (exclusive) for its pages, streams and subscriptions to one topic, such as "latest", a time or
   * "0@17". Each of them resolves it when it starts. So for a further page, pass the {@code until} of the one before.
   */
  public SynodClient until(String until) {
    return new SynodClient(brokers, connections, shared, calls, selection, until);
  }

  /**
   * For the generated classes: {@code new TopicsApi(client.api())}. They get the same failover, and {@code
   * SynodException.reasonOf} unwraps their ApiException.
   */
  public ApiClient api() {
    return api;
  }

  /**
   * Closes idle connections. Subscriptions, workers, streams and clients from {@code with} keep working; close them separately.
   */
  @Override
  public void close() {
    connections.connectionPool().evictAll();
  }

  /** Creates the topic, or verifies that it exists with these settings. */
  public void createTopic(String topic, int partitions) {
    JsonObject spec = new JsonObject();
    spec.addProperty("partitions", partitions);
    createTopic(topic, spec);
  }

  /** The same, with any of {@code partitions}, {@code replicationFactor} and {@code config}. */
  public void createTopic(String topic, JsonObject spec) {
    try {
      calls.send(new Request.Builder().url(path(topic).build()).header("If-None-Match", "*").put(jsonBody(spec))).close();
    } catch (SynodProblem problem) {
      if (!problem.code().equals("already-exists")) throw problem;
    }
  }

  /**
   * Like {@link #produce(String, List, ProduceOptions)}, with the default options.
   * <pre>{@code
   * var order = NewRecord.json("{\"amount\":12}").withKey("ada");
   * System.out.println(client.produce("orders", List.of(order)).get(0).offset());
   * }</pre>
   */
  public List<Receipt> produce(String topic, List<NewRecord> records) {
    return produce(topic, records, ProduceOptions.DEFAULT);
  }

  /**
   * Stores up to 1,000 records and returns one receipt each, in order, once a majority has them on disk. Its retries store
   * nothing twice. After a SynodProblem with {@code sideEffectsPossible}, or NoResponse with {@code wasSent}, the records may
   * have been stored: call again with the same idempotency key before it expires (10 minutes by default).
   * <p>Concurrent calls share requests, unless they have an idempotency key, an input or a condition.
   */
  public List<Receipt> produce(String topic, List<NewRecord> records, ProduceOptions options) {
    Request.Builder request = producing(path(topic, "batches"), options);
    Function<Calls, List<Receipt>> alone =
        through -> store(topic, records.size(), request.post(bodyOf(records)), options, post -> receiptsOf(through.send(post), records.size()));
    return shared.mayShare(records, options) ? shared.produce(calls, request.build().url(), records, alone) : alone.apply(calls);
  }

  /**
   * Appends the record exactly once when it is due, and returns once a majority has its schedule on disk. The result has the
   * schedule's random name, for {@link Schedules#cancel}. Its retries schedule nothing twice.
   */
  public Schedules.Stored produceLater(String topic, NewRecord record, Timing timing) {
    return schedules(topic).put(UUID.randomUUID().toString(), record, timing);
  }

  /** Puts, gets, lists, cancels and runs the named and recurring schedules of a topic. */
  public Schedules schedules(String topic) {
    return new Schedules(calls, topic);
  }

  /**
   * Applies all of the transaction or nothing. Throws {@code delivery-lost} if this worker no longer holds one of its inputs.
   * <pre>{@code
   * client.work("orders", Group.of("billing"), order -> {
   *   client.transact(new Transaction().add("invoices", NewRecord.json(order.json())).done(order));
   * }).join();
   * }</pre>
   */
  public List<Receipt> transact(Transaction transaction) {
    return transaction.run(request -> Receipt.allOf(calls.json(request).getAsJsonArray("results").asList()));
  }

  /**
   * Loads a finite input of any size into an existing topic, reading it once and surviving broker failures. Running it again with
   * the same load id and the same records in the same order stores only what is missing; do that after any error. Records with
   * neither key nor partition all go to one partition. The CallOptions apply to each request.
   *
   * @param records for a Stream, pass {@code stream::iterator}
   * @param loadId names this input, in 1 to 60 visible ASCII characters. It has no time limit: a partition remembers its 10,000 most
   *     recent producers, and a load uses up to two
   * @throws SynodProblem {@code idempotency-key-reused} if it finds that the input has changed; the first batch and the last five
   *     of each partition are compared
   */
  public IngestResult ingest(String topic, Iterable<NewRecord> records, String loadId) {
    HttpUrl url = path(topic, "batches").build();
    Ingest ingest = new Ingest(loadId, (headers, batch) ->
        receiptsOf(calls.send(new Request.Builder().url(url).headers(headers).post(bodyOf(batch))), batch.size()));
    JsonObject found = calls.json(reading(path(topic).addQueryParameter("consistency", "linearizable"), List.of()));
    String partitioner = found.getAsJsonObject("config").get("partitioner").getAsString();
    var priorities = found.getAsJsonObject("config").get("priorities");
    boolean hasPriorities = priorities != null && !priorities.isJsonNull();
    return ingest.run(records, partitioner, hasPriorities, found.getAsJsonArray("partitions").size());
  }

  public Receipt produceBytes(String topic, byte[] value, String contentType) {
    return produceBytes(topic, value, contentType, null, Map.of(), ProduceOptions.DEFAULT);
  }

  /** Produces one record with a raw value. The key may be null. */
  public Receipt produceBytes(
      String topic, byte[] value, String contentType, String key, Map<String, String> headers, ProduceOptions options) {
    HttpUrl.Builder url = path(topic, "records");
    if (key != null) {
      url.addQueryParameter("key", key);
    }
    Request request = producing(url, options).build();
    Headers.Builder all = request.headers().newBuilder();
    // Unlike with Record-Header-*, proxies cannot change the case of these names.
    new TreeMap<>(headers)
        .forEach((name, text) -> all.add("Record-Headers-Base64", name + "=" + ByteString.encodeUtf8(text).base64()));
    RequestBody body = RequestBody.create(value, MediaType.get(contentType));
    Request.Builder post = request.newBuilder().headers(all.build()).post(body);
    return store(topic, 1, post, options, identified -> List.of(Receipt.of(calls.json(identified)))).get(0);
  }

  /** Returns the raw value of one record; a tombstone has none. The read sees the writes of the given receipts. */
  public byte[] readBytes(String topic, int partition, long offset, List<Receipt> readAfter) {
    HttpUrl.Builder url = path(topic, "partitions", Integer.toString(partition), "records", Long.toString(offset));
    return Calls.bytesOf(calls.send(reading(url, readAfter)));
  }

  /**
   * Reads one page from all partitions, after the cursor, or from the earliest record if that is null.
   * @param limit up to 1,000
   * @param readAfter receipts of writes that the read must see, at any broker
   */
  public Page readPage(String topic, String cursor, int limit, List<Receipt> readAfter) {
    return readPage(topic, cursor, limit, readAfter, Duration.ZERO);
  }

  /** Reads a page, waiting up to the given time (at most a minute) for a record. The wait extends the default timeout. */
  public Page readPage(String topic, String cursor, int limit, List<Receipt> readAfter, Duration wait) {
    HttpUrl.Builder url = page(topic, cursor, limit);
    if (!wait.isZero()) {
      url.addQueryParameter("wait", wait.toMillis() + "ms");
    }
    return Page.of(calls.json(reading(url, readAfter)));
  }

  /** Like {@code readPage}, but backwards, and from the end if the cursor is null. */
  public Page readNewest(String topic, String cursor, int limit, List<Receipt> readAfter) {
    return Page.of(calls.json(reading(page(topic, cursor, limit).addQueryParameter("order", "newest"), readAfter)));
  }

  /**
   * Streams the existing records over one connection. Unlike a subscription, it does not reconnect (NoResponse). Close
   * it, or read it to its end.
   * @param from "earliest", "-10", "2026-01-31T12:00:00Z", "0@17,1@12"
   */
  public RecordStream stream(String topic, String from, List<Receipt> readAfter) {
    HttpUrl.Builder url = path(topic, "stream").addQueryParameter("from", from).addQueryParameter("until", until == null ? "latest" : until);
    return new RecordStream(calls.send(reading(selection.addTo(url), readAfter)));
  }

  /**
   * Follows the topic from its earliest record.
   * <pre>{@code
   * try (var orders = client.subscribe("orders")) {
   *   for (var order : orders) System.out.println(order.key() + " " + order.json());
   * }
   * }</pre>
   */
  public Subscription subscribe(String topic) {
    return subscribe(topic, "earliest", Credit.DEFAULT);
  }

  /**
   * Follows the topic.
   * @param from "earliest", "latest", "-10", "2026-01-31T12:00:00Z", or "cursor:" and the cursor of a batch or
   * page
   */
  public Subscription subscribe(String topic, String from, Credit credit) {
    return new Subscription(endingFeed(topic, from, credit));
  }

  /** Resumes at the positions of an earlier subscription. */
  public Subscription subscribe(String topic, Map<Integer, Long> positions, Credit credit) {
    Subscription subscription = subscribe(topic, positions.isEmpty() ? "earliest" : Receipt.places(positions), credit);
    // These positions apply until the broker confirms the start, so a caller can still resume from them.
    subscription.feed.positions.putAll(positions);
    return subscription;
  }

  /** Like {@code subscribe}, but yields batches, each with the cursor to store together with its result. */
  public BatchSubscription subscribeBatches(String topic, BatchOptions options) {
    String from = options.cursor() == null ? options.from() : "cursor:" + options.cursor();
    Credit oneBatch = new Credit(options.limit(), Credit.DEFAULT.bytes());
    return new BatchSubscription(endingFeed(topic, from, oneBatch), options.maxWait());
  }

  /**
   * Like {@code subscribeBatches}, for all topics that match a pattern such as {@code orders-*}, as they come and go. {@code from}
   * applies to those that exist now, and later ones are read from their beginning. Each topic takes a thread.
   */
  public PatternSubscription subscribePattern(String pattern, BatchOptions options) {
    Feed watch = new Feed(brokers, connections, Frames.object("type", "watch", "feed", "topics", "pattern", pattern), null);
    Credit oneBatch = new Credit(options.limit(), PATTERN_TOPIC_BYTES);
    return new PatternSubscription(pattern, options, watch, (topic, from) -> feed(topic, from, null, oneBatch, selection));
  }

  /** Gets, puts, deletes and lists the latest values of a topic's keys. */
  public Values values(String topic) {
    return new Values(calls, topic, false);
  }

  /** Loads the latest record of each key, and keeps them current until the table is closed. */
  public Table table(String topic) {
    return table(topic, "", (before, after) -> {});
  }

  /**
   * The same, for the keys with a prefix.
   * @param onChange gets the key's record before and after each later change, on the table's thread. Null stands for no value
   */
  public Table table(String topic, String keyPrefix, BiConsumer<SynodRecord, SynodRecord> onChange) {
    Selection keys = keyPrefix.isEmpty() ? Selection.ALL : Selection.ALL.withKeyPrefixes(keyPrefix);
    return new Table(values(topic), keyPrefix, feed(topic, null, null, Credit.DEFAULT, keys), onChange);
  }

  /**
   * Erases all records of these keys from all disks, and returns when that is done. It waits for brokers that are down; the
   * CallOptions apply to each request. The erasure goes on if the thread is interrupted.
   */
  public void erase(String topic, String... keys) {
    eraseBytes(topic, Stream.of(keys).map(key -> key.getBytes(StandardCharsets.UTF_8)).toList());
  }

  /** Like {@code erase}, for keys of any bytes. */
  public void eraseBytes(String topic, List<byte[]> keys) {
    values(topic).erase(keys);
  }

  /**
   * Yields this process's share of a group's records, each at least once. Extends leases and reconnects until it is closed. The loop
   * throws SynodProblem if the topic or the group was deleted, the mode differs, or another process has taken the member's name.
   * <pre>{@code
   * try (var orders = client.consume("orders", Group.of("audit"))) {
   *   for (var order : orders) System.out.println(order.json());
   * }
   * }</pre>
   */
  public GroupSubscription<GroupRecord> consume(String topic, Group group) {
    checkOneThread(group);
    return new GroupSubscription<>(join(topic, group, Intake.singly(group)), Job::first);
  }

  /**
   * Like {@code consume}, but yields {@linkplain Group#withBatches batches}. In ordered mode, a batch has consecutive records of one
   * partition. The records without an outcome of their own are done when the loop asks for the next batch.
   */
  public GroupSubscription<List<GroupRecord>> consumeBatches(String topic, Group group) {
    checkOneThread(group);
    checkAutomaticAcks(group);
    return new GroupSubscription<>(join(topic, group, Intake.inBatches(group)), job -> job.records);
  }

  /**
   * Like {@code consume}, but returns at once. As many threads as the group's concurrency call the handler, in the record's trace.
   * <pre>{@code
   * var group = Group.of("shipping").withMode(Group.Mode.QUEUE).withConcurrency(8);
   * client.work("orders", group, order -> System.out.println(order.json())).join();
   * }</pre>
   */
  public Worker work(String topic, Group group, Worker.Handler<GroupRecord> handler) {
    checkAutomaticAcks(group);
    Objects.requireNonNull(handler, "A worker needs a handler.");
    return new Worker(join(topic, group, Intake.singly(group)), job -> Worker.handleInTrace(handler, job.first()));
  }

  /** Like {@code work}, for {@linkplain Group#withBatches batches}. */
  public Worker workBatch(String topic, Group group, Worker.Handler<List<GroupRecord>> handler) {
    checkAutomaticAcks(group);
    Objects.requireNonNull(handler, "A worker needs a handler.");
    return new Worker(join(topic, group, Intake.inBatches(group)), job -> handler.handle(job.records));
  }

  /**
   * Creates a short-lived token from the client's API key, for a browser or an end user. Each argument may be null.
   *
   * @param grants a subset of the API key's grants, such as {@code read:orders}; by default all of them
   * @param subject names the token's user in the audit log
   * @param lifetime by default one hour
   */
  public AccessToken createToken(List<String> grants, String subject, Duration lifetime) {
    return createToken(grants, subject, lifetime, null);
  }

  /** The same, with the subject's limits at each broker, such as {@code Map.of("streams", 10)}. An omitted one is a quarter of the API key's. */
  public AccessToken createToken(List<String> grants, String subject, Duration lifetime, Map<String, ? extends Number> limits) {
    JsonObject spec = Frames.object("grants", grants, "subject", subject, "limits", limits, "expiresInMs", lifetime == null ? null : lifetime.toMillis());
    JsonObject created = calls.json(new Request.Builder().url(PLACEHOLDER + "/v1/tokens").post(jsonBody(spec)));
    return new AccessToken(created.get("token").getAsString(), OffsetDateTime.parse(created.get("expiresAt").getAsString()));
  }

  private Feed endingFeed(String topic, String from, Credit credit) {
    Feed feed = feed(topic, from, until, credit, selection);
    feed.canEnd = true;
    return feed;
  }

  private Feed feed(String topic, String from, String end, Credit credit, Selection selected) {
    JsonObject start = Frames.object("type", "subscribe", "topic", topic, "from", from, "until", end, "selection", selected.members());
    start.add("credit", Frames.object("records", credit.records(), "bytes", credit.bytes()));
    return new Feed(brokers, connections, start, credit);
  }

  private HttpUrl.Builder page(String topic, String cursor, int limit) {
    HttpUrl.Builder url = selection.addTo(path(topic, "records")).addQueryParameter("limit", Integer.toString(limit));
    if (until != null) {
      url.addQueryParameter("until", until);
    }
    return cursor == null ? url : url.addQueryParameter("from", "cursor:" + cursor);
  }

  private GroupConsumer join(String topic, Group group, Intake intake) {
    return GroupConsumer.start(brokers, connections, topic, selection, group, intake, () -> System.nanoTime() / 1_000_000);
  }

  private static void checkOneThread(Group group) {
    if (group.concurrency() > 1) {
      throw new IllegalArgumentException("A loop has one thread. Use work or workBatch for a higher concurrency.");
    }
  }

  private static void checkAutomaticAcks(Group group) {
    if (group.manualAcks()) {
      throw new IllegalArgumentException("Workers and batches acknowledge their records by themselves. Use consume for manual acks.");
    }
  }

  private static List<Receipt> store(
      String topic, int count, Request.Builder request, ProduceOptions options, Function<Request.Builder, List<Receipt>> send) {
    if (options.input() != null) {
      return Outputs.storeOnce(options.input(), topic, count, request, send);
    }
    String key = options.idempotencyKey() == null ? UUID.randomUUID().toString() : options.idempotencyKey();
    return send.apply(request.header("Idempotency-Key", key));
  }

  private static RequestBody bodyOf(List<NewRecord> records) {
    return RequestBody.create(NewRecord.batchOf(records), Calls.JSON);
  }

  private static Request.Builder producing(HttpUrl.Builder url, ProduceOptions options) {
    if (options.acksAll()) {
      url.addQueryParameter("acks", "all");
    }
    Request.Builder request = new Request.Builder().url(url.build());
    if (options.expectedOffset() != null) {
      request.header("Expected-Offset", options.expectedOffset().toString());
    }
    return request;
  }

  private static Request.Builder reading(HttpUrl.Builder url, List<Receipt> readAfter) {
    Request.Builder request = new Request.Builder().url(url.build());
    String places = Receipt.placesOf(readAfter);
    return places == null ? request : request.header("Read-After", places);
  }
}
