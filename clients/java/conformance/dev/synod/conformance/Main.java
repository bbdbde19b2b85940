package dev.synod.conformance;

import dev.synod.client.SynodClient;
import java.util.List;

/** The cases of clients/CONFORMANCE.md, for the Java client. Arguments: the brokers' URLs, with commas, and the stub's. */
public final class Main {
  private Main() {}

  public static void main(String[] arguments) {
    if (arguments[0].equals("worker")) {
      GroupWorker.run(arguments);
      return;
    }
    if (arguments[0].equals("caller")) {
      Caller.run(arguments);
      System.exit(0);
    }
    List<String> urls = List.of(arguments[0].split(","));
    try (SynodClient client = new SynodClient(urls);
        SynodClient stub = new SynodClient(List.of(arguments[1]))) {
      RecordCases records = new RecordCases(client, urls);
      Talk.report("create", records::create);
      Talk.report("raw-bytes", records::rawBytes);
      Talk.report("batch", records::batch);
      Talk.report("shared-requests", () -> SharedRequestsCase.run(client));
      Talk.report("page", records::page);
      Talk.report("stream", records::stream);
      Talk.report("subscribe", records::subscribe);
      Talk.report("hard-json", () -> HardJsonCase.run(client));
      Talk.report("binary-keys", () -> BinaryKeysCase.run(client));
      Talk.report("keys", () -> KeyCases.keys(client));
      Talk.report("traces", () -> TracesCase.run(client));
      Talk.report("schedules", () -> SchedulesCase.run(client));
      Talk.report("generated", () -> GeneratedCase.run(client, arguments[1]));
      Talk.report("table", () -> KeyCases.table(new SynodClient(urls)));
      Talk.report("ends", () -> EndsCase.run(client));
      Talk.report("resume", () -> BreakCases.resume(client));
      Talk.ask("start-all");
      Talk.report("not-found", () -> ErrorCases.notFound(client));
      Talk.report("conflict", () -> ErrorCases.conflict(client));
      Talk.report("too-large", () -> ErrorCases.tooLarge(client));
      Talk.report("unavailable", () -> ErrorCases.unavailable(urls));
      Talk.report("odd-text", () -> PipelineCases.oddText(client));
      Talk.report("page-wait", () -> PipelineCases.pageWait(client));
      Talk.report("batches", () -> PipelineCases.batches(client));
      Talk.report("ingest", () -> PipelineCases.ingest(new SynodClient(urls)));
      Talk.report("wrong-port", () -> ConnectionCases.wrongPort(urls));
      Talk.report("broken-stream", () -> ConnectionCases.brokenStream(stub));
      Talk.report("large-frame", () -> ConnectionCases.largeFrame(stub));
      Talk.report("lost-response", () -> SchedulesCase.lostResponse(stub));
    }
    // Do not wait for OkHttp's idle threads.
    System.exit(0);
  }
}
