package dev.synod.client;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import okhttp3.Response;
import okhttp3.WebSocket;
import okhttp3.WebSocketListener;
import okhttp3.mockwebserver.Dispatcher;
import okhttp3.mockwebserver.MockResponse;
import okhttp3.mockwebserver.MockWebServer;
import okhttp3.mockwebserver.RecordedRequest;
import okio.ByteString;

/** Answers each subscription with one record, and keeps the frames that come. */
final class FakeBroker implements AutoCloseable {
  final BlockingQueue<JsonObject> frames = new LinkedBlockingQueue<>();

  /** Gets a permit for each socket that the client has broken off. */
  final Semaphore closed = new Semaphore(0);

  private final MockWebServer server = new MockWebServer();

  FakeBroker() throws IOException {
    server.setDispatcher(
        new Dispatcher() {
          @Override
          public MockResponse dispatch(RecordedRequest request) {
            return new MockResponse().withWebSocketUpgrade(new OneRecord());
          }
        });
    server.start();
  }

  int socketCount() {
    return server.getRequestCount();
  }

  List<String> urls() {
    return List.of(server.url("/").toString());
  }

  @Override
  public void close() throws IOException {
    server.close();
  }

  private final class OneRecord extends WebSocketListener {
    @Override
    public void onMessage(WebSocket socket, ByteString message) {
      JsonObject frame = JsonParser.parseString(message.substring(Integer.BYTES).utf8()).getAsJsonObject();
      frames.add(frame);
      if (frame.get("type").getAsString().equals("subscribe")) {
        String record = "{'topic':'t','partition':0,'offset':0,'timestamp':'2026-01-31T12:00:00Z'}";
        String answer = "{'type':'records','sid':" + frame.get("sid") + ",'cursor':'c','records':[" + record + "]}";
        socket.send(Frames.encode(JsonParser.parseString(answer).getAsJsonObject()));
      }
    }

    @Override
    public void onFailure(WebSocket socket, Throwable cause, Response response) {
      closed.release();
    }

    @Override
    public void onClosing(WebSocket socket, int code, String reason) {
      socket.close(code, reason);
    }
  }
}
