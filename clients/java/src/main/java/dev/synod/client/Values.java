package dev.synod.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.time.OffsetDateTime;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import okhttp3.HttpUrl;
import okhttp3.MediaType;
import okhttp3.Request;
import okhttp3.RequestBody;
import okhttp3.Response;

/** The latest value of each key of a topic that has {@code keyIndex} or is compacted. Retries never write twice. */
public final class Values {
  /**
   * @param etag for {@link WriteOptions#ifMatch(String)}
   * @param offset for {@link NewRecord#ifKeyAt}
   * @param value exactly the produced bytes
   */
  public record Latest(String etag, int partition, long offset, OffsetDateTime timestamp, String contentType, byte[] value) {
    public String text() {
      return new String(value, UTF_8);
    }

    public JsonElement json() {
      return JsonParser.parseString(text());
    }
  }

  /** Identifies a stored value. */
  public record Stored(Receipt receipt, String etag) {}

  private static final long ERASURE_POLL_MS = 500;

  private final Calls calls;
  private final String topic;
  private final boolean isLinearizable;

  Values(Calls calls, String topic, boolean isLinearizable) {
    this.calls = calls;
    this.topic = topic;
    this.isLinearizable = isLinearizable;
  }

  /** Returns Values whose reads see every confirmed write. Otherwise they may be a moment behind. */
  public Values linearizable() {
    return new Values(calls, topic, true);
  }

  /** Empty if the key has no value. */
  public Optional<Latest> get(String key) {
    return get(key.getBytes(UTF_8));
  }

  public Optional<Latest> get(byte[] key) {
    try (Response response = calls.send(reading(urlOf(key)))) {
      return Optional.of(
          new Latest(
              etagOf(response),
              Integer.parseInt(response.header("Record-Partition")),
              Long.parseLong(response.header("Record-Offset")),
              OffsetDateTime.parse(response.header("Record-Timestamp")),
              response.header("Content-Type"),
              Calls.bytesOf(response)));
    } catch (SynodProblem problem) {
      if (problem.code().equals("key-not-found")) {
        return Optional.empty();
      }
      throw problem;
    }
  }

  public Stored put(String key, JsonElement value, WriteOptions options) {
    return put(key.getBytes(UTF_8), value.toString().getBytes(UTF_8), "application/json", options);
  }

  public Stored put(String key, String text, WriteOptions options) {
    return put(key.getBytes(UTF_8), text.getBytes(UTF_8), "text/plain; charset=utf-8", options);
  }

  public Stored put(byte[] key, byte[] value, String contentType, WriteOptions options) {
    Response response = calls.send(writing(key, options).put(RequestBody.create(value, MediaType.get(contentType))));
    return new Stored(Receipt.of(Calls.jsonOf(response)), etagOf(response));
  }

  /** Stores a tombstone. The key's earlier records stay until they are compacted, trimmed or erased. */
  public Receipt delete(String key, WriteOptions options) {
    return delete(key.getBytes(UTF_8), options);
  }

  public Receipt delete(byte[] key, WriteOptions options) {
    return Receipt.of(calls.json(writing(key, options).delete()));
  }

  /** Passes on the latest record of each key with this prefix, as of the start. Returns the cursor where later changes begin. */
  public String list(String keyPrefix, Consumer<SynodRecord> each) {
    HttpUrl.Builder url = Calls.path(topic, "values").addQueryParameter("limit", "1000").addQueryParameter("keyPrefix", keyPrefix);
    while (true) {
      JsonObject page = calls.json(reading(url));
      page.getAsJsonArray("records").forEach(record -> each.accept(SynodRecord.of(record.getAsJsonObject())));
      if (!page.has("nextPageToken")) {
        return page.get("cursor").getAsString();
      }
      url.setQueryParameter("pageToken", page.get("nextPageToken").getAsString());
    }
  }

  /** For {@link SynodClient#erase}, which works on any topic. */
  void erase(List<byte[]> keys) {
    List<String> encoded = keys.stream().map(key -> Base64.getEncoder().encodeToString(key)).toList();
    RequestBody body = Calls.jsonBody(Frames.object("keysBase64", encoded));
    JsonObject operation = calls.json(new Request.Builder().url(Calls.path(topic, "erase").build()).post(body));
    String id = operation.get("id").getAsString();
    for (String state; !(state = operation.get("state").getAsString()).equals("done"); ) {
      if (!state.equals("running")) {
        throw new SynodException("The erasure is " + state + ", and records may remain. See: synod operation show " + id, null);
      }
      Brokers.sleep(ERASURE_POLL_MS);
      operation = calls.json(new Request.Builder().url(Calls.PLACEHOLDER + "/v1/operations/" + id));
    }
  }

  /** This encoding carries every key, also bytes and "..". */
  private HttpUrl.Builder urlOf(byte[] key) {
    if (key.length == 0) {
      throw new IllegalArgumentException("The key is empty.");
    }
    String segment = Base64.getUrlEncoder().withoutPadding().encodeToString(key);
    return Calls.path(topic, "values", segment).addQueryParameter("keyEncoding", "base64url");
  }

  private Request.Builder reading(HttpUrl.Builder url) {
    return new Request.Builder().url((isLinearizable ? url.setQueryParameter("consistency", "linearizable") : url).build());
  }

  private Request.Builder writing(byte[] key, WriteOptions options) {
    HttpUrl.Builder url = options.acksAll() ? urlOf(key).addQueryParameter("acks", "all") : urlOf(key);
    Request.Builder request = new Request.Builder().url(url.build());
    if (options.ifMatch() != null) {
      request.header("If-Match", options.ifMatch());
    }
    if (options.ifAbsent()) {
      request.header("If-None-Match", "*");
    }
    // Without it, a retry would fail its own condition.
    return request.header("Idempotency-Key", Objects.requireNonNullElse(options.idempotencyKey(), UUID.randomUUID().toString()));
  }

  /** A proxy that compresses a response marks its ETag as weak. */
  private static String etagOf(Response response) {
    return response.header("ETag", "").replaceFirst("^W/", "");
  }
}
