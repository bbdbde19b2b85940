import dev.synod.client.*;
import java.util.List;

public class Subscriber {
  public static void main(String[] args) {
    try (var client = new SynodClient(List.of("http://localhost:8080", "http://localhost:8081"))) {
      try (var records = client.subscribe("purchases")) {
        for (SynodRecord record : records)
          System.out.println(record.key() + " " + record.json().getAsJsonObject().get("amount"));
      }
    }
  }
}
