package dev.synod.client;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import dev.synod.client.Frames.Frame;
import java.util.Locale;
import java.util.function.LongConsumer;
import okhttp3.HttpUrl;
import okhttp3.OkHttpClient;

/** The subscription to a group, across as many sessions and brokers as it takes. The lock of its GroupConsumer guards it. */
final class GroupLink {
  private static final long GRANT_BYTES = 1 << 20;

  /** Joining may have to wait for an election. */
  private static final long JOIN_MS = 15_000;

  /** Heartbeats come at least every 15 s, however long the lease is. */
  private static final long SILENCE_MS_MAX = 40_000;

  private final Brokers brokers;
  private final OkHttpClient connections;
  private final String topic;
  private final LongConsumer onDisconnected;

  /** Takes on the mode and the member id that the broker reports. */
  private Group group;

  private Session session;
  private boolean isSubscribed;
  private boolean hasUnsubscribed;
  private int brokerIndex;
  private int failures;
  private long connectAtMs = Long.MIN_VALUE;
  private long heardAtMs;
  private long leaseMs;

  // The credit that this session has been granted and has not used yet.
  private long creditRecords;
  private long creditBytes;

  /** The listener gets the time before which no other member can get this member's partitions. */
  GroupLink(Brokers brokers, OkHttpClient connections, String topic, Group group, LongConsumer onDisconnected) {
    this.brokers = brokers;
    this.connections = connections.newBuilder().socketFactory(new NoDelaySockets(connections.socketFactory())).build();
    this.topic = topic;
    this.group = group;
    this.onDisconnected = onDisconnected;
  }

  Group.Mode mode() {
    return group.mode();
  }

  /** Null between two connections. */
  Session session() {
    return session;
  }

  void connectIfDue(long nowMs) {
    if (session != null || nowMs < connectAtMs) {
      return;
    }
    heardAtMs = nowMs;
    creditRecords = 0;
    creditBytes = 0;
    hasUnsubscribed = false;
    String mode = mode() == null ? null : mode().name().toLowerCase(Locale.ROOT);
    JsonObject subscribe = Session.frame("subscribe", "id", Session.SID, "topic", topic, "from", group.from());
    subscribe.add("group", Frames.object("name", group.name(), "mode", mode, "member", group.member()));
    subscribe.add("credit", Frames.object("records", 0, "bytes", 0));
    session = new Session(connections, broker(), subscribe, null);
  }

  /** Drops the frame if the client is not subscribed. */
  void send(JsonObject frame) {
    if (isSubscribed && !hasUnsubscribed) {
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

  /** Has an effect once per subscribed session. */
  void unsubscribe(boolean countsAttempts) {
    send(Session.frame("unsubscribe", "id", "end", "rest", countsAttempts ? null : "released"));
    hasUnsubscribed = isSubscribed;
  }

  void onFrame(Frame frame, long nowMs) {
    heardAtMs = nowMs;
    creditRecords -= frame.records().size();
    frame.records().forEach(record -> creditBytes -= record.size());
    if (frame.type().equals("subscribed")) {
      joined(frame.header());
    } else if (frame.type().equals("heartbeat")) {
      for (JsonElement each : frame.header().getAsJsonArray("subs")) {
        if (each.getAsJsonObject().get("leaseMs") instanceof JsonPrimitive changed) {
          leaseMs = changed.getAsLong();
        }
      }
    }
  }

  void dropIfSilent(long nowMs) {
    long limitMs = isSubscribed ? Math.min(leaseMs / 2, SILENCE_MS_MAX) : JOIN_MS;
    if (session != null && nowMs - heardAtMs >= limitMs) {
      recover(new NoAnswer(broker() + " sent nothing for " + limitMs + " ms.", true, null), nowMs);
    }
  }

  /** Switches to the next broker and backs off. Throws the failure if reconnecting cannot help. */
  void recover(SynodException failure, long nowMs) {
    if (!Session.isPassing(failure)) {
      throw failure;
    }
    session.close();
    session = null;
    if (isSubscribed) {
      isSubscribed = false;
      onDisconnected.accept(heardAtMs + leaseMs / 2);
    } else {
      String prefix = failure instanceof SynodProblem ? broker() + " reports " : "";
      brokers.reachability.failed(broker(), prefix + failure.getMessage());
    }
    brokerIndex = (brokerIndex + 1) % brokers.urls.size();
    connectAtMs = nowMs + Brokers.pauseMs(++failures, failure);
  }

  private void joined(JsonObject subscribed) {
    if (!subscribed.has("mode")) {
      throw new SynodException(broker() + " does not support consumer groups. Upgrade it.", null);
    }
    group = group.withMode(Group.Mode.valueOf(subscribed.get("mode").getAsString().toUpperCase(Locale.ROOT)));
    group = group.withMember(subscribed.has("member") ? subscribed.get("member").getAsString() : null);
    leaseMs = subscribed.get("leaseMs").getAsLong();
    isSubscribed = true;
    failures = 0;
    brokers.reachability.reached();
  }

  private HttpUrl broker() {
    return brokers.urls.get(brokerIndex);
  }
}
