import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** A producer and a consumer for any release of the Java client. ../clients.ts describes the arguments, the input and the output. */
public class Client {
  public static void main(String[] args) {
    var settings = new Properties();
    settings.put("bootstrap.servers", args[1]);
    if (args[0].equals("produce")) produce(settings, args[2]);
    else consume(settings, args[2]);
  }

  private static void produce(Properties settings, String topic) {
    settings.put("enable.idempotence", "true");
    try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      new BufferedReader(new InputStreamReader(System.in)).lines().map(line -> line.split("\t")).forEach(fields ->
          producer.send(new ProducerRecord<>(topic, fields[0], fields[1]), (receipt, error) -> {
            if (error == null) return;
            error.printStackTrace();
            Runtime.getRuntime().halt(1);
          }));
    }
  }

  private static void consume(Properties settings, String topic) {
    settings.put("group.id", topic);
    settings.put("auto.offset.reset", "earliest");
    var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(topic));
    while (true)
      for (var record : consumer.poll(Duration.ofSeconds(1))) System.out.println(record.key() + "\t" + record.value());
  }
}
