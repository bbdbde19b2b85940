import com.google.gson.Gson;
import dev.synod.client.*;
import java.nio.file.*;
import java.time.Duration;
import java.util.*;

public class Projection {
  static class State { Map<String, Part> parts = new HashMap<>(); }
  static class Part { long offset = -1; String source; Map<String, Long> totals = new HashMap<>(); }

  public static void main(String[] args) throws Exception {
    var gson = new Gson();
    var file = Path.of("java-totals.json");
    var state = Files.exists(file) ? gson.fromJson(Files.readString(file), State.class) : new State();
    var group = Group.of("totals").withMember("main").withStopTimeout(Duration.ofSeconds(25));

    try (var client = new SynodClient(List.of("http://localhost:8080", "http://localhost:8081"));
        var records = client.consume("purchases", group)) {
      Runtime.getRuntime().addShutdownHook(new Thread(records::close));
      for (GroupRecord record : records) {
        var part = state.parts.computeIfAbsent(record.topicId() + "/" + record.partition(), name -> new Part());
        if (record.offset() <= part.offset) {
          if (record.source().equals(part.source)) continue; // saved before a crash, but not acknowledged
          if (record.offset() > 0)
            throw new IllegalStateException(record + " is repeated by a seek. Keep " + file
                + ", and seek forward to " + record.partition() + "@" + (part.offset + 1) + ".");
          part.totals.clear(); // a seek to the beginning: count again
        }
        part.totals.merge(record.key(), record.json().getAsJsonObject().get("amount").getAsLong(), Long::sum);
        part.offset = record.offset();
        part.source = record.source();
        var saved = Files.writeString(Path.of("totals.tmp"), gson.toJson(state));
        Files.move(saved, file, StandardCopyOption.ATOMIC_MOVE); // to survive a power cut too, use a database transaction
        long total = state.parts.values().stream().mapToLong(each -> each.totals.getOrDefault(record.key(), 0L)).sum();
        System.out.println(record.key() + " " + total);
      }
    }
  }
}
