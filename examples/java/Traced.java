import dev.synod.client.*;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import java.util.List;
import java.util.concurrent.CountDownLatch;

public class Traced {
  public static void main(String[] args) throws InterruptedException {
    var tracer = SdkTracerProvider.builder().build().get("shop"); // a real program adds an exporter
    try (var client = new SynodClient(List.of("http://localhost:8080", "http://localhost:8081"))) {
      client.createTopic("parcels", 1);

      var order = tracer.spanBuilder("order").startSpan();
      try (var scope = order.makeCurrent()) {
        client.produce("parcels", List.of(NewRecord.text("a book")));
        System.out.println("ordered in trace " + order.getSpanContext().getTraceId());
      }
      order.end();

      var shipped = new CountDownLatch(1);
      try (var worker = client.work("parcels", Group.of("shipping"), parcel -> {
        var span = tracer.spanBuilder("ship").startSpan(); // a child of "order", also in another process
        System.out.println("shipped " + parcel.text() + " in trace " + span.getSpanContext().getTraceId());
        span.end();
        shipped.countDown();
      })) {
        shipped.await();
      }
    }
  }
}
