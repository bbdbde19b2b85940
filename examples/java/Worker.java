import dev.synod.client.*;
import java.time.Duration;
import java.util.List;

public class Worker {
  public static void main(String[] args) throws InterruptedException {
    try (var client = new SynodClient(List.of("http://localhost:8080", "http://localhost:8081"))) {
      client.createTopic("invoices", 1);

      var group = Group.of("billing").withMode(Group.Mode.QUEUE).withConcurrency(8).withStopTimeout(Duration.ofSeconds(25));
      var worker = client.work("purchases", group, record -> {
        var invoice = record.key() + " owes " + record.json().getAsJsonObject().get("amount");
        // Stored once, even if the record comes twice.
        client.produce("invoices", List.of(NewRecord.text(invoice)), ProduceOptions.from(record));
        System.out.println(invoice);
      });
      Runtime.getRuntime().addShutdownHook(new Thread(worker::close)); // SIGINT and SIGTERM finish the records in progress
      worker.join();
    }
  }
}
