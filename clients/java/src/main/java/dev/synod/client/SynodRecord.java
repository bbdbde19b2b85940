package dev.synod.client;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import java.nio.charset.StandardCharsets;
import java.time.OffsetDateTime;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * A stored record.
 * @param offset grows within the partition; compaction and erasure leave gaps
 * @param key null if there is none, or if it is not UTF-8
 * @param keyBytes null if there is no key
 * @param headers the headers whose values are UTF-8, or null, which only a Kafka producer can store
 * @param headerBytes all headers
 * @param contentType null if none was given
 * @param value the produced bytes: JSON, UTF-8 text or binary data, depending on the form; a tombstone has none. JSON
 * from a page or a stream is reformatted.
 */
public record SynodRecord(
    String topic,
    int partition,
    long offset,
    OffsetDateTime timestamp,
    String key,
    byte[] keyBytes,
    String contentType,
    Map<String, String> headers,
    Map<String, byte[]> headerBytes,
    Form form,
    byte[] value) {

  /** The value of a JSON or text record, as a string. */
  public String text() {
    return new String(value, StandardCharsets.UTF_8);
  }

  /** The value of a record that is JSON. */
  public JsonElement json() {
    if (form != Form.JSON) {
      throw new IllegalStateException("Record " + offset + " of partition " + partition + " is " + form + ".");
    }
    return JsonParser.parseString(text());
  }

  public boolean isTombstone() {
    return form == Form.TOMBSTONE;
  }

  /** Decodes the HTTP form of a record. */
  static SynodRecord of(JsonObject said) {
    if (said.has("value")) {
      return of(said, Form.JSON, jsonOf(said).getBytes(StandardCharsets.UTF_8));
    }
    if (said.has("text")) {
      return of(said, Form.TEXT, said.get("text").getAsString().getBytes(StandardCharsets.UTF_8));
    }
    if (said.has("base64")) {
      return of(said, Form.BYTES, Base64.getDecoder().decode(said.get("base64").getAsString()));
    }
    return of(said, Form.TOMBSTONE, new byte[0]);
  }

  private static String jsonOf(JsonObject said) {
    try {
      return said.get("value").toString();
    } catch (StackOverflowError tooDeep) {
      String place = "Record " + said.get("offset") + " of partition " + said.get("partition");
      throw new SynodException(place + " is JSON that is nested too deeply; readBytes and subscriptions give it.", tooDeep);
    }
  }

  /** Combines a value with the record's other fields. */
  static SynodRecord of(JsonObject head, Form form, byte[] value) {
    Map<String, String> headers = new LinkedHashMap<>();
    if (head.has("headers")) {
      head.getAsJsonObject("headers").asMap().forEach((name, text) -> headers.put(name, text.isJsonNull() ? null : text.getAsString()));
    }
    Map<String, byte[]> headerBytes = new LinkedHashMap<>();
    headers.forEach((name, text) -> headerBytes.put(name, text == null ? null : text.getBytes(StandardCharsets.UTF_8)));
    if (head.get("headersBase64") instanceof JsonObject binary) {
      binary.keySet().forEach(name -> headerBytes.put(name, Base64.getDecoder().decode(binary.get(name).getAsString())));
    }
    return new SynodRecord(
        head.get("topic").getAsString(),
        head.get("partition").getAsInt(),
        head.get("offset").getAsLong(),
        OffsetDateTime.parse(head.get("timestamp").getAsString()),
        textOrNull(head, "key"),
        keyBytesOf(head),
        textOrNull(head, "contentType"),
        headers,
        headerBytes,
        form,
        value);
  }

  static byte[] keyBytesOf(JsonObject head) {
    if (head.get("keyBase64") instanceof JsonPrimitive encoded) {
      return Base64.getDecoder().decode(encoded.getAsString());
    }
    return head.get("key") instanceof JsonPrimitive key ? key.getAsString().getBytes(StandardCharsets.UTF_8) : null;
  }

  private static String textOrNull(JsonObject head, String name) {
    return head.has(name) ? head.get(name).getAsString() : null;
  }
}
