package dev.synod.conformance;

import static dev.synod.conformance.Talk.same;

import com.google.gson.JsonParser;
import dev.synod.client.NewRecord;
import dev.synod.client.Subscription;
import dev.synod.client.SynodClient;
import dev.synod.client.SynodRecord;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Keys and headers that are not UTF-8, with each partitioner. */
final class BinaryKeysCase {
  private BinaryKeysCase() {}

  static void run(SynodClient client) {
    Map<String, String> headers = Map.of("__TypeId__", "é");
    NewRecord template = NewRecord.tombstone().withHeaders(headers).withHeaderBytes(Map.of("rawID", new byte[] {-1, 0}));
    for (String partitioner : List.of("crc32", "murmur2")) {
      String topic = "_" + partitioner;
      String spec = "{'partitions':3,'config':{'partitioner':'" + partitioner + "'}}";
      client.createTopic(topic, JsonParser.parseString(spec).getAsJsonObject());
      List<NewRecord> load = new ArrayList<>();
      Map<String, Integer> chosen = new HashMap<>();
      for (int index = 0; index < 12; index++) {
        byte[] key = new byte[index + 1];
        Arrays.fill(key, (byte) (0xff - index));
        load.add(template.withKeyBytes(key));
        chosen.put(Arrays.toString(key), client.produce(topic, List.of(load.get(index))).get(0).partition());
      }
      client.ingest(topic, load, "load");
      try (Subscription records = client.subscribe(topic)) {
        for (int count = 0; count < 2 * load.size(); count++) {
          SynodRecord record = records.next();
          same(record.partition(), chosen.get(Arrays.toString(record.keyBytes())));
          same(record.headers(), headers);
          same(Arrays.toString(record.headerBytes().get("rawID")), "[-1, 0]");
        }
      }
    }
  }
}
