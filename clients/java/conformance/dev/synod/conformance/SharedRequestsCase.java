package dev.synod.conformance;

import static dev.synod.conformance.Talk.check;
import static dev.synod.conformance.Talk.same;

import dev.synod.client.NewRecord;
import dev.synod.client.Page;
import dev.synod.client.Receipt;
import dev.synod.client.SynodClient;
import dev.synod.client.SynodProblem;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Phaser;

/** Concurrent calls get their own receipts and errors, whichever of them share a request. */
final class SharedRequestsCase {
  private static final String TOPIC = "shared-requests";
  private static final int PARTITIONS = 3;
  private static final int CALLS = 64;
  private static final int INVALID_CALL = CALLS + 40;

  private SharedRequestsCase() {}

  static void run(SynodClient client) {
    client.createTopic(TOPIC, PARTITIONS);
    List<Receipt> receipts = new ArrayList<>();
    Map<String, String> expected = new HashMap<>();
    for (int first : List.of(0, CALLS)) {
      List<CompletableFuture<List<Receipt>>> outcomes = produceAtOnce(client, first);
      for (int call = first; call < first + CALLS; call++) {
        CompletableFuture<List<Receipt>> outcome = outcomes.get(call - first);
        if (call == INVALID_CALL) {
          Throwable failure = outcome.handle((own, thrown) -> thrown == null ? null : thrown.getCause()).join();
          check(failure instanceof SynodProblem, "The call with the invalid record ended with " + failure + ".");
          continue;
        }
        List<Receipt> own = outcome.join();
        same(own.size(), 2);
        for (int index = 0; index < 2; index++) {
          same(expected.put(own.get(index).partition() + "@" + own.get(index).offset(), call + "." + index), null);
        }
        receipts.addAll(own);
      }
    }
    Map<String, String> stored = new HashMap<>();
    Page page = null;
    do {
      page = client.readPage(TOPIC, page == null ? null : page.cursor(), 1_000, receipts);
      page.records().forEach(record -> stored.put(record.partition() + "@" + record.offset(), record.text()));
    } while (!page.upToDate());
    same(stored, expected);
  }

  private static List<CompletableFuture<List<Receipt>>> produceAtOnce(SynodClient client, int first) {
    Phaser start = new Phaser(CALLS);
    List<CompletableFuture<List<Receipt>>> outcomes = new ArrayList<>();
    for (int call = first; call < first + CALLS; call++) {
      List<NewRecord> records =
          List.of(
              NewRecord.text(call + ".0").withKey("key-" + call),
              NewRecord.text(call + ".1").onPartition(call == INVALID_CALL ? PARTITIONS : call % PARTITIONS));
      outcomes.add(
          CompletableFuture.supplyAsync(
              () -> {
                start.arriveAndAwaitAdvance();
                return client.produce(TOPIC, records);
              },
              task -> new Thread(task).start()));
    }
    return outcomes;
  }
}
