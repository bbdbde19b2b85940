package dev.synod.client;

import com.google.gson.JsonObject;
import java.time.OffsetDateTime;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import okhttp3.HttpUrl;
import okhttp3.Request;
import okhttp3.RequestBody;

/** The records that wait for their time in one topic. Each is appended exactly once when it is due. */
public final class Schedules {
  /**
   * Identifies a schedule, which is durable on a majority.
   * @param schedule its name
   * @param at when the record is due
   * @param duplicate whether an earlier attempt already stored it
   */
  public record Stored(String topic, String schedule, OffsetDateTime at, boolean duplicate) {
    private static Stored of(JsonObject said) {
      OffsetDateTime at = OffsetDateTime.parse(said.get("at").getAsString());
      return new Stored(said.get("topic").getAsString(), said.get("schedule").getAsString(), at, said.get("duplicate").getAsBoolean());
    }
  }

  /**
   * @param at when the record is due next
   * @param cron null unless the schedule is recurring, and so is {@code timeZone}
   * @param record in its HTTP form, such as {"key":"ada","value":7}; empty for a caller that may not read the topic
   */
  public record Schedule(String name, OffsetDateTime at, String cron, String timeZone, JsonObject record) {
    private static Schedule of(JsonObject said) {
      return new Schedule(take(said, "name"), OffsetDateTime.parse(take(said, "at")), take(said, "cron"), take(said, "timeZone"), said);
    }

    private static String take(JsonObject said, String name) {
      return said.has(name) ? said.remove(name).getAsString() : null;
    }
  }

  private final Calls calls;
  private final String topic;

  Schedules(Calls calls, String topic) {
    this.calls = calls;
    this.topic = topic;
  }

  /** Creates or replaces the schedule with this name. Its retries schedule nothing twice. */
  public Stored put(String name, NewRecord record, Timing timing) {
    return put(name, record, timing, UUID.randomUUID().toString());
  }

  /** A repeated call with the same key takes effect once, until 10 minutes after the schedule has ended. */
  public Stored put(String name, NewRecord record, Timing timing, String idempotencyKey) {
    RequestBody body = RequestBody.create(record.scheduled(timing), Calls.JSON);
    return Stored.of(calls.json(new Request.Builder().url(urlOf(name).build()).header("Idempotency-Key", idempotencyKey).put(body)));
  }

  /** Empty if there is none. A schedule without {@code cron} is gone once its record is appended. */
  public Optional<Schedule> get(String name) {
    try {
      return Optional.of(Schedule.of(calls.json(new Request.Builder().url(urlOf(name).build()))));
    } catch (SynodProblem problem) {
      if (problem.code().equals("schedule-not-found")) {
        return Optional.empty();
      }
      throw problem;
    }
  }

  /** Passes on the schedules by due time. One whose time changes meanwhile may come twice, or not at all. */
  public void list(Consumer<Schedule> each) {
    HttpUrl.Builder url = Calls.path(topic, "schedules");
    while (true) {
      JsonObject page = calls.json(new Request.Builder().url(url.build()));
      page.getAsJsonArray("items").forEach(item -> each.accept(Schedule.of(item.getAsJsonObject())));
      if (!page.has("nextPageToken")) {
        return;
      }
      url.setQueryParameter("pageToken", page.get("nextPageToken").getAsString());
    }
  }

  /** False if it is too late, because the record was appended. Ten minutes after that, it throws {@code schedule-not-found}. */
  public boolean cancel(String name) {
    return calls.json(new Request.Builder().url(urlOf(name).build()).delete()).get("outcome").getAsString().equals("cancelled");
  }

  /** Makes the schedule due now. It is not retried after an unknown outcome, because a recurring schedule would run twice. */
  public Stored run(String name) {
    HttpUrl url = urlOf(name).addPathSegment("run").build();
    return Stored.of(calls.json(new Request.Builder().url(url).post(RequestBody.create(new byte[0]))));
  }

  private HttpUrl.Builder urlOf(String name) {
    // These would address the topic or the list.
    if (name.matches("\\.{0,2}")) {
      throw new IllegalArgumentException("'" + name + "' is not the name of a schedule.");
    }
    return Calls.path(topic, "schedules", name);
  }
}
