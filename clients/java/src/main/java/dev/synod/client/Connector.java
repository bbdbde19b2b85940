package dev.synod.client;

import com.google.gson.JsonObject;
import okhttp3.HttpUrl;
import okhttp3.OkHttpClient;

/** Opens the successive sessions of one subscription, and decides whether another one can help. Only one thread uses it. */
final class Connector {
  private final Brokers brokers;
  private final OkHttpClient connections;

  /** Null unless the client has a token function. */
  private final Credentials credentials;

  /** Independent of the broker that the client's calls use. */
  private int brokerIndex;

  private Session latest;
  private boolean hasEverSubscribed;

  /** Keeps a subscription that one broker cannot serve from returning to the socket that the others have there. */
  private boolean isPinned;

  /** 0, or the number of the last token that was asked for before a broker said {@code forbidden}. */
  private long staleToken;

  Connector(Brokers brokers, OkHttpClient connections) {
    this.brokers = brokers;
    this.connections = connections;
    this.credentials = Credentials.renewableOf(connections);
  }

  boolean hasTokenFunction() {
    return credentials != null;
  }

  HttpUrl broker() {
    return brokers.urls.get(brokerIndex);
  }

  /** Starts to subscribe. Errors are reported by the session's {@code next}. */
  Session open(JsonObject subscribe, Credit credit) {
    isPinned |= latest != null && latest.needsOtherBroker();
    // A member of a group needs its own socket, because it breaks the connection to keep its leases.
    latest = subscribe.has("group") ? onNewSocket(subscribe, credit) : onSharedSocket(subscribe, credit);
    brokerIndex = latest.socket.brokerIndex;
    latest.socket.start(latest, staleToken);
    return latest;
  }

  void subscribed() {
    hasEverSubscribed = true;
    isPinned = false;
    staleToken = 0;
  }

  /** Switches to the next broker. Throws the failure if another session cannot help. */
  void moveOn(SynodException failure) {
    // A function whose very first tokens have already expired is a mistake in the program, and no outage.
    if (!hasEverSubscribed && failure instanceof SynodProblem problem && problem.code().equals("token-expired")) {
      throw failure;
    }
    if (hasTokenFunction() && Credentials.isInvalid(failure)) {
      // An invalid token says nothing about the grant, so it does not count as the one attempt after forbidden.
      staleToken = staleToken == 0 ? 0 : credentials.askCount();
    } else if (hasTokenFunction() && Credentials.isInsufficient(failure) && staleToken == 0) {
      staleToken = credentials.askCount();
    } else if (!Session.isPassing(failure)) {
      staleToken = 0;
      throw failure;
    }
    brokerIndex = (brokerIndex + 1) % brokers.urls.size();
  }

  private Session onSharedSocket(JsonObject subscribe, Credit credit) {
    synchronized (brokers.sockets) {
      brokers.sockets.removeIf(FrameSocket::isRetired);
      for (FrameSocket each : brokers.sockets) {
        Session added = !isPinned || each.brokerIndex == brokerIndex ? each.add(subscribe, credit) : null;
        if (added != null) {
          return added;
        }
      }
      Session first = onNewSocket(subscribe, credit);
      brokers.sockets.add(first.socket);
      return first;
    }
  }

  private Session onNewSocket(JsonObject subscribe, Credit credit) {
    return new FrameSocket(brokers, connections, brokerIndex).add(subscribe, credit);
  }
}
