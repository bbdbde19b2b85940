import java.util.List;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;

/** Counts the words of the topic 'lines', and writes every new count to 'counts'. Arguments: brokers, state folder. */
public class WordCount {
  public static void main(String[] args) {
    var settings = new Properties();
    settings.put("bootstrap.servers", args[0]);
    settings.put("state.dir", args[1]);
    settings.put("application.id", "word-count");
    settings.put("processing.guarantee", "exactly_once_v2");
    settings.put("default.key.serde", Serdes.StringSerde.class);
    settings.put("default.value.serde", Serdes.StringSerde.class);
    // Without the cache, no count is skipped, so a lost or repeated word shows.
    settings.put("statestore.cache.max.bytes", 0);
    // After a kill, the next process takes this one's place at once.
    settings.put("group.instance.id", "counter");

    var builder = new StreamsBuilder();
    builder.<String, String>stream("lines")
        .flatMapValues(line -> List.of(line.split(" ")))
        .groupBy((key, word) -> word)
        .count()
        .toStream()
        .mapValues((word, count) -> word + "\t" + count)
        .to("counts");
    new KafkaStreams(builder.build(), settings).start();
  }
}
