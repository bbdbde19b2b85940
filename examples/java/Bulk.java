import dev.synod.client.*;
import java.util.List;
import java.util.stream.IntStream;

public class Bulk {
  public static void main(String[] args) {
    try (var client = new SynodClient(List.of("http://localhost:8080", "http://localhost:8081"))) {
      client.createTopic("integers", 1);
      var records = IntStream.rangeClosed(1, 10_000).mapToObj(n -> NewRecord.json(Integer.toString(n)));
      client.ingest("integers", records::iterator, "first-10000");

      long sum = 0;
      // By default a batch has up to 500 records (withLimit), or what arrived in 200 ms (withWait).
      try (var batches = client.subscribeBatches("integers", BatchOptions.DEFAULT)) {
        for (Batch batch : batches) {
          for (SynodRecord record : batch.records()) sum += Long.parseLong(record.text());
          System.out.println("sum " + sum); // resume here with withCursor(batch.cursor())
        }
      }
    }
  }
}
