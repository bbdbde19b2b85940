package dev.synod.client;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertFalse;
import static org.junit.Assert.assertThrows;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import okhttp3.HttpUrl;
import okhttp3.OkHttpClient;
import okhttp3.Request;
import okhttp3.WebSocket;
import okhttp3.WebSocketListener;
import okio.ByteString;
import org.junit.Test;

public class SubscriptionsTest {
  /** More than one socket can carry. */
  private static final int MANY = 70;

  private static final int SOON_MS = 10_000;

  @Test(timeout = SOON_MS)
  public void manySubscriptionsShareSocketsWhichCloseWithTheLastOne() throws Exception {
    List<Subscription> subscriptions = new ArrayList<>();
    try (FakeBroker broker = new FakeBroker();
        SynodClient client = new SynodClient(broker.urls())) {
      for (int count = 0; count < MANY; count++) {
        subscriptions.add(client.subscribe("t"));
        assertEquals(0, subscriptions.get(count).next().offset());
      }
      assertEquals(2, broker.socketCount());
      subscriptions.forEach(Subscription::close);
      broker.closed.acquire(2);
    }
  }

  @Test(timeout = SOON_MS)
  public void closeLeavesAloneWhatOthersUse() throws Exception {
    OkHttpClient given = new OkHttpClient();
    try (FakeBroker broker = new FakeBroker();
        SynodClient client = new SynodClient(broker.urls(), given)) {
      client.with(CallOptions.DEFAULT).close();
      try (Subscription records = client.subscribe("t")) {
        assertEquals(0, records.next().offset());
      }
    }
    assertFalse(given.dispatcher().executorService().isShutdown());
  }

  @Test(timeout = SOON_MS)
  public void closeEndsALoopThatWaitsToTryAgain() throws Exception {
    try (SynodClient client = new SynodClient(List.of("http://127.0.0.1:1"))) {
      Subscription records = client.subscribe("t");
      // From here on it waits for more than two seconds.
      records.feed.failures = 10;
      Thread loop = new Thread(records::hasNext);
      loop.start();
      while (loop.getState() != Thread.State.TIMED_WAITING) {
        Thread.onSpinWait();
      }
      records.close();
      loop.join(1_000);
      assertFalse(loop.isAlive());
    }
  }

  @Test(timeout = SOON_MS)
  public void oneThatNeverBeganHasThePositionsThatItWasGiven() {
    Map<Integer, Long> given = Map.of(0, 17L, 1, 12L);
    try (SynodClient client = new SynodClient(List.of("http://127.0.0.1:1"));
        Subscription records = client.subscribe("t", given, Credit.DEFAULT)) {
      assertEquals(given, records.positions());
    }
  }

  @Test(timeout = SOON_MS)
  public void creditOfMoreThanOneGibibyteIsGivenBack() throws Exception {
    Credit credit = new Credit(1_000, Integer.MAX_VALUE);
    try (FakeBroker broker = new FakeBroker()) {
      Session session = open(broker, credit);
      session.next();
      session.done(1 << 30);
      assertEquals("subscribe", broker.frames.take().get("type").getAsString());
      assertEquals(1 << 30, broker.frames.take().get("bytes").getAsInt());
      session.close();
    }
  }

  @Test(timeout = SOON_MS)
  public void anErrorOfTheReaderIsToldToTheConsumer() throws Exception {
    ByteString tooLarge =
        new ByteString(new byte[0]) {
          @Override
          public byte[] toByteArray() {
            throw new OutOfMemoryError();
          }
        };
    OkHttpClient connections = new OkHttpClient();
    try (FakeBroker broker = new FakeBroker()) {
      HttpUrl url = HttpUrl.get(broker.urls().get(0));
      Session session = open(broker, Credit.DEFAULT);
      session.next();
      WebSocket socket = connections.newWebSocket(new Request.Builder().url(url).build(), new WebSocketListener() {});
      assertThrows(OutOfMemoryError.class, () -> session.socket.onMessage(socket, tooLarge));
      assertThrows(SynodException.class, session::next);
    }
  }

  private static Session open(FakeBroker broker, Credit credit) {
    OkHttpClient http = new OkHttpClient();
    return new Connector(new Brokers(Brokers.parse(broker.urls()), http), http).open(Frames.object("type", "subscribe"), credit);
  }
}
