import dev.synod.client.*;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;

public class Later {
  public static void main(String[] args) throws InterruptedException {
    try (var client = new SynodClient(List.of("http://localhost:8080", "http://localhost:8081"))) {
      client.createTopic("reminders", 1);

      var stored = client.produceLater("reminders", NewRecord.text("your tea is ready"), Timing.after(Duration.ofSeconds(2)));
      System.out.println("due at " + stored.at()); // the cluster keeps the record until then, even if this program ends

      var reminded = new CountDownLatch(1);
      try (var worker = client.work("reminders", Group.of("mailer"), reminder -> {
        System.out.println(reminder.text());
        reminded.countDown();
      })) {
        reminded.await();
      }
    }
  }
}
