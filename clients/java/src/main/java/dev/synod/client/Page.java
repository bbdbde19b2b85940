package dev.synod.client;

import com.google.gson.JsonObject;
import java.util.List;
import java.util.stream.StreamSupport;

/**
 * Some records of all partitions.
 *
 * @param cursor where the next page begins
 * @param upToDate there was nothing more to read. Otherwise continue at the cursor, even if this page is empty
 * @param end "until" or "closed" if no later page has a record, and otherwise null
 * @param until that of the client as a fixed position, for the next page; or null
 */
public record Page(List<SynodRecord> records, String cursor, boolean upToDate, String end, String until) {
  static Page of(JsonObject said) {
    List<SynodRecord> records =
        StreamSupport.stream(said.getAsJsonArray("records").spliterator(), false)
            .map(each -> SynodRecord.of(each.getAsJsonObject()))
            .toList();
    return new Page(records, said.get("cursor").getAsString(), said.get("upToDate").getAsBoolean(), text(said, "end"), text(said, "until"));
  }

  private static String text(JsonObject said, String name) {
    return said.has(name) ? said.get(name).getAsString() : null;
  }
}
