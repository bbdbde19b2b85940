package dev.synod.client;

import com.google.gson.JsonObject;
import dev.synod.client.Credentials.Credential;
import dev.synod.client.Frames.Frame;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import okhttp3.HttpUrl;
import okhttp3.OkHttpClient;
import okhttp3.Request;
import okhttp3.Response;
import okhttp3.WebSocket;
import okhttp3.WebSocketListener;
import okio.ByteString;

/**
 * One WebSocket, which closes with its last session. An OkHttp thread reads continuously, so pings are answered even for a slow
 * consumer, and no consumer waits for another one.
 */
final class FrameSocket extends WebSocketListener {
  /** The most that a broker allows on one socket. */
  private static final int SUBSCRIPTIONS_MAX = 64;

  /**
   * Begins the id of an auth frame. The sid of the session that needs the new token follows, if there is one. If the frame fails,
   * the socket continues until its old token expires.
   */
  private static final String RENEWAL_ID = "renewal";

  /** The id of the pings for Liveness. Their pongs are not passed on, because a consumer counts those of its own pings. */
  private static final String LIVENESS_ID = "alive";

  private static final long OPEN_TIMEOUT_MS = 5_000;
  private static final long PING_INTERVAL_MS = 20_000;
  private static final long CLOSE_TIMEOUT_MS = 1_000;
  private static final int NORMAL_CLOSURE = 1000;
  private static final int UNAUTHENTICATED = 4501;
  private static final int NEVER_AGAIN_FROM = 4500;
  private static final int NEVER_AGAIN_TO = 4599;
  private static final int PROBLEM_BYTES_MAX = 1 << 20;

  final int brokerIndex;
  private final HttpUrl url;
  private final Liveness liveness;
  private final Reachability reachability;
  private final OkHttpClient connections;

  /** Null unless the client has a token function. */
  private final Credentials credentials;

  /** The number of the newest token that the broker was given. */
  private final AtomicLong tokenNumber = new AtomicLong();

  private final CompletableFuture<Void> ended = new CompletableFuture<>();

  // This object's lock guards the rest.

  /** By their sid, which is never reused, and also serves as the id of their requests. */
  private final Map<String, Session> sessions = new HashMap<>();

  private WebSocket socket;
  private long sidCount;
  private boolean isRetired;

  /** The sid of the last subscribe frame that the broker has come to. */
  private volatile String latestSid = "";

  FrameSocket(Brokers brokers, OkHttpClient connections, int brokerIndex) {
    this.brokerIndex = brokerIndex;
    this.url = brokers.urls.get(brokerIndex);
    this.liveness = brokers.liveness.get(url);
    this.reachability = brokers.reachability;
    this.connections = connections;
    this.credentials = Credentials.renewableOf(connections);
  }

  /** Returns null if the socket cannot take another session. The first one makes it connect. */
  synchronized Session add(JsonObject subscribe, Credit credit) {
    if (isRetired || sessions.size() == SUBSCRIPTIONS_MAX) {
      return null;
    }
    Session added = new Session(this, subscribe.has("group") ? Session.SID : Long.toString(++sidCount), subscribe, credit);
    sessions.put(added.sid, added);
    if (socket == null) {
      socket = connect();
    }
    return added;
  }

  /** Subscribes. Unless {@code staleToken} is 0, the broker first gets a token with a higher number. */
  void start(Session session, long staleToken) {
    if (staleToken == 0) {
      subscribe(session);
      return;
    }
    Feed.inBackground(
        "synod-token",
        () -> {
          renew(staleToken, session.sid);
          subscribe(session);
        });
  }

  /** Returns false if the session was removed before. */
  synchronized boolean remove(Session session) {
    if (sessions.remove(session.sid) == null) {
      return false;
    }
    if (sessions.isEmpty()) {
      retire();
      socket.cancel();
    } else {
      // This is queued under the lock, so that the broker frees the place before the next session claims it.
      send(Frames.object("type", "unsubscribe", "id", session.sid, "sid", session.sid));
    }
    return true;
  }

  /** Reports whether the socket will never take a session again. */
  synchronized boolean isRetired() {
    return isRetired;
  }

  /** Queues a frame, also before the socket has opened. */
  synchronized void send(JsonObject frame) {
    socket.send(Frames.encode(frame));
  }

  /** Sends a close frame, which makes a member leave its group, and waits briefly for the broker's. */
  void closeNormally() {
    synchronized (this) {
      socket.close(NORMAL_CLOSURE, null);
    }
    ended.completeOnTimeout(null, CLOSE_TIMEOUT_MS, TimeUnit.MILLISECONDS).join();
    addressees("").forEach(Session::close);
  }

  @Override
  public void onOpen(WebSocket opened, Response response) {
    Credential sent = response.request().tag(Credential.class);
    tokenNumber.accumulateAndGet(sent == null ? 0 : sent.number(), Math::max);
    Liveness.Waiter waiter =
        new Liveness.Waiter(
            () -> opened.send(Frames.encode(Frames.object("type", "ping", "id", LIVENESS_ID))),
            () -> end(new NoResponse(url + " has stopped responding.", true, null)));
    liveness.watch(waiter);
    ended.thenRun(() -> liveness.unwatch(waiter));
  }

  @Override
  public void onMessage(WebSocket from, ByteString message) {
    liveness.heard();
    try {
      route(Frames.decode(message));
    } catch (RuntimeException noFrame) {
      // A malformed frame comes from a proxy or a faulty broker.
      end(new NoResponse("Malformed frame.", true, noFrame));
    } catch (Error fault) {
      // This kills the thread, so the consumer would otherwise wait forever.
      end(new SynodException("The frame cannot be decoded.", fault));
      throw fault;
    }
  }

  @Override
  public void onMessage(WebSocket from, String message) {
    end(new NoResponse("Unexpected text message.", true, null));
  }

  @Override
  public void onClosing(WebSocket closing, int code, String reason) {
    String sentence = "The session ended with " + code + " " + reason;
    // These close codes mean that reconnecting will not help.
    boolean isForGood = code >= NEVER_AGAIN_FROM && code <= NEVER_AGAIN_TO && (code != UNAUTHENTICATED || credentials == null);
    end(isForGood ? new SynodException(sentence, null) : new NoResponse(sentence, true, null));
  }

  @Override
  public void onFailure(WebSocket failed, Throwable cause, Response response) {
    if (response != null && response.code() >= 300) {
      end(problemOf(response));
    } else {
      end(new NoResponse(url + " cannot be reached, or broke off.", true, cause));
    }
  }

  private WebSocket connect() {
    OkHttpClient client =
        connections
            .newBuilder()
            .socketFactory(new NoDelaySockets(connections.socketFactory()))
            .connectTimeout(OPEN_TIMEOUT_MS, TimeUnit.MILLISECONDS)
            .readTimeout(OPEN_TIMEOUT_MS, TimeUnit.MILLISECONDS)
            .pingInterval(PING_INTERVAL_MS, TimeUnit.MILLISECONDS)
            .build();
    HttpUrl at = url.newBuilder().addPathSegments("v1/ws").build();
    Request request = new Request.Builder().url(at).header("Sec-WebSocket-Protocol", Frames.SUBPROTOCOL).build();
    return client.newWebSocket(request, this);
  }

  /**
   * An invalid subscribe frame ends the whole socket with an error that has no sid. So a ping goes ahead of each one but the first,
   * and the last pong shows whose fault it was.
   */
  private synchronized void subscribe(Session session) {
    if (!sessions.containsKey(session.sid)) {
      return;
    }
    if (latestSid.isEmpty()) {
      latestSid = session.sid;
    } else {
      send(Frames.object("type", "ping", "id", session.sid));
    }
    send(session.subscribe);
  }

  private void route(Frame frame) {
    String id = frame.text("id");
    String sid = frame.header().has("sid") ? frame.text("sid") : id;
    if (id.startsWith(RENEWAL_ID)) {
      onRenewal(id.substring(RENEWAL_ID.length()), frame);
    } else if (frame.type().equals("expiring") && credentials != null) {
      Feed.inBackground("synod-token", () -> renew(tokenNumber.get(), ""));
    } else if (frame.type().equals("goaway")) {
      end(new NoResponse("The broker stops.", true, null));
    } else if (frame.type().equals("error") && credentials != null && frame.problem().code().equals("token-expired")) {
      // The next handshake gets a new token.
      end(new NoResponse("The token has expired.", true, null));
    } else if (frame.type().equals("error") && sid.isEmpty()) {
      onError(frame.problem());
    } else if (!id.equals(LIVENESS_ID)) {
      if (frame.type().equals("pong")) {
        latestSid = id;
      }
      addressees(sid).forEach(session -> session.receive(frame));
    }
  }

  /** The session with this sid, unless it has ended. A frame without a sid is for all, and a group gets every frame. */
  private synchronized List<Session> addressees(String sid) {
    if (sessions.containsKey(sid)) {
      return List.of(sessions.get(sid));
    }
    return sid.isEmpty() || sessions.containsKey(Session.SID) ? List.copyOf(sessions.values()) : List.of();
  }

  private void onError(SynodProblem problem) {
    if (problem.code().equals("invalid-field") || problem.code().equals("unknown-field")) {
      retire();
      addressees(latestSid).forEach(session -> session.end(problem));
      end(new NoResponse("The broker closed the socket because of another subscription.", true, null));
    } else {
      end(problem);
    }
  }

  /** Sends a token with a higher number. The broker checks it before it reads any later frame. */
  private void renew(long stale, String sid) {
    try {
      Credential token = credentials.newerThan(stale);
      tokenNumber.accumulateAndGet(token.number(), Math::max);
      send(Frames.object("type", "auth", "id", RENEWAL_ID + sid, "token", token.text()));
    } catch (IOException failure) {
      failRenewal(sid, new NoResponse(failure.getMessage(), false, null));
    }
  }

  private void onRenewal(String sid, Frame reply) {
    if (reply.type().equals("authenticated")) {
      credentials.accepted(tokenNumber.get());
    } else if (Credentials.isInsufficient(reply.problem())) {
      // The token is of another API key or subject, so it needs another socket. The other sessions can stay on this one.
      retire();
      failRenewal(sid, new NoResponse(reply.problem().getMessage(), false, null));
    } else {
      failRenewal(sid, reply.problem());
    }
  }

  private void failRenewal(String sid, SynodException why) {
    if (sid.isEmpty()) {
      Log.warn("The token of a session was not renewed. " + why.getMessage(), null);
    } else {
      reachability.lacksToken(why);
      addressees(sid).forEach(session -> session.end(why));
    }
  }

  private SynodProblem problemOf(Response response) {
    try {
      return SynodProblem.of(response.code(), response.peekBody(PROBLEM_BYTES_MAX).string(), url.toString());
    } catch (IOException | IllegalStateException cause) {
      return SynodProblem.of(response.code(), "", url.toString());
    }
  }

  private synchronized void retire() {
    isRetired = true;
  }

  private void end(SynodException why) {
    retire();
    addressees("").forEach(session -> session.end(why));
    ended.complete(null);
  }
}
