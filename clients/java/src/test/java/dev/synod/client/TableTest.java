package dev.synod.client;

import static org.junit.Assert.assertEquals;

import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import okhttp3.WebSocket;
import okhttp3.WebSocketListener;
import okhttp3.mockwebserver.MockResponse;
import okhttp3.mockwebserver.MockWebServer;
import okio.ByteString;
import org.junit.Test;

/** A real broker cannot be made to trim ahead of a table on demand. */
public class TableTest {
  @Test(timeout = 60_000)
  public void loadsAllPagesAndLoadsAgainAfterATrim() throws Exception {
    WebSocketListener trimming =
        new WebSocketListener() {
          @Override
          public void onMessage(WebSocket socket, ByteString message) {
            socket.send(Frames.encode(Frames.object("type", "reset", "lost", 1)));
          }
        };
    BlockingQueue<String> changes = new LinkedBlockingQueue<>();
    try (MockWebServer server = new MockWebServer()) {
      server.enqueue(page("a", ",'nextPageToken':'more'"));
      server.enqueue(page("b", ""));
      server.enqueue(new MockResponse().withWebSocketUpgrade(trimming));
      server.enqueue(page("b", ""));
      try (SynodClient client = new SynodClient(List.of(server.url("/").toString()));
          Table table = client.table("t", "", (before, after) -> changes.add(before.key() + " " + after))) {
        assertEquals("a null", changes.take());
        assertEquals(List.of("b"), table.records().stream().map(SynodRecord::key).toList());
      }
    }
  }

  private static MockResponse page(String key, String more) {
    String record = "{'topic':'t','partition':0,'offset':0,'timestamp':'2026-01-31T12:00:00Z','text':'','key':'" + key + "'}";
    return new MockResponse().setBody("{'records':[" + record + "],'cursor':'c'" + more + "}");
  }
}
