package dev.synod.client;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.synod.client.ConsumerMode.Intake;
import dev.synod.client.generated.ApiClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.StreamSupport;
import okhttp3.Headers;
import okhttp3.HttpUrl;
import okhttp3.MediaType;
import okhttp3.OkHttpClient;
import okhttp3.Request;
import okhttp3.RequestBody;
import okhttp3.Response;
import okio.ByteString;

/**
 * A thread-safe client for the brokers at these URLs.
 * <p>Calls retry and fail over while that is safe and useful. Then they throw SynodProblem (an error from a broker) or
 * NoResponse.
 * <p>While no broker can be reached, the {@link System.Logger} {@code dev.synod.client} gets a warning with the reason,
 * at most every 30 seconds.
 */
public final class SynodClient implements AutoCloseable {
  /** A placeholder for the URL of the current broker. */
  private static final String PLACEHOLDER = "http://broker";

  private static final MediaType JSON = MediaType.get("application/json");

  private final Brokers brokers;
  private final OkHttpClient connections;
  private final OkHttpClient http;
  private final CallOptions options;
  private final ApiClient api;

  public SynodClient(List<String> urls) {
    this(urls, new OkHttpClient());
  }

  /** Authenticates with a key or with tokens, and may trust a private CA. */
  public SynodClient(List<String> urls, Access access) {
    this(urls, new OkHttpClient(), access);
  }

  /** Uses the settings of the given HTTP client, such as certificates and proxies. */
  public SynodClient(List<String> urls, OkHttpClient given) {
    this(urls, given, Access.ANONYMOUS);
  }

  public SynodClient(List<String> urls, OkHttpClient given, Access access) {
    this(new Brokers(Brokers.parse(urls)), Credentials.secure(Brokers.connectionsOf(given), access), CallOptions.DEFAULT);
  }

  private SynodClient(Brokers brokers, OkHttpClient connections, CallOptions options) {
    this(brokers, connections, brokers.inFrontOf(connections), options);
  }

  private SynodClient(Brokers brokers, OkHttpClient connections, OkHttpClient http, CallOptions options) {
    this.brokers = brokers;
    this.connections = connections;
    this.http = http;
    this.options = options;
    this.api = new ApiClient(http).setBasePath(PLACEHOLDER);
  }

  /** Returns this client with other retry limits. They do not apply to generated calls. */
  public SynodClient with(CallOptions options) {
    return new SynodClient(brokers, connections, http, options);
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
    RequestBody body = RequestBody.create(spec.toString().getBytes(StandardCharsets.UTF_8), JSON);
    call(new Request.Builder().url(path(topic).build()).put(body)).close();
  }

  public List<Receipt> produce(String topic, List<NewRecord> records) {
    return produce(topic, records, ProduceOptions.DEFAULT);
  }

  /**
   * Stores up to 1,000 records and returns one receipt each, in order, once a majority has them on disk. Its retries store
   * nothing twice. After a SynodProblem with {@code sideEffectsArePossible}, or NoResponse with {@code wasSent}, the records may
   * have been stored: call again with the same idempotency key before it expires (10 minutes by default).
   */
  public List<Receipt> produce(String topic, List<NewRecord> records, ProduceOptions options) {
    Request.Builder request = producing(path(topic, "batches"), options).post(bodyOf(records));
    return store(topic, records.size(), request, options, this::postBatch);
  }

  /**
   * Loads a finite input of any size into an existing topic, reading it once and surviving broker failures. Running it again with
   * the same key and the same records in the same order stores only what is missing; do that after any error. Records with
   * neither key nor partition all go to one partition. The CallOptions apply to each request.
   *
   * @param records for a Stream, pass {@code stream::iterator}
   * @param key names this input, in 1 to 60 visible ASCII characters. It has no time limit: a partition remembers its 10,000 most
   *     recent producers, and a load uses up to two
   * @throws SynodProblem {@code idempotency-key-reused} if it finds that the input has changed; the first batch and the last five
   *     of each partition are compared
   */
  public IngestResult ingest(String topic, Iterable<NewRecord> records, String key) {
    HttpUrl url = path(topic, "batches").build();
    Ingest ingest = new Ingest(key, (headers, batch) -> postBatch(new Request.Builder().url(url).headers(headers).post(bodyOf(batch))));
    JsonObject found = json(reading(path(topic).addQueryParameter("linearizable", "true"), List.of()));
    String partitioner = found.getAsJsonObject("config").get("partitioner").getAsString();
    return ingest.run(records, partitioner, found.getAsJsonArray("partitions").size());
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
    return store(topic, 1, post, options, identified -> List.of(Receipt.of(json(identified)))).get(0);
  }

  /** Returns the raw value of one record; a tombstone has none. The read sees the writes of the given receipts. */
  public byte[] readBytes(String topic, int partition, long offset, List<Receipt> readAfter) {
    HttpUrl.Builder url = path(topic, "partitions", Integer.toString(partition), "records", Long.toString(offset));
    try (Response response = call(reading(url, readAfter))) {
      return response.body().bytes();
    } catch (IOException cause) {
      throw new NoResponse("The answer broke.", true, cause);
    }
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
    HttpUrl.Builder url = path(topic, "records").addQueryParameter("limit", Integer.toString(limit));
    if (cursor != null) {
      url.addQueryParameter("cursor", cursor);
    }
    if (!wait.isZero()) {
      url.addQueryParameter("wait", wait.toMillis() + "ms");
    }
    return Page.of(json(reading(url, readAfter)));
  }

  /**
   * Streams the existing records over one connection. Unlike a subscription, it does not reconnect (NoResponse). Close
   * it, or read it to its end.
   * @param from "earliest", "-10", "time:2026-01-31T12:00:00Z", "0@17,1@12"
   */
  public RecordStream stream(String topic, String from, List<Receipt> readAfter) {
    HttpUrl.Builder url = path(topic, "stream").addQueryParameter("from", from).addQueryParameter("follow", "false");
    return new RecordStream(call(reading(url, readAfter)));
  }

  /** Follows the topic from its earliest record. */
  public Subscription subscribe(String topic) {
    return subscribe(topic, "earliest", Credit.DEFAULT);
  }

  /**
   * Follows the topic.
   * @param from "earliest", "latest", "-10", "time:2026-01-31T12:00:00Z", or "cursor:" and the cursor of a batch or
   * page
   */
  public Subscription subscribe(String topic, String from, Credit credit) {
    return new Subscription(new Feed(brokers, connections, topic, from, credit));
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
    return new BatchSubscription(new Feed(brokers, connections, topic, from, oneBatch), options.maxWait());
  }

  /**
   * Yields this process's share of a group's records, each at least once. Extends leases and reconnects until it is closed. The loop
   * throws SynodProblem if the topic or the group was deleted, the mode differs, or another process has taken the member's name.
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

  /** Like {@code consume}, but returns at once, and calls the handler in as many threads as the group's concurrency. */
  public Worker work(String topic, Group group, Worker.Handler<GroupRecord> handler) {
    checkAutomaticAcks(group);
    Objects.requireNonNull(handler, "A worker needs a handler.");
    return new Worker(join(topic, group, Intake.singly(group)), job -> handler.handle(job.first()));
  }

  /** Like {@code work}, for {@linkplain Group#withBatches batches}. */
  public Worker workBatch(String topic, Group group, Worker.Handler<List<GroupRecord>> handler) {
    checkAutomaticAcks(group);
    Objects.requireNonNull(handler, "A worker needs a handler.");
    return new Worker(join(topic, group, Intake.inBatches(group)), job -> handler.handle(job.records));
  }

  /**
   * Creates a short-lived token from the client's key, for a browser or an end user. Each argument may be null.
   *
   * @param grants a subset of the key's grants, such as {@code read:orders}; by default all of them
   * @param subject names the token's user in the audit log
   * @param lifetime by default one hour
   */
  public AccessToken createToken(List<String> grants, String subject, Duration lifetime) {
    JsonObject spec = Frames.object("grants", grants, "subject", subject, "expiresInMs", lifetime == null ? null : lifetime.toMillis());
    RequestBody body = RequestBody.create(spec.toString().getBytes(StandardCharsets.UTF_8), JSON);
    JsonObject created = json(new Request.Builder().url(PLACEHOLDER + "/v1/tokens").post(body));
    return new AccessToken(created.get("token").getAsString(), OffsetDateTime.parse(created.get("expiresAt").getAsString()));
  }

  private GroupConsumer join(String topic, Group group, Intake intake) {
    return GroupConsumer.start(brokers, connections, topic, group, intake, () -> System.nanoTime() / 1_000_000);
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
    return RequestBody.create(NewRecord.batchOf(records), JSON);
  }

  private List<Receipt> postBatch(Request.Builder request) {
    JsonObject answer = json(request);
    return StreamSupport.stream(answer.getAsJsonArray("results").spliterator(), false)
        .map(each -> Receipt.of(each.getAsJsonObject()))
        .toList();
  }

  private static HttpUrl.Builder path(String topic, String... more) {
    HttpUrl.Builder url = HttpUrl.get(PLACEHOLDER).newBuilder().addPathSegments("v1/topics").addPathSegment(topic);
    for (String segment : more) {
      url.addPathSegment(segment);
    }
    return url;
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

  private JsonObject json(Request.Builder request) {
    try (Response response = call(request)) {
      JsonElement said = JsonParser.parseString(response.body().string());
      return said.getAsJsonObject();
    } catch (IOException cause) {
      throw new NoResponse("The answer broke.", true, cause);
    }
  }

  private Response call(Request.Builder request) {
    try {
      return http.newCall(request.tag(CallOptions.class, options).build()).execute();
    } catch (IOException failure) {
      SynodException reason = SynodException.reasonOf(failure);
      throw reason == null ? new NoResponse("No broker answered.", true, failure) : reason;
    }
  }
}
