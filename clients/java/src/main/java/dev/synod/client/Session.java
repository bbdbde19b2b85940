package dev.synod.client;

import com.google.gson.JsonObject;
import dev.synod.client.Frames.Frame;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.BlockingDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.concurrent.TimeUnit;
import okhttp3.HttpUrl;
import okhttp3.OkHttpClient;
import okhttp3.Request;
import okhttp3.Response;
import okhttp3.WebSocket;
import okhttp3.WebSocketListener;
import okio.ByteString;

/**
 * One WebSocket with one subscription and its buffered frames. An OkHttp thread reads continuously, so pings are
 * answered even for a slow consumer.
 */
final class Session extends WebSocketListener {
  static final String SID = "a";

  /** If an auth frame with this id fails, the session continues until the old token expires. */
  private static final String RENEWAL_ID = "renewal";

  /** The id of the pings for Liveness. Their pongs are not passed on, because a consumer counts those of its own pings. */
  private static final String LIVENESS_ID = "alive";

  private static final long OPEN_TIMEOUT_MS = 5_000;
  private static final long PING_INTERVAL_MS = 20_000;
  private static final long CLOSE_TIMEOUT_MS = 1_000;
  private static final int NORMAL_CLOSURE = 1000;
  private static final int NEVER_AGAIN_FROM = 4500;
  private static final int NEVER_AGAIN_TO = 4599;
  private static final int PROBLEM_BYTES_MAX = 1 << 20;

  private final HttpUrl url;
  private final Liveness liveness;
  private final Credit credit;
  private final JsonObject subscribe;
  private final WebSocket socket;
  private final Executor background;

  /** Null unless the client has a token function. */
  private final Credentials credentials;

  private volatile String token;
  private final CompletableFuture<Void> ended = new CompletableFuture<>();

  /** Frames, followed by the SynodException that ended the session. Bounded by the credit. */
  private final BlockingDeque<Object> waiting = new LinkedBlockingDeque<>();

  private long takenRecords;
  private long takenBytes;

  /** Starts to connect. Errors are reported by {@code next}. Only {@code done} needs the credit. */
  Session(OkHttpClient connections, Liveness broker, JsonObject subscribe, Credit credit) {
    this.url = broker.url;
    this.liveness = broker;
    this.credit = credit;
    this.subscribe = subscribe;
    this.credentials = Credentials.renewableOf(connections);
    this.background = connections.dispatcher().executorService();
    OkHttpClient client =
        connections
            .newBuilder()
            .connectTimeout(OPEN_TIMEOUT_MS, TimeUnit.MILLISECONDS)
            .readTimeout(OPEN_TIMEOUT_MS, TimeUnit.MILLISECONDS)
            .pingInterval(PING_INTERVAL_MS, TimeUnit.MILLISECONDS)
            .build();
    HttpUrl at = url.newBuilder().addPathSegments("v1/ws").build();
    Request request = new Request.Builder().url(at).header("Sec-WebSocket-Protocol", Frames.SUBPROTOCOL).build();
    socket = client.newWebSocket(request, this);
  }

  /** Builds a frame of the subscription from alternating names and values. */
  static JsonObject frame(String type, Object... fields) {
    JsonObject frame = Frames.object(fields);
    frame.addProperty("type", type);
    frame.addProperty("sid", SID);
    return frame;
  }

  /** Reports whether the error is transient, so that the reader should try another broker. */
  static boolean isPassing(SynodException failure) {
    if (failure instanceof SynodProblem problem) {
      return problem.isRetryable() || problem.status() >= 500;
    }
    return failure instanceof NoResponse;
  }

  /** Returns the next frame. Buffered frames come before the error that ended the session. */
  Frame next() {
    return next(null);
  }

  /** The same, or null if nothing arrives within the timeout. A null timeout waits forever. */
  Frame next(Duration timeout) {
    try {
      Object next = timeout == null ? waiting.take() : waiting.poll(timeout.toNanos(), TimeUnit.NANOSECONDS);
      if (next instanceof SynodException end) {
        waiting.addFirst(end);
        throw end;
      }
      return (Frame) next;
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new SynodException("The thread was interrupted.", interrupted);
    }
  }

  /** Returns the credit of a consumed record. Credit is sent once half of it has been consumed. */
  void done(int size) {
    takenRecords++;
    takenBytes += size;
    if (takenRecords * 2 < credit.records() && takenBytes * 2 < credit.bytes()) {
      return;
    }
    grant(takenRecords, takenBytes);
    takenRecords = 0;
    takenBytes = 0;
  }

  /** Allows the broker to send this much more. */
  void grant(long records, long bytes) {
    send(frame("credit", "records", records, "bytes", bytes));
  }

  /** A closed connection is reported by {@code next}, after the buffered frames. */
  void send(JsonObject frame) {
    socket.send(Frames.encode(frame));
  }

  /** Sends a close frame, which makes a member leave its group, and waits briefly for the broker's. */
  void closeNormally() {
    socket.close(NORMAL_CLOSURE, null);
    ended.completeOnTimeout(null, CLOSE_TIMEOUT_MS, TimeUnit.MILLISECONDS).join();
    close();
  }

  /** Breaks the connection, so a consumer keeps its leases. Also wakes a thread that waits in {@code next}. */
  void close() {
    socket.cancel();
    waiting.add(new NoResponse("The session was closed.", true, null));
  }

  @Override
  public void onOpen(WebSocket opened, Response response) {
    token = credentials == null ? null : Credentials.sentFor(response);
    opened.send(Frames.encode(subscribe));
    Liveness.Waiter waiter =
        new Liveness.Waiter(
            () -> opened.send(Frames.encode(Frames.object("type", "ping", "id", LIVENESS_ID))),
            () -> end(opened, new NoResponse(url + " has stopped responding.", true, null)));
    liveness.watch(waiter);
    ended.thenRun(() -> liveness.unwatch(waiter));
  }

  @Override
  public void onMessage(WebSocket from, ByteString message) {
    liveness.heard();
    Frame frame;
    try {
      frame = Frames.decode(message);
      if (frame.header().has("id") && frame.header().get("id").getAsString().equals(LIVENESS_ID)) {
        return;
      }
      switch (frame.type()) {
        case "subscribed", "events", "complete" -> waiting.add(frame);
        case "records" -> {
          // A frame without records costs no credit, so those must not pile up.
          if (!frame.records().isEmpty() || waiting.isEmpty() || subscribe.has("group")) {
            waiting.add(frame);
          }
        }
        case "goaway" -> end(from, new NoResponse("The broker stops.", true, null));
        case "error" -> onError(from, frame.header());
        case "expiring" -> background.execute(() -> renew(from));
        default -> {
          // A group's consumer reads continuously. For other readers, heartbeats would pile up.
          if (subscribe.has("group")) {
            waiting.add(frame);
          } else if (frame.type().equals("reset")) {
            end(from, SynodProblem.trimmed(frame.header().get("lost").getAsLong()));
          }
        }
      }
    } catch (RuntimeException noFrame) {
      // A malformed frame comes from a proxy or a faulty broker.
      end(from, new NoResponse("Malformed frame.", true, noFrame));
    } catch (Error fault) {
      // This kills the thread, so the consumer would otherwise wait forever.
      end(from, new SynodException("The frame cannot be decoded.", fault));
      throw fault;
    }
  }

  @Override
  public void onMessage(WebSocket from, String message) {
    end(from, new NoResponse("Unexpected text message.", true, null));
  }

  @Override
  public void onClosing(WebSocket closing, int code, String reason) {
    String sentence = "The session ended with " + code + " " + reason;
    // These close codes mean that reconnecting will not help.
    boolean isForGood = code >= NEVER_AGAIN_FROM && code <= NEVER_AGAIN_TO;
    end(closing, isForGood ? new SynodException(sentence, null) : new NoResponse(sentence, true, null));
  }

  @Override
  public void onFailure(WebSocket failed, Throwable cause, Response response) {
    if (response != null && response.code() >= 300) {
      end(failed, problemOf(response));
    } else {
      end(failed, new NoResponse(url + " cannot be reached, or broke off.", true, cause));
    }
  }

  private void onError(WebSocket from, JsonObject error) {
    SynodProblem problem = new SynodProblem(error.getAsJsonObject("problem"));
    if (error.has("id") && error.get("id").getAsString().equals(RENEWAL_ID)) {
      warnOfRenewal(problem);
    } else if (credentials != null && problem.code().equals("token-expired")) {
      // The next handshake gets a new token, and ends the subscription if that does not help.
      end(from, new NoResponse("The token has expired.", true, null));
    } else {
      end(from, problem);
    }
  }

  private void renew(WebSocket open) {
    try {
      if (credentials != null) {
        token = credentials.replace(token);
        open.send(Frames.encode(Frames.object("type", "auth", "id", RENEWAL_ID, "token", token)));
      }
    } catch (IOException failure) {
      warnOfRenewal(failure);
    }
  }

  private static void warnOfRenewal(Exception reason) {
    Log.warn("The token of a session was not renewed. " + reason.getMessage(), null);
  }

  private SynodProblem problemOf(Response response) {
    try {
      return SynodProblem.of(response.code(), response.peekBody(PROBLEM_BYTES_MAX).string(), url.toString());
    } catch (IOException | IllegalStateException cause) {
      return SynodProblem.of(response.code(), "", url.toString());
    }
  }

  private void end(WebSocket from, SynodException why) {
    waiting.add(why);
    from.cancel();
    ended.complete(null);
  }
}
