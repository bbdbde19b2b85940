package dev.synod.client;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertFalse;
import static org.junit.Assert.assertNotEquals;
import static org.junit.Assert.assertNotSame;
import static org.junit.Assert.assertThrows;
import static org.junit.Assert.assertTrue;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.TraceFlags;
import io.opentelemetry.api.trace.TraceState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;
import okhttp3.Call;
import okhttp3.EventListener;
import okhttp3.OkHttpClient;
import okhttp3.mockwebserver.Dispatcher;
import okhttp3.mockwebserver.MockResponse;
import okhttp3.mockwebserver.MockWebServer;
import okhttp3.mockwebserver.RecordedRequest;
import okhttp3.mockwebserver.SocketPolicy;
import org.junit.After;
import org.junit.Before;
import org.junit.Rule;
import org.junit.Test;
import org.junit.rules.Timeout;

/** A request stays open until the test starts its sender, and the test gives each response. */
public class SharedRequestsTest {
  private static final String NO_QUORUM = "{'problem':{'code':'no-quorum','retryable':true,'sideEffects':'none'}}";

  @Rule public final Timeout timeout = Timeout.seconds(60);

  private final MockWebServer broker = new MockWebServer();
  private final BlockingQueue<Exchange> arrived = new LinkedBlockingQueue<>();
  private final CompletableFuture<MockResponse> lastResponse = new CompletableFuture<>();
  private final BlockingQueue<Runnable> senders = new LinkedBlockingQueue<>();
  private volatile boolean wasCanceled;
  private SynodClient client;

  private record Exchange(RecordedRequest request, CompletableFuture<MockResponse> response) {
    String body() {
      return request.getBody().clone().readUtf8();
    }

    String key() {
      return request.getHeader("Idempotency-Key");
    }

    List<JsonObject> records() {
      JsonObject batch = JsonParser.parseString(body()).getAsJsonObject();
      return batch.getAsJsonArray("records").asList().stream().map(record -> record.getAsJsonObject()).toList();
    }

    List<String> texts() {
      return records().stream().map(record -> record.get("text").getAsString()).toList();
    }

    void answer(int status, String json) {
      response.complete(new MockResponse().setResponseCode(status).setBody(json.replace('\'', '"')));
    }

    void store(Integer... offsets) {
      answer(200, "{'results':" + Stream.of(offsets).map(SharedRequestsTest::receipt).toList() + "}");
    }

    void lose() {
      response.complete(new MockResponse().setSocketPolicy(SocketPolicy.DISCONNECT_DURING_RESPONSE_BODY).setBody("{}"));
    }
  }

  private record Caller(Thread thread, FutureTask<List<Receipt>> outcome) {
    List<Integer> offsets() throws Exception {
      return outcome.get().stream().map(receipt -> receipt.offset().intValue()).toList();
    }

    <T> T failure(Class<T> type) {
      return type.cast(assertThrows(ExecutionException.class, outcome::get).getCause());
    }

    void interrupt() {
      thread.interrupt();
      assertTrue(failure(NoResponse.class).wasSent());
    }
  }

  @Before
  public void start() throws Exception {
    broker.setDispatcher(
        new Dispatcher() {
          @Override
          public MockResponse dispatch(RecordedRequest request) {
            Exchange exchange = new Exchange(request, new CompletableFuture<>());
            arrived.add(exchange);
            return exchange.response.applyToEither(lastResponse, response -> response).join();
          }
        });
    EventListener listener =
        new EventListener() {
          @Override
          public void canceled(Call call) {
            wasCanceled = true;
          }
        };
    OkHttpClient given = new OkHttpClient.Builder().eventListener(listener).build();
    client = new SynodClient(List.of(broker.url("/").toString()), given, Access.ANONYMOUS, senders::add);
    occupy();
  }

  @After
  public void stop() throws Exception {
    lastResponse.complete(new MockResponse().setResponseCode(400));
    broker.close();
  }

  @Test
  public void callsShareARequestThatIsRepeatedUnchangedAndGetTheirOwnReceipts() throws Exception {
    Caller first = produce("a", "b");
    assertThrows(IllegalArgumentException.class, () -> client.produce("t", texts("\ud800")));
    Caller second = produce("c");
    Exchange lost = send();
    assertEquals(List.of("a", "b", "c"), lost.texts());
    client.close();
    lost.lose();
    Exchange repeated = arrived.take();
    assertEquals(List.of(lost.key(), lost.body()), List.of(repeated.key(), repeated.body()));
    repeated.store(5, 6, 7);
    assertEquals(List.of(5, 6), first.offsets());
    assertEquals(List.of(7), second.offsets());
  }

  @Test
  public void aSequentialCallerNeedsNoSenderThread() throws Exception {
    for (int offset : List.of(0, 1)) {
      Caller lone = inThread(() -> client.produce("other", texts("a")));
      arrived.take().store(offset);
      assertEquals(List.of(offset), lone.offsets());
    }
  }

  @Test
  public void aRefusedRequestIsSentAgainInHalves() throws Exception {
    List<Caller> others = List.of(produce("a"), produce("b"));
    Caller valid = produce("valid");
    Caller invalid = produce("invalid");
    Exchange refused = send();
    refused.answer(400, "{'code':'of-both','sideEffects':'none'}");
    Exchange firstHalf = send();
    assertEquals(List.of("a", "b"), firstHalf.texts());
    firstHalf.store(0, 1);
    assertEquals(List.of(1), others.get(1).offsets());
    send().answer(400, "{'code':'of-both','sideEffects':'none'}");
    for (Exchange alone : List.of(send(), send())) {
      assertNotEquals(refused.key(), alone.key());
      if (alone.texts().equals(List.of("valid"))) {
        alone.store(0);
      } else {
        alone.answer(400, "{'code':'own','sideEffects':'none'}");
      }
    }
    assertEquals(List.of(0), valid.offsets());
    assertEquals("own", invalid.failure(SynodProblem.class).code());
  }

  @Test
  public void afterALostResponseNoCallGetsTheRefusal() throws Exception {
    Caller first = produce("a");
    Caller second = produce("b");
    send().lose();
    arrived.take().answer(403, "{'code':'forbidden','sideEffects':'none'}");
    assertTrue(first.failure(NoResponse.class).wasSent());
    assertNotSame(first.failure(NoResponse.class), second.failure(NoResponse.class));
  }

  @Test
  public void aStoredCallIsNeverSentAgainAndAnUnstoredOneGoesOnAlone() throws Exception {
    Caller healthy = produce("a");
    Caller failing = produce("b");
    send().answer(503, partialAppend(receipt(7), NO_QUORUM));
    assertEquals(List.of(7), healthy.offsets());
    Exchange alone = send();
    assertEquals(List.of("b"), alone.texts());
    alone.store(0);
    assertEquals(List.of(0), failing.offsets());
  }

  @Test
  public void afterALostResponseTheRequestStaysTogether() throws Exception {
    produce("a");
    produce("b");
    send().lose();
    arrived.take().answer(503, partialAppend(receipt(7), NO_QUORUM));
    assertEquals(List.of("a", "b"), arrived.take().texts());
  }

  @Test
  public void tombstonesStayOutOfARequestWithValues() throws Exception {
    produce("open");
    inThread(() -> client.produce("t", List.of(NewRecord.tombstone().withKey("k"))));
    assertEquals(List.of(Frames.object("key", "k")), arrived.take().records());
  }

  @Test
  public void aPartlyStoredCallKeepsTheRequestTogetherAndErrorsHaveOnlyTheirOwnResults() throws Exception {
    client = client.with(new CallOptions(Duration.ofSeconds(30), 2));
    occupy();
    Caller early = produce("a");
    Caller late = produce("b");
    Caller failed = produce("c");
    Caller partial = produce("d", "e");
    send().answer(503, partialAppend(receipt(0), NO_QUORUM, NO_QUORUM, receipt(1), NO_QUORUM));
    Exchange retry = arrived.take();
    assertFalse(early.outcome.isDone());
    retry.answer(503, partialAppend(receipt(0), receipt(9), NO_QUORUM, receipt(1), NO_QUORUM));
    assertEquals(List.of(0), early.offsets());
    assertEquals(List.of(9), late.offsets());
    assertEquals("no-quorum", failed.failure(SynodProblem.class).code());
    assertTrue(failed.failure(SynodProblem.class).sideEffectsPossible());
    SynodProblem problem = partial.failure(SynodProblem.class);
    assertEquals(JsonParser.parseString(partialAppend(receipt(1), NO_QUORUM)), problem.members());
  }

  @Test
  public void aShortResponseFailsAllCalls() throws Exception {
    Caller first = produce("a");
    Caller second = produce("b");
    send().store(0);
    assertTrue(first.failure(NoResponse.class).wasSent());
    assertNotSame(first.failure(NoResponse.class), second.failure(NoResponse.class));
  }

  @Test
  public void anInterruptEndsOnlyItsOwnCall() throws Exception {
    Caller beforeSending = produce("a");
    Caller inFlight = produce("b");
    Caller staying = produce("c");
    beforeSending.interrupt();
    Exchange shared = send();
    assertEquals(List.of("b", "c"), shared.texts());
    inFlight.interrupt();
    shared.store(0, 1);
    assertEquals(List.of(1), staying.offsets());
  }

  @Test
  public void aRequestStopsWhenAllItsCallsAreGone() throws Exception {
    produce("never sent").interrupt();
    senders.remove().run();
    List<Caller> callers = List.of(produce("a"), produce("b"));
    Thread sender = startSender();
    assertEquals(List.of("a", "b"), arrived.take().texts());
    callers.forEach(Caller::interrupt);
    assertTrue(wasCanceled);
    sender.join();
    assertTrue(arrived.isEmpty());
  }

  @Test
  public void aRequestStopsInThePauseBeforeARetry() throws Exception {
    client = client.with(new CallOptions(Duration.ofHours(1), 2));
    occupy();
    Caller caller = produce("a");
    Thread sender = startSender();
    arrived.take().answer(429, "{'code':'rate-limited','status':429,'retryable':true,'retryAfterMs':600000,'sideEffects':'none'}");
    awaitState(sender, Thread.State.TIMED_WAITING);
    caller.interrupt();
    sender.join();
  }

  @Test
  public void eachRecordCarriesTheTraceOfItsCall() throws Exception {
    String id = "4bf92f3577b34da6a3ce929d0e0e4736";
    TraceState state = TraceState.builder().put("shop", "1").build();
    Span span = Span.wrap(SpanContext.create(id, "00f067aa0ba902b7", TraceFlags.getSampled(), state));
    List<NewRecord> records =
        Stream.of("TraceState", "TraceParent").map(name -> NewRecord.text("a").withHeaders(Map.of(name, "own"))).toList();
    join(
        () -> {
          try (var scope = span.makeCurrent()) {
            return client.produce("t", records);
          }
        });
    produce("no trace");
    Exchange shared = send();
    List<JsonObject> sent = shared.records();
    assertEquals(Frames.object("TraceState", "own", "traceparent", "00-" + id + "-00f067aa0ba902b7-01"), sent.get(0).get("headers"));
    assertEquals(Frames.object("TraceParent", "own"), sent.get(1).get("headers"));
    assertFalse(sent.get(2).has("headers"));
    assertEquals(null, shared.request.getHeader("traceparent"));
  }

  @Test
  public void aRequestStaysWithinTheLimits() throws Exception {
    for (int count : List.of(500, 500, 1)) {
      join(() -> client.produce("t", Collections.nCopies(count, NewRecord.text(""))));
    }
    // Each of these characters takes two bytes.
    produce("ü".repeat(60_000));
    produce("ü".repeat(60_000));
    assertEquals(List.of(1_000, 2, 1), List.of(send().texts().size(), send().texts().size(), send().texts().size()));
  }

  @Test
  public void callsWithANameAConditionOrOtherSettingsStayOutOfAnOpenRequest() throws Exception {
    produce("open");
    List<Callable<List<Receipt>>> others =
        List.of(
            () -> client.produce("t", texts("a"), ProduceOptions.DEFAULT.withIdempotencyKey("k")),
            () -> client.produce("t", texts("a"), ProduceOptions.DEFAULT.withExpectedOffset(0)),
            () -> client.produce("t", List.of(NewRecord.text("a").withKey("k").ifKeyAt(-1))),
            () -> client.produce("t", texts("a"), ProduceOptions.DEFAULT.withAcksAll()),
            () -> client.with(new CallOptions(Duration.ofSeconds(20), 1)).produce("t", texts("a")),
            () -> client.produce("other", texts("a")));
    for (Callable<List<Receipt>> other : others) {
      inThread(other);
      assertEquals(List.of("a"), arrived.take().texts());
    }
    assertEquals(List.of("open"), send().texts());
  }

  @Test
  public void anInterceptorOfTheProgramRunsOnEachCallingThread() throws Exception {
    OkHttpClient given =
        new OkHttpClient.Builder()
            .addInterceptor(chain -> chain.proceed(chain.request().newBuilder().header("User", Thread.currentThread().getName()).build()))
            .build();
    client = new SynodClient(List.of(broker.url("/").toString()), given);
    occupy();
    Caller caller = inThread(() -> client.produce("t", texts("a")));
    assertEquals(caller.thread.getName(), arrived.take().request.getHeader("User"));
  }

  /** Leaves a call in flight, because a lone call does not open a shared request. */
  private void occupy() throws InterruptedException {
    inThread(() -> client.produce("t", texts("lone")));
    arrived.take();
  }

  private Caller produce(String... texts) {
    return join(() -> client.produce("t", texts(texts)));
  }

  /** Returns when the call waits in an open request. */
  private static Caller join(Callable<List<Receipt>> call) {
    Caller caller = inThread(call);
    awaitState(caller.thread, Thread.State.WAITING);
    return caller;
  }

  private static Caller inThread(Callable<List<Receipt>> call) {
    FutureTask<List<Receipt>> outcome = new FutureTask<>(call);
    Thread thread = new Thread(outcome);
    thread.start();
    return new Caller(thread, outcome);
  }

  private static void awaitState(Thread thread, Thread.State state) {
    while (thread.getState() != state) {
      assertTrue("The thread has ended.", thread.isAlive());
      Thread.yield();
    }
  }

  private Thread startSender() throws InterruptedException {
    Thread sender = new Thread(senders.take());
    sender.start();
    return sender;
  }

  private Exchange send() throws InterruptedException {
    startSender();
    return arrived.take();
  }

  private static List<NewRecord> texts(String... texts) {
    return Stream.of(texts).map(NewRecord::text).toList();
  }

  private static String receipt(int offset) {
    return "{'topic':'t','partition':0,'offset':" + offset + ",'timestamp':'2026-01-31T12:00:00Z','duplicate':false}";
  }

  private static String partialAppend(String... results) {
    return "{'code':'partial-append','retryable':true,'sideEffects':'possible','results':" + List.of(results) + "}";
  }
}
