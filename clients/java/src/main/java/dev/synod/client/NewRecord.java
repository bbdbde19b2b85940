package dev.synod.client;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.OffsetDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import okio.Buffer;
import okio.ByteString;

/** A record to produce: made by {@code json}, {@code text}, {@code bytes} or {@code tombstone}. */
public final class NewRecord {
  private static final Gson GSON = new GsonBuilder().disableHtmlEscaping().serializeNulls().create();

  private final JsonObject head;

  /** The value's JSON member, already encoded, so that JSON is sent byte for byte. */
  private final String value;

  private NewRecord(JsonObject head, String value) {
    this.head = head;
    this.value = value;
  }

  /** Any JSON, as its text; it is stored byte for byte. */
  public static NewRecord json(String json) {
    JsonParser.parseString(json);
    return new NewRecord(new JsonObject(), "\"value\":" + json);
  }

  public static NewRecord json(JsonElement json) {
    return new NewRecord(new JsonObject(), "\"value\":" + GSON.toJson(json));
  }

  public static NewRecord text(String text) {
    return new NewRecord(new JsonObject(), "\"text\":" + GSON.toJson(text));
  }

  public static NewRecord bytes(byte[] value) {
    return new NewRecord(new JsonObject(), "\"base64\":\"" + Base64.getEncoder().encodeToString(value) + "\"");
  }

  /** Creates a record without a value, which marks its key as deleted. */
  public static NewRecord tombstone() {
    return new NewRecord(new JsonObject(), "");
  }

  /** Records of one key are in one partition, in order. */
  public NewRecord withKey(String key) {
    NewRecord changed = with("key", GSON.toJsonTree(key));
    changed.head.remove("keyBase64");
    return changed;
  }

  /** Like {@code withKey}, for any bytes. */
  public NewRecord withKeyBytes(byte[] key) {
    NewRecord changed = with("keyBase64", GSON.toJsonTree(Base64.getEncoder().encodeToString(key)));
    changed.head.remove("key");
    return changed;
  }

  /** Headers with values of any bytes, in addition to those of {@code withHeaders}. */
  public NewRecord withHeaderBytes(Map<String, byte[]> headers) {
    Map<String, String> encoded = new TreeMap<>();
    headers.forEach((name, bytes) -> encoded.put(name, Base64.getEncoder().encodeToString(bytes)));
    return with("headersBase64", GSON.toJsonTree(encoded));
  }

  /** Names keep their case. */
  public NewRecord withHeaders(Map<String, String> headers) {
    // Sorted: the order of Map.of changes from run to run, and a repeated request must have the same bytes.
    return with("headers", GSON.toJsonTree(new TreeMap<>(headers)));
  }

  /** Selects the partition, regardless of the key. */
  public NewRecord onPartition(int partition) {
    return with("partition", GSON.toJsonTree(partition));
  }

  /** Sets the record's own timestamp, which brokers store but do not use. */
  public NewRecord at(OffsetDateTime timestamp) {
    // toString omits zero seconds, but RFC 3339 requires them.
    return with("timestamp", GSON.toJsonTree(DateTimeFormatter.ISO_OFFSET_DATE_TIME.format(timestamp)));
  }

  /**
   * The call throws {@code key-changed} unless the latest record of this record's key has the offset. With -1, the key must have no
   * value. All records of the call must go to one partition, and the topic needs {@code keyIndex}.
   */
  public NewRecord ifKeyAt(long offset) {
    return with("expectedKeyOffset", GSON.toJsonTree(offset));
  }

  NewRecord inTopic(String topic) {
    return with("topic", GSON.toJsonTree(topic));
  }

  boolean isTombstone() {
    return value.isEmpty();
  }

  boolean hasCondition() {
    return head.has("expectedKeyOffset");
  }

  /** Adds the headers of a trace, by the rule with which a record inherits those of its request: its own headers win. */
  NewRecord withTrace(Map<String, String> trace) {
    if (trace.isEmpty() || hasHeader("traceparent")) {
      return this;
    }
    JsonObject headers = head.has("headers") ? head.getAsJsonObject("headers").deepCopy() : new JsonObject();
    trace.keySet().stream().filter(name -> !hasHeader(name)).forEach(name -> headers.addProperty(name, trace.get(name)));
    return with("headers", headers);
  }

  private boolean hasHeader(String name) {
    return Stream.of("headers", "headersBase64")
        .filter(head::has)
        .flatMap(member -> head.getAsJsonObject(member).keySet().stream())
        .anyMatch(name::equalsIgnoreCase);
  }

  /** The body of a request that schedules this record. */
  ByteString scheduled(Timing timing) {
    JsonObject changed = head.deepCopy();
    timing.members.asMap().forEach(changed::add);
    return encoded(new NewRecord(changed, value).written());
  }

  private NewRecord with(String name, JsonElement member) {
    JsonObject changed = head.deepCopy();
    changed.add(name, member);
    return new NewRecord(changed, value);
  }

  static ByteString batchOf(List<NewRecord> records) {
    return batchOfJoined(List.of(joined(records)));
  }

  /** The JSON of the records, without the brackets of their array. */
  static ByteString joined(List<NewRecord> records) {
    return encoded(records.stream().map(NewRecord::written).collect(Collectors.joining(",")));
  }

  static ByteString batchOfJoined(List<ByteString> parts) {
    Buffer body = new Buffer().writeUtf8("{\"records\":[");
    for (int index = 0; index < parts.size(); index++) {
      body.writeUtf8(index == 0 ? "" : ",").write(parts.get(index));
    }
    return body.writeUtf8("]}").readByteString();
  }

  private static ByteString encoded(String json) {
    try {
      // getBytes would replace a lone surrogate with a question mark.
      return ByteString.of(StandardCharsets.UTF_8.newEncoder().encode(CharBuffer.wrap(json)));
    } catch (CharacterCodingException cause) {
      throw new IllegalArgumentException("A lone surrogate is not text: produce it as bytes.", cause);
    }
  }

  /** Null if it has none. */
  byte[] keyBytes() {
    return SynodRecord.keyBytesOf(head);
  }

  /** Null if it names none. */
  Integer partition() {
    return head.has("partition") ? head.get("partition").getAsInt() : null;
  }

  String written() {
    String written = GSON.toJson(head);
    String separator = head.size() == 0 || value.isEmpty() ? "" : ",";
    return written.substring(0, written.length() - 1) + separator + value + "}";
  }
}
