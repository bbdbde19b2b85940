package dev.synod.conformance;

import static dev.synod.conformance.Talk.check;
import static dev.synod.conformance.Talk.same;
import static org.junit.Assert.assertThrows;

import dev.synod.client.Batch;
import dev.synod.client.BatchOptions;
import dev.synod.client.BatchSubscription;
import dev.synod.client.IngestResult;
import dev.synod.client.NewRecord;
import dev.synod.client.ProduceOptions;
import dev.synod.client.Receipt;
import dev.synod.client.SynodClient;
import dev.synod.client.SynodProblem;
import dev.synod.client.SynodRecord;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** Loading data and consuming it in bulk. */
final class PipelineCases {
  private static final int LOAD_COUNT = 30_000;

  private PipelineCases() {}

  static void oddText(SynodClient client) {
    String key = "a+b &c%2B";
    String text = "a\u2028b\u2029c\u0085d\re";
    client.createTopic("odd", 1);
    Receipt receipt =
        client.produceBytes("odd", text.getBytes(StandardCharsets.UTF_8), "text/plain", key, Map.of(), ProduceOptions.DEFAULT);
    List<String> seen = new ArrayList<>();
    for (SynodRecord record : client.stream("odd", "2001-01-01T00:00:00+02:00", List.of(receipt))) {
      seen.addAll(List.of(record.key(), record.text()));
    }
    same(seen, List.of(key, text));
  }

  static void pageWait(SynodClient client) {
    client.createTopic("waited", 1);
    var waiting = CompletableFuture.supplyAsync(() -> client.readPage("waited", null, 10, List.of(), Duration.ofMinutes(1)));
    same(client.readPage("waited", null, 10, List.of(), Duration.ofMillis(300)).records(), List.of());
    client.produce("waited", List.of(NewRecord.text("late")));
    same(waiting.join().records().get(0).text(), "late");
  }

  static void batches(SynodClient client) {
    client.createTopic("batched", 3);
    client.produce("batched", IntStream.range(0, 100).mapToObj(value -> numbered(value).onPartition(value % 3)).toList());
    List<SynodRecord> seen = new ArrayList<>();
    String cursor = null;
    try (BatchSubscription full =
        client.subscribeBatches("batched", BatchOptions.DEFAULT.withLimit(30).withWait(Duration.ofHours(1)))) {
      while (seen.size() < 60) {
        Batch batch = full.next();
        same(batch.records().size(), 30);
        seen.addAll(batch.records());
        cursor = batch.cursor();
      }
    }
    try (BatchSubscription rest = client.subscribeBatches("batched", BatchOptions.DEFAULT.withCursor(cursor))) {
      while (seen.size() <= 100) {
        seen.addAll(rest.next().records());
        if (seen.size() == 100) {
          Talk.ask("kill-first");
          client.produce("batched", List.of(numbered(100)));
        }
      }
    }
    Talk.ask("start-all");
    same(seen.stream().map(record -> Integer.valueOf(record.text())).sorted().toList(), IntStream.range(0, 101).boxed().toList());
  }

  static void ingest(SynodClient client) {
    client.createTopic("loaded", 3);
    assertThrows(NumberFormatException.class, () -> client.ingest("loaded", load(0, () -> Integer.parseInt("crash")), "load"));
    IngestResult result = client.ingest("loaded", load(0, () -> Talk.ask("kill-first")), "load");
    check(result.stored() > 0 && result.duplicates() > 0 && result.stored() + result.duplicates() == LOAD_COUNT, "" + result);
    same(client.ingest("loaded", load(0, () -> {}), "load"), new IngestResult(0, LOAD_COUNT));
    same(assertThrows(SynodProblem.class, () -> client.ingest("loaded", load(1, () -> {}), "load")).code(), "idempotency-key-reused");
    List<Receipt> receipts =
        client.produce("loaded", IntStream.range(LOAD_COUNT, LOAD_COUNT + 10).mapToObj(PipelineCases::numbered).toList());
    int[] counts = new int[10];
    for (SynodRecord record : client.stream("loaded", "earliest", receipts)) {
      int value = Integer.parseInt(record.text());
      int index = value % 10;
      same(List.of(value, record.partition()), List.of(counts[index]++ * 10 + index, receipts.get(index).partition()));
    }
    same(IntStream.of(counts).sum(), LOAD_COUNT + 10);
    Talk.ask("start-all");
  }

  private static NewRecord numbered(int value) {
    return NewRecord.json(Integer.toString(value)).withKey("é" + value % 10);
  }

  private static Iterable<NewRecord> load(int first, Runnable halfWay) {
    return IntStream.range(first, LOAD_COUNT)
            .mapToObj(
                value -> {
                  if (value == LOAD_COUNT / 2) {
                    halfWay.run();
                  }
                  return numbered(value);
                })
        ::iterator;
  }
}
