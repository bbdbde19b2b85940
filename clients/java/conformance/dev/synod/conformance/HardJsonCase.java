package dev.synod.conformance;

import static dev.synod.conformance.Talk.check;
import static dev.synod.conformance.Talk.same;

import dev.synod.client.Receipt;
import dev.synod.client.RecordStream;
import dev.synod.client.Subscription;
import dev.synod.client.SynodClient;
import dev.synod.client.SynodException;
import dev.synod.client.SynodRecord;
import java.nio.charset.StandardCharsets;
import java.util.Iterator;
import java.util.List;
import java.util.Map;

/** Tests JSON that brokers accept but some parsers reject. */
final class HardJsonCase {
  private static final Map<String, String> VALUES =
      Map.of("deep", "[".repeat(32) + "]".repeat(32), "digits", "1".repeat(5_000));

  private HardJsonCase() {}

  static void run(SynodClient client) {
    VALUES.forEach(
        (topic, value) -> {
          client.createTopic(topic, 1);
          client.produceBytes(topic, "{}".getBytes(StandardCharsets.UTF_8), "application/json");
          Receipt receipt = client.produceBytes(topic, value.getBytes(StandardCharsets.UTF_8), "application/json");
          try (Subscription records = client.subscribe(topic)) {
            readBoth(records);
          }
          try (RecordStream records = client.stream(topic, "earliest", List.of(receipt))) {
            readBoth(records);
          }
          try {
            same(client.readPage(topic, null, 10, List.of(receipt)).records().size(), 2);
          } catch (SynodException tooHard) {
            check(tooHard.getMessage().startsWith("Record 1 of partition 0"), tooHard.getMessage());
          }
        });
  }

  private static void readBoth(Iterator<SynodRecord> records) {
    same(records.next().offset(), 0L);
    try {
      same(records.next().offset(), 1L);
    } catch (SynodException tooHard) {
      check(tooHard.getMessage().startsWith("Record 1 of partition 0"), tooHard.getMessage());
    }
  }
}
