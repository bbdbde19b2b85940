package dev.synod.conformance;

import static dev.synod.conformance.Talk.same;

import com.google.gson.JsonParser;
import dev.synod.client.BatchOptions;
import dev.synod.client.NewRecord;
import dev.synod.client.Page;
import dev.synod.client.SynodClient;
import java.util.List;
import java.util.stream.StreamSupport;

/** Reads that end: at {@code until}, and at a closed topic. */
final class EndsCase {
  private EndsCase() {}

  static void run(SynodClient client) {
    List<NewRecord> two = List.of(NewRecord.tombstone().withKey("a"), NewRecord.tombstone().withKey("b"));
    client.createTopic("ends", JsonParser.parseString("{'partitions':1}").getAsJsonObject());
    client.produce("ends", two);
    Page first = client.until("latest").readPage("ends", null, 1, List.of());
    client.produce("ends", two);
    SynodClient bounded = client.until(first.until());
    Page page = bounded.readPage("ends", first.cursor(), 100, List.of());
    same(List.of(page.records().size(), page.end()), List.of(1, "until"));
    same(countOf(bounded.stream("ends", "earliest", List.of())), 2L);
    same(countOf(bounded.subscribe("ends")), 2L);
    same(countOf(bounded.subscribeBatches("ends", BatchOptions.DEFAULT)), 1L);
    client.createTopic("ended", JsonParser.parseString("{'partitions':2,'config':{'closed':true}}").getAsJsonObject());
    same(client.readPage("ended", null, 100, List.of()).end(), "closed");
    same(countOf(client.subscribe("ended")), 0L);
    same(countOf(client.subscribeBatches("ended", BatchOptions.DEFAULT)), 0L);
  }

  private static long countOf(Iterable<?> items) {
    return StreamSupport.stream(items.spliterator(), false).count();
  }
}
