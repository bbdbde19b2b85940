import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** A producer and a consumer with Kafka's Java client. clients.ts describes the arguments and the output. */
public class Ticks {
  public static void main(String[] args) {
    Properties settings = new Properties();
    settings.put("bootstrap.servers", args[0]);
    settings.put("group.id", args[1]);
    for (String setting : List.of(args).subList(2, args.length)) {
      settings.put(setting.split("=")[0], setting.split("=")[1]);
    }
    var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    Runnable send =
        () -> producer.send(new ProducerRecord<>("out", "x"), (receipt, error) -> System.out.println(error == null ? "stored" : error));
    Executors.newSingleThreadScheduledExecutor().scheduleWithFixedDelay(send, 0, 500, TimeUnit.MILLISECONDS);
    var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of("in"));
    while (true) {
      consumer.poll(Duration.ofSeconds(1)).forEach(record -> System.out.println("record " + record.offset()));
    }
  }
}
