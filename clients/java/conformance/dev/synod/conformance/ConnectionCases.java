package dev.synod.conformance;

import static dev.synod.conformance.Talk.check;
import static dev.synod.conformance.Talk.same;
import static org.junit.Assert.assertThrows;

import dev.synod.client.CallOptions;
import dev.synod.client.NewRecord;
import dev.synod.client.NoResponse;
import dev.synod.client.Subscription;
import dev.synod.client.SynodClient;
import dev.synod.client.SynodProblem;
import dev.synod.client.SynodRecord;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.logging.Logger;

/** Connections that fail, break or carry a lot. */
final class ConnectionCases {
  private static final String CLOSED_PORT = "http://localhost:2";
  private static final Logger LOG = Logger.getLogger("dev.synod.client");

  private ConnectionCases() {}

  static void wrongPort(List<String> urls) throws InterruptedException {
    BlockingQueue<String> warnings = new LinkedBlockingQueue<>();
    LOG.setFilter(entry -> !warnings.add(entry.getMessage()));
    try (SynodClient failover = new SynodClient(List.of(CLOSED_PORT, urls.get(0)));
        Subscription records = failover.subscribe("odd")) {
      failover.readPage("odd", null, 1, List.of());
      records.next();
      same(warnings.size(), 0);
    }
    try (SynodClient client = new SynodClient(List.of(CLOSED_PORT)).with(new CallOptions(Duration.ofSeconds(30), 4))) {
      namesTheReason(assertThrows(NoResponse.class, () -> client.produce("t", List.of(NewRecord.text("x")))).getMessage());
      same(warnings.size(), 1);
      namesTheReason(warnings.take());
    }
    try (SynodClient client = new SynodClient(List.of(CLOSED_PORT));
        Subscription records = client.subscribe("t")) {
      new Thread(records::hasNext).start();
      namesTheReason(warnings.take());
    }
  }

  static void brokenStream(SynodClient stub) {
    assertThrows(NoResponse.class, () -> read(stub, "cut"));
    assertThrows(NoResponse.class, () -> read(stub, "half-line"));
    assertThrows(NoResponse.class, () -> read(stub, "no-end"));
    assertThrows(SynodProblem.class, () -> read(stub, "problem"));
  }

  static void largeFrame(SynodClient stub) {
    try (Subscription records = stub.subscribe("stub")) {
      SynodRecord record = records.next();
      same(record.key(), "no origin");
      same(record.text().length(), 32 << 20);
    }
  }

  private static void read(SynodClient stub, String topic) {
    try (var records = stub.stream(topic, "earliest", List.of())) {
      records.forEach(record -> same(record.offset(), 0L));
    }
  }

  private static void namesTheReason(String message) {
    check(message.matches(".*localhost:2.*connection refused.*"), message);
  }
}
