package dev.synod.conformance;

import dev.synod.client.Group;
import dev.synod.client.GroupRecord;
import dev.synod.client.GroupSubscription;
import dev.synod.client.NewRecord;
import dev.synod.client.PermanentFailure;
import dev.synod.client.ProduceOptions;
import dev.synod.client.SynodClient;
import dev.synod.client.SynodProblem;
import dev.synod.client.Transaction;
import dev.synod.client.Worker;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Scanner;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.logging.Logger;
import java.util.stream.Collectors;
import okhttp3.ConnectionSpec;
import okhttp3.OkHttpClient;

/** The worker that the runner controls in the group cases. See "The worker" in clients/CONFORMANCE.md. */
final class GroupWorker {
  private static final Logger LOG = Logger.getLogger("dev.synod.client");
  private static final Map<String, String> VARIABLES = System.getenv();

  private final SynodClient client;
  private final String topic;

  /** The commands for the latest handler of each record. */
  private final Map<String, BlockingQueue<String[]>> inboxes = new ConcurrentHashMap<>();

  private static final class BoomError extends RuntimeException {}

  private GroupWorker(SynodClient client, String topic) {
    this.client = client;
    this.topic = topic;
  }

  /** Arguments: {@code worker URLS TOPIC MODE STYLE [MEMBER]}. The JVM must exit by itself afterwards. */
  static void run(String[] arguments) {
    LOG.setFilter(
        entry -> {
          System.out.println("warning " + entry.getMessage());
          return false;
        });
    Group group =
        Group.of("g")
            .withMode(Group.Mode.valueOf(arguments[3].toUpperCase(Locale.ROOT)))
            .withMember(arguments.length > 5 ? arguments[5] : null)
            .withFrom(VARIABLES.getOrDefault("FROM", "earliest"))
            .withStopTimeout(durationOf(VARIABLES.get("STOP_MS")))
            .withBatches(5, Duration.ofSeconds(1));
    // Setting up TLS would take much of the CPU time of a worker.
    OkHttpClient plain = new OkHttpClient.Builder().connectionSpecs(List.of(ConnectionSpec.CLEARTEXT)).build();
    try (SynodClient client = new SynodClient(List.of(arguments[1].split(",")), plain)) {
      new GroupWorker(client, arguments[2]).consume(arguments[4], group);
      System.out.println("end");
    } catch (RuntimeException | InterruptedException failure) {
      System.err.println(failure);
      System.out.println("end " + (failure instanceof SynodProblem problem ? problem.code() : "error"));
    }
  }

  private void consume(String style, Group group) throws InterruptedException {
    Group pool = group.withConcurrency(Integer.parseInt(VARIABLES.getOrDefault("CONCURRENCY", "4")));
    switch (style) {
      case "work" -> work(client.work(topic, pool, this::handleOne));
      case "work-batch" -> work(client.workBatch(topic, pool, this::handleBatch));
      case "loop" -> loop(client.consume(topic, group), this::handleOne);
      case "loop-batch" -> loop(client.consumeBatches(topic, group), this::handleBatch);
      default -> loop(client.consume(topic, group.withManualAcks()), record -> inBackground(() -> handleOne(record)));
    }
  }

  private void work(Worker worker) throws InterruptedException {
    try (worker) {
      inBackground(() -> readCommands(worker::stop));
      worker.join();
    }
  }

  private <T> void loop(GroupSubscription<T> inputs, Consumer<T> body) {
    try (inputs) {
      inBackground(() -> readCommands(inputs::stop));
      inputs.forEach(body);
    }
  }

  private void readCommands(Runnable stop) {
    for (Scanner lines = new Scanner(System.in); lines.hasNextLine(); ) {
      String[] words = lines.nextLine().split(" ");
      if (words[0].equals("stop")) {
        stop.run();
      } else {
        inboxes.get(words[1]).add(words);
      }
    }
  }

  private void handleOne(GroupRecord record) {
    handle(List.of(record), "start " + idOf(record) + " " + record.attempt(), false);
  }

  private void handleBatch(List<GroupRecord> records) {
    handle(records, records.stream().map(each -> idOf(each) + ":" + each.attempt()).collect(Collectors.joining(" ", "batch ", "")), true);
  }

  private void handle(List<GroupRecord> records, String greeting, boolean isBatch) {
    BlockingQueue<String[]> inbox = new LinkedBlockingQueue<>();
    for (GroupRecord record : records) {
      inboxes.put(idOf(record), inbox);
      record.whenLost().thenRun(() -> System.out.println("lost " + idOf(record)));
    }
    block(durationOf(VARIABLES.get("BLOCK_MS")));
    System.out.println(greeting);
    while (true) {
      String[] words = take(inbox);
      GroupRecord record = records.stream().filter(each -> idOf(each).equals(words[1])).findFirst().orElseThrow();
      String argument = words.length > 2 ? words[2] : null;
      switch (words[0]) {
        case "return" -> {
          return;
        }
        case "throw" -> throw errorOf(argument == null ? "plain" : argument);
        case "block" -> block(durationOf(argument));
        case "produce" -> printOutput(record, () -> produce(record));
        case "transact" -> {
          List<GroupRecord> done = records.stream().filter(each -> each.offset() >= record.offset()).toList();
          printOutput(record, () -> transact(done));
        }
        default -> {
          settle(record, words[0], argument);
          if (!isBatch) {
            return;
          }
        }
      }
    }
  }

  private static void settle(GroupRecord record, String command, String argument) {
    switch (command) {
      case "done" -> record.done();
      case "release" -> record.release(durationOf(argument));
      case "park" -> record.park("boom");
      case "report" -> record.fail(errorOf(argument));
      default -> record.fail("boom", argument == null ? Duration.ZERO : durationOf(argument));
    }
  }

  private static RuntimeException errorOf(String kind) {
    RuntimeException boom = new IllegalStateException("boom");
    return switch (kind) {
      case "permanent" -> new PermanentFailure("boom");
      case "cause" -> new RuntimeException("outer " + "x".repeat(300), boom);
      case "several" -> {
        boom.addSuppressed(new IllegalStateException("bang"));
        yield boom;
      }
      case "empty" -> new BoomError();
      case "odd" -> throw new AssertionError("boom");
      case "null" -> null;
      default -> boom;
    };
  }

  /** The call gets its own thread, because the interrupt of a lost handler can come after {@code whenLost}, or still be pending. */
  private static void printOutput(GroupRecord record, Supplier<String> call) {
    System.out.println("output " + idOf(record) + " " + CompletableFuture.supplyAsync(call, GroupWorker::inBackground).join());
  }

  private String produce(GroupRecord input) {
    List<NewRecord> output = List.of(NewRecord.text(UUID.randomUUID().toString()).withKey(idOf(input)));
    try {
      return client.produce(topic + "-out", output, ProduceOptions.from(input)).get(0).duplicate() ? "duplicate" : "stored";
    } catch (RuntimeException refusal) {
      System.err.println(refusal);
      return "refused";
    }
  }

  private String transact(List<GroupRecord> done) {
    Transaction transaction = new Transaction().done(done);
    done.forEach(each -> transaction.add(topic + "-out", NewRecord.text(UUID.randomUUID().toString()).withKey(idOf(each))));
    try {
      client.transact(transaction);
      return "stored";
    } catch (RuntimeException refusal) {
      System.err.println(refusal);
      return refusal instanceof SynodProblem problem ? problem.code() : "refused";
    }
  }

  private static String idOf(GroupRecord record) {
    return record.partition() + "@" + record.offset();
  }

  private static Duration durationOf(String ms) {
    return ms == null ? null : Duration.ofMillis(Long.parseLong(ms));
  }

  /** Ignores interrupts, like a computation. */
  private static void block(Duration time) {
    if (time != null) {
      new CompletableFuture<Void>().completeOnTimeout(null, time.toMillis(), TimeUnit.MILLISECONDS).join();
    }
  }

  private static String[] take(BlockingQueue<String[]> inbox) {
    try {
      return inbox.take();
    } catch (InterruptedException aborted) {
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
