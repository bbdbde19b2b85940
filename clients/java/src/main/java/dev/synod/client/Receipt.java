package dev.synod.client;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Identifies a stored record, which is durable on a majority.
 * @param offset null for a duplicate whose offset the broker no longer knows or does not report
 * @param duplicate whether an earlier attempt already stored it
 */
public record Receipt(String topic, int partition, Long offset, OffsetDateTime timestamp, boolean duplicate) {
  static Receipt of(JsonObject said) {
    return new Receipt(
        said.get("topic").getAsString(),
        said.get("partition").getAsInt(),
        said.has("offset") ? said.get("offset").getAsLong() : null,
        OffsetDateTime.parse(said.get("timestamp").getAsString()),
        said.get("duplicate").getAsBoolean());
  }

  static List<Receipt> allOf(List<JsonElement> results) {
    return results.stream().map(result -> of(result.getAsJsonObject())).toList();
  }

  /** Builds the Read-After header, which makes a read at any broker see these writes. Null without receipts. */
  static String placesOf(List<Receipt> receipts) {
    Map<Integer, Long> last = new TreeMap<>();
    for (Receipt receipt : receipts) {
      if (receipt.offset != null) {
        last.merge(receipt.partition, receipt.offset, Math::max);
      }
    }
    return last.isEmpty() ? null : places(last);
  }

  static String places(Map<Integer, Long> offsets) {
    return offsets.entrySet().stream().map(each -> each.getKey() + "@" + each.getValue()).collect(Collectors.joining(","));
  }
}
