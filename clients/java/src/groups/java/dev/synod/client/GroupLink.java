package dev.synod.client;

import com.google.gson.JsonObject;
import dev.synod.client.Frames.Frame;
import java.util.Locale;
import java.util.function.LongConsumer;
import okhttp3.HttpUrl;
import okhttp3.OkHttpClient;

/**
 * The subscription to a group, across as many sessions and brokers as it takes. The lock of its GroupConsumer guards it, and only the
 * consumer's own thread replaces the session.
 */
final class GroupLink {
  private static final long GRANT_BYTES = 1 << 20;

  /** Joining may have to wait for an election. */
  private static final long JOIN_MS = 15_000;

  /** Heartbeats come at least every 15 s, however long the lease is. */
  private static final long SILENCE_MS_MAX = 40_000;

  private final Brokers brokers;
  private final Connector connector;
  private final String topic;
  private final Selection selection;
  private final Notices notices;
  private final LongConsumer onDisconnected;

  /** Takes on the mode and the member id that the broker reports. */
  private Group group;

  /** With this, a reconnect cannot create the group again. */
  private String groupId;

  private String topicId;
  private long leaseMs;
  private long timeoutMs = Long.MAX_VALUE;

  private Session session;
  private boolean isSubscribed;
  private boolean isDraining;
  private boolean hasLeft;
  private boolean isClosed;
  private int failures;
  private long connectAtMs = Long.MIN_VALUE;

  /** When the last frame arrived, plus the time since then in which this process did not listen. */
  private long heardAtMs;

  private long silentSinceMs;
  private long pingedAtMs;

  // The pings and pongs of this session. The frames before pong number doubtedUntil may be out of date.
  private long pingCount;
  private long pongCount;
  private long doubtedUntil;

  // The credit that this session has been granted and has not used yet.
  private long creditRecords;
  private long creditBytes;

  GroupLink(
      Brokers brokers,
      OkHttpClient connections,
      String topic,
      Selection selection,
      Group group,
      Notices notices,
      LongConsumer onDisconnected) {
    this.brokers = brokers;
    this.connector = new Connector(brokers, connections);
    this.topic = topic;
    this.selection = selection;
    this.group = group;
    this.notices = notices;
    this.onDisconnected = onDisconnected;
  }

  Group.Mode mode() {
    return group.mode();
  }

  String topicId() {
    return topicId;
  }

  long leaseMs() {
    return leaseMs;
  }

  /** The time limit of the group, or Long.MAX_VALUE. */
  long timeoutMs() {
    return timeoutMs;
  }

  /** Null between two connections. */
  Session session() {
    return session;
  }

  boolean isSubscribed() {
    return isSubscribed;
  }

  /** Subscribed, and no frames from before a stall of this process wait in the session. */
  boolean isCurrent() {
    return isSubscribed && pongCount >= doubtedUntil;
  }

  boolean isClosed() {
    return isClosed;
  }

  /** Without a subscription: when the last one was last heard. */
  long silentSinceMs() {
    return silentSinceMs;
  }

  void connectIfDue(long nowMs) {
    if (session != null || isClosed || nowMs < connectAtMs) {
      return;
    }
    heardAtMs = nowMs;
    creditRecords = 0;
    creditBytes = 0;
    pingCount = 0;
    pongCount = 0;
    doubtedUntil = 0;
    hasLeft = false;
    String mode = mode() == null ? null : mode().name().toLowerCase(Locale.ROOT);
    JsonObject subscribe = Session.frame("subscribe", "topic", topic, "from", group.from(), "selection", selection.members());
    subscribe.add("group", Frames.object("name", group.name(), "id", groupId, "mode", mode, "member", group.member()));
    subscribe.add("credit", Frames.object("records", 0, "bytes", 0));
    session = connector.open(subscribe, null);
  }

  /** Drops the frame if the client is not subscribed. */
  void send(JsonObject frame) {
    if (isSubscribed && !hasLeft) {
      session.send(frame);
    }
  }

  /** Tops up the broker's credit to this many records. */
  void request(int count) {
    long records = Math.max(0, count - creditRecords);
    long bytes = GRANT_BYTES - creditBytes;
    if (isSubscribed && count > 0 && (records > 0 || bytes > 0)) {
      creditRecords += records;
      creditBytes += bytes;
      session.grant(records, bytes);
    }
  }

  /** For a busy process, in which the thread that answers the broker's pings may be late. */
  void showLife(long nowMs) {
    if (nowMs - pingedAtMs >= leaseMs / 6) {
      ping(nowMs);
    }
  }

  /** This process was blocked. The link is current again once the broker has answered a ping. */
  void doubt(long nowMs) {
    ping(nowMs);
    doubtedUntil = pingCount;
  }

  /** Asks for no more records, in this session and all later ones. */
  void drain() {
    isDraining = true;
    send(Session.frame("drain"));
  }

  /** The broker replies with {@code end} once all acks are durable. Has an effect once per subscribed session. */
  void leave() {
    send(Session.frame("unsubscribe", "id", "end", "rest", "released"));
    hasLeft = isSubscribed;
  }

  void onFrame(Frame frame, long nowMs) {
    heardAtMs = nowMs;
    creditRecords -= frame.records().size();
    frame.records().forEach(record -> creditBytes -= record.size());
    switch (frame.type()) {
      case "subscribed" -> joined(frame.header(), nowMs);
      case "heartbeat" -> frame.header().getAsJsonArray("subs").forEach(each -> configure(each.getAsJsonObject()));
      case "pong" -> pongCount++;
      default -> {}
    }
  }

  /** Reconnects if the broker has been silent for too long. For the last {@code deafMs}, this process did not listen. */
  void dropIfSilent(long nowMs, long deafMs) {
    long limitMs = isSubscribed ? Math.min(leaseMs / 2, SILENCE_MS_MAX) : JOIN_MS;
    heardAtMs = Math.min(nowMs, heardAtMs + deafMs);
    if (session != null && nowMs - heardAtMs >= limitMs) {
      drop("sent nothing for " + limitMs + " ms", nowMs);
    }
  }

  /** Reconnects, and keeps the leases. */
  void drop(String fault, long nowMs) {
    recover(new NoResponse(connector.broker() + " " + fault + ".", true, null), nowMs);
  }

  /** Switches to the next broker and backs off. Throws the failure if reconnecting cannot help. */
  void recover(SynodException failure, long nowMs) {
    HttpUrl broker = connector.broker();
    connector.moveOn(failure);
    session.close();
    session = null;
    if (Credentials.isInvalid(failure)) {
      notices.log(() -> brokers.reachability.lacksToken(failure));
    }
    if (isSubscribed) {
      isSubscribed = false;
      silentSinceMs = heardAtMs;
      onDisconnected.accept(nowMs);
    } else if (Session.isPassing(failure)) {
      String prefix = failure instanceof SynodProblem ? broker + " reports " : "";
      notices.log(() -> brokers.reachability.failed(broker, prefix + failure.getMessage()));
    }
    connectAtMs = nowMs + Brokers.pauseMs(++failures, failure);
  }

  /** Ends the subscription without leaving the group. */
  void close() {
    if (session != null) {
      session.close();
    }
    session = null;
    isSubscribed = false;
    isClosed = true;
  }

  private void joined(JsonObject subscribed, long nowMs) {
    if (!subscribed.has("mode")) {
      throw new SynodException(connector.broker() + " does not support consumer groups. Upgrade it.", null);
    }
    group = group.withMode(Group.Mode.valueOf(subscribed.get("mode").getAsString().toUpperCase(Locale.ROOT)));
    if (subscribed.has("member")) {
      group = group.withMember(subscribed.get("member").getAsString());
    }
    groupId = subscribed.get("groupId").getAsString();
    topicId = subscribed.get("topicId").getAsString();
    configure(subscribed);
    isSubscribed = true;
    connector.subscribed();
    pingedAtMs = nowMs;
    failures = 0;
    if (isDraining) {
      drain();
    }
    notices.log(brokers.reachability::reached);
  }

  private void configure(JsonObject times) {
    leaseMs = times.has("leaseMs") ? times.get("leaseMs").getAsLong() : leaseMs;
    timeoutMs = times.has("timeoutMs") ? times.get("timeoutMs").getAsLong() : Long.MAX_VALUE;
  }

  private void ping(long nowMs) {
    if (isSubscribed) {
      pingedAtMs = nowMs;
      pingCount++;
      session.send(Frames.object("type", "ping"));
    }
  }
}
