package dev.synod.conformance;

import static dev.synod.conformance.Talk.same;

import dev.synod.client.Group;
import dev.synod.client.NewRecord;
import dev.synod.client.ProduceOptions;
import dev.synod.client.Receipt;
import dev.synod.client.SynodClient;
import dev.synod.client.SynodRecord;
import dev.synod.client.Traces;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;

/** A trace goes from a producer through a worker to its output. */
final class TracesCase {
  private static final String OWN_ID = "4bf92f3577b34da6a3ce929d0e0e4736";
  private static final Map<String, String> OWN =
      Map.of("Traceparent", "00-" + OWN_ID + "-00f067aa0ba902b7-01", "tracestate", "shop=1", "ce-type", "sold");

  private TracesCase() {}

  static void run(SynodClient client) throws InterruptedException {
    Tracer tracer = SdkTracerProvider.builder().build().get("conformance");
    client.createTopic("traced", 1);
    client.createTopic("traced-out", 1);
    List<NewRecord> records = List.of(NewRecord.text("inherits"), NewRecord.text("own").withHeaders(OWN));
    ProduceOptions once = ProduceOptions.DEFAULT.withIdempotencyKey("once");
    String none = activeId();
    String id;
    try (var scope = tracer.spanBuilder("checkout").startSpan().makeCurrent()) {
      id = activeId();
      client.produce("traced", records, once);
    }
    try (var scope = tracer.spanBuilder("checkout").startSpan().makeCurrent()) {
      same(client.produce("traced", records, once).get(0).duplicate(), true);
    }
    client.produce("traced", List.of(NewRecord.text("plain")));

    List<String> seen = new ArrayList<>();
    List<String> spanIds = new ArrayList<>();
    List<Receipt> receipts = new ArrayList<>();
    CountDownLatch left = new CountDownLatch(3);
    try (var worker = client.work("traced", Group.of("g"), record -> {
      seen.add(activeId() + " " + record.stored().headers().get("ce-type"));
      try (var scope = tracer.spanBuilder("bill").startSpan().makeCurrent()) {
        spanIds.add(Span.current().getSpanContext().getSpanId());
        receipts.addAll(client.produce("traced-out", List.of(NewRecord.text("bill")), ProduceOptions.from(record)));
      }
      left.countDown();
    })) {
      left.await();
    }
    same(seen, List.of(id + " null", OWN_ID + " sold", none + " null"));

    List<SynodRecord> bills = client.readPage("traced-out", null, 10, receipts).records();
    same(bills.get(1).headers(), Map.of("traceparent", "00-" + OWN_ID + "-" + spanIds.get(1) + "-01", "tracestate", "shop=1"));
    try (var scope = Traces.inTraceOf(bills.get(0))) {
      same(activeId(), id);
    }
    same(activeId(), none);
  }

  private static String activeId() {
    return Span.current().getSpanContext().getTraceId();
  }
}
