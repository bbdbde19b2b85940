package dev.synod.client;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.synod.client.Frames.Frame;
import dev.synod.client.Frames.Sized;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/** A record of a group that has arrived. The fence is null in queue mode. */
record Received(SynodRecord record, int sizeBytes, int attempt, String source, Long fence) {
  static List<Received> allOf(Frame frame) {
    JsonObject header = frame.header();
    String source = header.get("source").getAsString();
    Long fence = header.has("fence") ? header.get("fence").getAsLong() : null;
    Iterator<JsonElement> heads = header.getAsJsonArray("records").iterator();
    List<Received> all = new ArrayList<>();
    for (Sized each : frame.records()) {
      int attempt = heads.next().getAsJsonObject().get("attempt").getAsInt();
      all.add(new Received(each.record(), each.size(), attempt, source, fence));
    }
    return all;
  }

  /** Such as {@code 0@17}. */
  String id() {
    return record.partition() + "@" + record.offset();
  }
}
