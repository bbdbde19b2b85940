package dev.synod.conformance;

import dev.synod.client.Group;
import dev.synod.client.GroupRecord;
import dev.synod.client.NewRecord;
import dev.synod.client.ProduceOptions;
import dev.synod.client.SynodClient;
import dev.synod.client.SynodProblem;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Scanner;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;

/** The worker that the runner controls in the group cases. See "The worker" in clients/CONFORMANCE.md. */
final class GroupWorker {
  private final SynodClient client;
  private final String topic;
  private final Map<String, BlockingQueue<String>> commands = new ConcurrentHashMap<>();

  private GroupWorker(SynodClient client, String topic) {
    this.client = client;
    this.topic = topic;
  }

  /** Arguments: {@code worker URLS TOPIC MODE STYLE [MEMBER]}. The JVM must exit by itself afterwards. */
  static void run(String[] arguments) {
    Group.Mode mode = Group.Mode.valueOf(arguments[3].toUpperCase(Locale.ROOT));
    Group group = Group.of("g").withMode(mode).withMember(arguments.length > 5 ? arguments[5] : null);
    try (SynodClient client = new SynodClient(List.of(arguments[1].split(",")))) {
      GroupWorker worker = new GroupWorker(client, arguments[2]);
      switch (arguments[4]) {
        case "work" -> worker.work(group.withConcurrency(4));
        case "loop" -> worker.loop(group, worker::handle);
        default -> worker.loop(group.withManualAcks(), record -> inBackground(() -> worker.handle(record)));
      }
      System.out.println("end");
    } catch (RuntimeException | InterruptedException failure) {
      System.err.println(failure);
      System.out.println("end " + (failure instanceof SynodProblem problem ? problem.code() : "error"));
    }
  }

  private void work(Group group) throws InterruptedException {
    try (var worker = client.work(topic, group, this::handle)) {
      inBackground(() -> readCommands(worker::stop));
      worker.join();
    }
  }

  private void loop(Group group, Consumer<GroupRecord> body) {
    try (var records = client.consume(topic, group)) {
      inBackground(() -> readCommands(records::stop));
      records.forEach(body);
    }
  }

  private void readCommands(Runnable stop) {
    for (Scanner words = new Scanner(System.in); words.hasNext(); ) {
      String command = words.next();
      if (command.equals("stop")) {
        stop.run();
      } else {
        commands.get(words.next()).add(command);
      }
    }
  }

  private void handle(GroupRecord record) {
    String id = record.partition() + "@" + record.offset();
    BlockingQueue<String> inbox = new LinkedBlockingQueue<>();
    commands.put(id, inbox);
    record.whenLost().thenRun(() -> System.out.println("lost " + id));
    System.out.println("start " + id + " " + record.attempt());
    String command;
    while ((command = take(inbox)).equals("produce")) {
      System.out.println("output " + id + " " + produce(record, id));
    }
    switch (command) {
      case "throw" -> throw new IllegalStateException("boom");
      case "done" -> record.done();
      case "fail" -> record.fail("boom", Duration.ZERO);
      case "release" -> record.release();
      default -> Talk.same(command, "return");
    }
  }

  private String produce(GroupRecord input, String key) {
    List<NewRecord> output = List.of(NewRecord.text(UUID.randomUUID().toString()).withKey(key));
    try {
      return client.produce(topic + "-out", output, ProduceOptions.from(input)).get(0).duplicate() ? "duplicate" : "stored";
    } catch (RuntimeException refusal) {
      System.err.println(refusal);
      return "refused";
    }
  }

  private static String take(BlockingQueue<String> inbox) {
    try {
      return inbox.take();
    } catch (InterruptedException leaseLost) {
      // The cases need a handler that continues without its lease.
      return take(inbox);
    }
  }

  private static void inBackground(Runnable task) {
    Thread thread = new Thread(task);
    thread.setDaemon(true);
    thread.start();
  }
}
