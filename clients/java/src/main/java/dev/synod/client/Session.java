package dev.synod.client;

import com.google.gson.JsonObject;
import dev.synod.client.Frames.Frame;
import java.time.Duration;
import java.util.concurrent.BlockingDeque;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.concurrent.TimeUnit;

/** One subscription on one socket, with its buffered frames. */
final class Session {
  /** The sid of a group's subscription, which is alone on its socket. */
  static final String SID = "a";

  final FrameSocket socket;
  final String sid;
  final JsonObject subscribe;
  private final Credit credit;

  /** Frames, followed by the SynodException that ended the session. The credit bounds it, so the socket never has to wait. */
  private final BlockingDeque<Object> waiting = new LinkedBlockingDeque<>();

  private volatile boolean needsOtherBroker;
  private long takenRecords;
  private long takenBytes;

  /** Only {@code done} needs the credit. */
  Session(FrameSocket socket, String sid, JsonObject subscribe, Credit credit) {
    this.socket = socket;
    this.sid = sid;
    this.subscribe = subscribe;
    this.credit = credit;
    subscribe.addProperty("id", sid);
    subscribe.addProperty("sid", sid);
  }

  /** Builds a frame of a group's subscription from alternating names and values. */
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
    send(Frames.object("type", "credit", "sid", sid, "records", records, "bytes", bytes));
  }

  /** A closed connection is reported by {@code next}, after the buffered frames. */
  void send(JsonObject frame) {
    socket.send(frame);
  }

  /** Ends the subscription. A member of a group keeps its leases. Also wakes a thread that waits in {@code next}. */
  void close() {
    end(new NoResponse("The session was closed.", true, null));
  }

  /** Reports whether the broker cannot serve this subscription, although it may serve the socket's others. */
  boolean needsOtherBroker() {
    return needsOtherBroker;
  }

  void receive(Frame frame) {
    switch (frame.type()) {
      case "subscribed", "events", "complete" -> waiting.add(frame);
      case "records" -> {
        // A frame without records costs no credit, so those must not pile up.
        if (!frame.records().isEmpty() || waiting.isEmpty() || subscribe.has("group")) {
          waiting.add(frame);
        }
      }
      case "error" -> {
        needsOtherBroker = frame.problem().status() >= 500;
        end(frame.problem());
      }
      default -> {
        // A group's consumer reads continuously. For other readers, heartbeats would pile up.
        if (subscribe.has("group")) {
          waiting.add(frame);
        } else if (frame.type().equals("reset")) {
          end(SynodProblem.trimmed(frame.header().get("lost").getAsLong()));
        }
      }
    }
  }

  /** Only the first reason counts. */
  void end(SynodException why) {
    if (socket.remove(this)) {
      waiting.add(why);
    }
  }
}
