package dev.synod.conformance;

import static dev.synod.conformance.Talk.check;
import static dev.synod.conformance.Talk.same;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import dev.synod.client.Batch;
import dev.synod.client.BatchOptions;
import dev.synod.client.Group;
import dev.synod.client.NewRecord;
import dev.synod.client.Page;
import dev.synod.client.PatternSubscription;
import dev.synod.client.Selection;
import dev.synod.client.SynodClient;
import dev.synod.client.SynodProblem;
import dev.synod.client.SynodRecord;
import dev.synod.client.Table;
import dev.synod.client.Values;
import dev.synod.client.WriteOptions;
import dev.synod.client.generated.api.TopicsApi;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;

/** Selections, latest values, tables and patterns. */
final class KeyCases {
  private static final byte[] BINARY = {-1, '/'};

  private KeyCases() {}

  static void keys(SynodClient client) throws InterruptedException {
    create(client, "kept", "{'cleanup':'compact','compactWithinMs':1000}");
    Values values = client.values("kept");
    values.put(BINARY, new byte[] {0}, "application/octet-stream", WriteOptions.DEFAULT);
    WriteOptions unchanged = WriteOptions.ifMatch(values.put("ada", n(1), WriteOptions.IF_ABSENT).etag());
    loses(() -> values.put("ada", n(9), WriteOptions.IF_ABSENT));
    String second = values.put("ada", n(2), unchanged).etag();
    loses(() -> values.put("ada", n(9), unchanged));
    loses(() -> values.delete("ada", unchanged));
    Values.Latest latest = values.linearizable().get("ada").orElseThrow();
    same(List.of(latest.json(), latest.offset(), latest.etag()), List.of(n(2), 2L, second));
    check(values.get("..").isEmpty(), "A key that was never written has a value.");
    List<NewRecord> batch = List.of(NewRecord.json(n(3)).withKey("b +").ifKeyAt(-1), NewRecord.json(n(4)).withKey("bob"));
    client.produce("kept", batch);
    loses(() -> client.produce("kept", batch));

    until(() -> offsets(client.readPage("kept", null, 100, List.of()).records()).equals(List.of(0L, 2L, 3L, 4L)));
    SynodClient some = client.with(Selection.ALL.withKeys("ada", "bob").withKeyBytes(BINARY));
    Page page = some.readNewest("kept", null, 2, List.of());
    same(offsets(page.records()), List.of(4L, 2L));
    same(offsets(some.readNewest("kept", page.cursor(), 2, List.of()).records()), List.of(0L));
    same(offsets(some.readPage("kept", null, 100, List.of()).records()), List.of(0L, 2L, 4L));
    try (var stream = client.with(Selection.ALL.withKeyPrefixes("b +")).stream("kept", "earliest", List.of());
        var records = client.with(Selection.ALL.withKeyPrefixes("b").withFilter("n>3")).subscribe("kept");
        var batches = some.subscribeBatches("kept", BatchOptions.DEFAULT.withLimit(3).withWait(Duration.ofMinutes(1)));
        var member = client.with(Selection.ALL.withKeys("bob")).consume("kept", Group.of("g"))) {
      same(offsets(stream), List.of(3L));
      same(records.next().offset(), 4L);
      same(offsets(batches.next().records()), List.of(0L, 2L, 4L));
      same(member.iterator().next().offset(), 4L);
    }
  }

  static void table(SynodClient client) throws Exception {
    List<String> changes = new CopyOnWriteArrayList<>();
    BatchOptions atOnce = BatchOptions.DEFAULT.withWait(Duration.ZERO);
    fill(client, "live-a", "k1", "k2", "k3", "other");
    String cursor;
    try (Table live = client.table("live-a", "k", (old, now) -> changes.add(now == null ? "-" + old.key() : "+" + now.key()))) {
      same(keysOf(live), List.of("k1", "k2", "k3"));
      try (PatternSubscription batches = client.subscribePattern("live-*", atOnce.withFrom("-1"))) {
        read(batches, "live-a@3");
        client.values("live-a").delete("k1", WriteOptions.DEFAULT);
        until(() -> changes.equals(List.of("-k1")));
        client.erase("live-a", "k2");
        Talk.ask("kill-first");
        client.values("live-a").put("k4", "new", WriteOptions.DEFAULT);
        until(() -> changes.equals(List.of("-k1", "-k2", "+k4")));
        same(keysOf(live), List.of("k3", "k4"));
        same(live.get("k4").orElseThrow().text(), "new");
        Talk.ask("start-all");
        fill(client, "live-b", "x", "y");
        cursor = read(batches, "live-a@4", "live-a@5", "live-b@0", "live-b@1");
      }
      new TopicsApi(client.api()).deleteTopic("live-a", null);
      until(() -> codeOf(live::records).equals("topic-deleted"));
    }
    fill(client, "live-a", "again");
    fill(client, "live-b", "z");
    try (PatternSubscription batches = client.subscribePattern("live-*", atOnce.withCursor(cursor))) {
      read(batches, "live-a@0", "live-b@2");
    }
  }

  /** Expects these records in any order, and returns the cursor after them. */
  private static String read(PatternSubscription batches, String... places) {
    List<String> seen = new ArrayList<>();
    Batch batch;
    do {
      batch = batches.next();
      batch.records().forEach(record -> seen.add(record.topic() + "@" + record.offset()));
    } while (seen.size() < places.length);
    same(seen.stream().sorted().toList(), List.of(places));
    return batch.cursor();
  }

  private static void create(SynodClient client, String topic, String config) {
    client.createTopic(topic, JsonParser.parseString("{'partitions':1,'config':" + config + "}").getAsJsonObject());
  }

  private static void fill(SynodClient client, String topic, String... keys) {
    create(client, topic, "{'keyIndex':true}");
    client.produce(topic, List.of(keys).stream().map(NewRecord.text("old")::withKey).toList());
  }

  private static JsonElement n(int n) {
    return JsonParser.parseString("{'n':" + n + "}");
  }

  private static List<String> keysOf(Table table) {
    return table.records().stream().map(SynodRecord::key).sorted().toList();
  }

  private static List<Long> offsets(Iterable<SynodRecord> records) {
    List<Long> offsets = new ArrayList<>();
    records.forEach(record -> offsets.add(record.offset()));
    return offsets;
  }

  private static void loses(Runnable write) {
    same(codeOf(write), "key-changed");
  }

  private static String codeOf(Runnable call) {
    try {
      call.run();
      return "no problem";
    } catch (SynodProblem problem) {
      return problem.code();
    }
  }

  private static void until(BooleanSupplier holds) throws InterruptedException {
    for (long start = System.nanoTime(); !holds.getAsBoolean(); Thread.sleep(50)) {
      check(System.nanoTime() - start < Duration.ofMinutes(1).toNanos(), "The condition does not hold after a minute.");
    }
  }
}
