package dev.synod.conformance;

import dev.synod.client.Access;
import dev.synod.client.AccessToken;
import dev.synod.client.CallOptions;
import dev.synod.client.Group;
import dev.synod.client.NewRecord;
import dev.synod.client.Selection;
import dev.synod.client.SynodClient;
import dev.synod.client.SynodProblem;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.stream.Stream;

/** The caller that the runner controls in the access cases. See "The caller" in clients/CONFORMANCE-ACCESS.md. */
final class Caller {
  private static final Scanner LINES = new Scanner(System.in);

  private Caller() {}

  /** Arguments: {@code caller URLS TOPIC ACTION}. */
  static void run(String[] arguments) {
    try (SynodClient client = new SynodClient(List.of(arguments[1].split(",")), access(System.getenv()))) {
      System.err.println(client + " " + access(System.getenv()));
      call(client, arguments[2], arguments[3]);
      System.out.println("end");
    } catch (RuntimeException | InterruptedException failure) {
      failure.printStackTrace();
      System.out.println("end " + (failure instanceof SynodProblem problem ? problem.code() : "error"));
    }
  }

  private static Access access(Map<String, String> variables) {
    Access access = variables.containsKey("TOKENS") ? Access.token(Caller::token) : Access.apiKey(variables.get("KEY"));
    access = access.withCaFile(pathOf(variables.get("CA_FILE")));
    Path certFile = pathOf(variables.get("CERT_FILE"));
    return certFile == null ? access : access.withCertificate(certFile, pathOf(variables.get("KEY_FILE")));
  }

  private static Path pathOf(String name) {
    return name == null ? null : Path.of(name);
  }

  private static String token() {
    System.out.println("token");
    String line = LINES.nextLine();
    if (line.equals("throw")) {
      throw new IllegalStateException("boom");
    }
    return line;
  }

  private static void follow(SynodClient client, String feed) {
    String[] parts = feed.split("/");
    try (var records = client.with(Selection.ALL.withKeys(parts[1])).subscribe(parts[0])) {
      records.forEach(record -> System.out.println("record " + record.offset()));
    } catch (SynodProblem problem) {
      System.out.println("failed " + parts[1] + " " + problem.code());
    }
  }

  private static void call(SynodClient client, String topic, String action) throws InterruptedException {
    String key = System.getenv("RECORD_KEY");
    if (action.equals("work")) {
      try (var worker = client.work(topic, Group.of("g"), record -> System.out.println("record " + record.offset()))) {
        worker.join();
      }
    } else if (action.equals("subscribe")) {
      try (var records = client.with(key == null ? Selection.ALL : Selection.ALL.withKeys(key)).subscribe(topic)) {
        records.forEach(record -> System.out.println("record " + record.offset()));
      }
    } else if (action.equals("follow")) {
      List<Thread> readers = Stream.of(System.getenv("FEEDS").split(",")).map(feed -> new Thread(() -> follow(client, feed))).toList();
      readers.forEach(Thread::start);
      for (Thread reader : readers) {
        reader.join();
      }
    } else if (action.equals("feed")) {
      while (LINES.hasNextLine()) {
        System.out.println("record " + client.produce(topic, List.of(NewRecord.text(LINES.nextLine()))).get(0).offset());
      }
    } else if (action.equals("token")) {
      AccessToken created = client.createToken(List.of("read:" + topic), "ada", Duration.ofMinutes(10));
      System.err.println(created);
      System.out.println("created " + created.token() + " " + created.expiresAt().toInstant());
    } else {
      SynodClient impatient = client.with(new CallOptions(Duration.ofSeconds(30), 3));
      for (int left = Integer.parseInt(System.getenv().getOrDefault("COUNT", "1")); left > 0; left--) {
        impatient.produce(topic, List.of(key == null ? NewRecord.text("a") : NewRecord.text("a").withKey(key)));
      }
    }
  }
}
