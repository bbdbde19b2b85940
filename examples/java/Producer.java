import dev.synod.client.*;
import java.util.List;

public class Producer {
  public static void main(String[] args) {
    try (var client = new SynodClient(List.of("http://localhost:8080", "http://localhost:8081"))) {
      client.createTopic("purchases", 3);
      var records = List.of(
          NewRecord.json("{\"amount\":12}").withKey("ada"),
          NewRecord.json("{\"amount\":30}").withKey("ada"));
      for (Receipt receipt : client.produce("purchases", records))
        System.out.println("stored at " + receipt.partition() + "@" + receipt.offset());
    }
  }
}
