package dev.synod.client;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertThrows;

import dev.synod.client.generated.ApiException;
import dev.synod.client.generated.api.OperationsApi;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import okhttp3.HttpUrl;
import okhttp3.mockwebserver.MockResponse;
import okhttp3.mockwebserver.MockWebServer;
import okhttp3.mockwebserver.SocketPolicy;
import org.junit.Test;

public class BrokersTest {
  @Test
  public void theTimeThatABrokerIsAskedToWaitIsKnown() {
    Map<String, Long> waits =
        Map.of("", 0L, "?wait=20s", 20_000L, "?limit=1&wait=500ms", 500L, "?wait=1m", 60_000L, "?wait=3600s", 60_000L, "?wait=soon", 0L);
    waits.forEach((query, waitMs) -> assertEquals(query, (long) waitMs, Brokers.waitMs(HttpUrl.get("http://broker/v1" + query))));
  }

  @Test
  public void aCallThatMayNotBeSentTwiceIsNotSentAgainWhenAProxyGaveUp() throws Exception {
    try (MockWebServer first = new MockWebServer();
        MockWebServer second = new MockWebServer();
        SynodClient client = new SynodClient(List.of(first.url("/").toString(), second.url("/").toString()))) {
      first.enqueue(new MockResponse().setResponseCode(504).setBody("<h1>Gateway timeout</h1>"));
      second.enqueue(new MockResponse().setResponseCode(404));
      OperationsApi api = new OperationsApi(client.api());
      assertThrows(ApiException.class, () -> api.drainBroker("a"));
      assertEquals(0, second.getRequestCount());
      // The next call must not start at the broker that failed.
      assertThrows(ApiException.class, () -> api.drainBroker("a"));
      assertEquals(1, first.getRequestCount());
      assertEquals(1, second.getRequestCount());
    }
  }

  @Test
  public void whatIsWrongIsSaidOnce() throws Exception {
    try (MockWebServer broker = new MockWebServer();
        SynodClient client = new SynodClient(List.of(broker.url("/").toString()))) {
      broker.enqueue(new MockResponse().setSocketPolicy(SocketPolicy.DISCONNECT_AFTER_REQUEST));
      SynodClient once = client.with(new CallOptions(Duration.ofSeconds(5), 1));
      NoResponse failure = assertThrows(NoResponse.class, () -> once.readPage("t", null, 1, List.of()));
      assertEquals(failure.getMessage(), 2, failure.getMessage().split("did not answer", -1).length);
    }
  }
}
