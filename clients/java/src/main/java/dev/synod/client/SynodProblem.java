package dev.synod.client;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import java.time.Duration;
import java.util.List;

/** A broker answered with an error (RFC 9457). */
public final class SynodProblem extends SynodException {
  private static final int STATUS_IF_NOT_SAID = 500;

  private final transient JsonObject members;

  SynodProblem(JsonObject members) {
    super((text(members, "code") + ": " + text(members, "detail") + " " + text(members, "hint")).strip(), null);
    this.members = members;
  }

  /** The whole problem document, including fields such as {@code highWatermark}. */
  public JsonObject members() {
    return members.deepCopy();
  }

  /** The machine-readable error code. */
  public String code() {
    return text(members, "code");
  }

  /** The HTTP status. */
  public int status() {
    JsonElement status = members.get("status");
    return status == null ? STATUS_IF_NOT_SAID : status.getAsInt();
  }

  /** What went wrong this time. */
  public String detail() {
    return text(members, "detail");
  }

  /** What to try next. */
  public String hint() {
    return text(members, "hint");
  }

  /** Whether a retry is safe and may succeed. */
  public boolean isRetryable() {
    JsonElement retryable = members.get("retryable");
    return retryable != null && retryable.getAsBoolean();
  }

  /** Something may have been stored or changed although the call failed. */
  public boolean sideEffectsPossible() {
    return !text(members, "sideEffects").equals("none");
  }

  /** The retry delay that the broker suggests, or null. */
  public Duration retryAfter() {
    JsonElement ms = members.get("retryAfterMs");
    return ms == null ? null : Duration.ofMillis(ms.getAsLong());
  }

  /** Marks side effects as possible, because an earlier attempt may have succeeded. */
  SynodProblem withSideEffectsPossible() {
    JsonObject changed = members();
    changed.addProperty("sideEffects", "possible");
    return new SynodProblem(changed);
  }

  /** A receipt or a problem for each record, if the request went to several partitions. Otherwise empty. */
  List<JsonElement> results() {
    return members.get("results") instanceof JsonArray results ? results.asList() : List.of();
  }

  static boolean isReceipt(JsonElement result) {
    return result instanceof JsonObject object && !object.has("problem");
  }

  static boolean isUnstored(JsonElement result) {
    return result instanceof JsonObject object && object.get("problem") instanceof JsonObject problem && text(problem, "sideEffects").equals("none");
  }

  /** Empty unless the results cover the whole range. */
  static List<JsonElement> slice(List<JsonElement> results, int start, int count) {
    return start + count <= results.size() ? results.subList(start, start + count) : List.of();
  }

  /** Returns a new exception that has only the results of these records of the request. */
  SynodProblem forRecords(int start, int count) {
    List<JsonElement> own = slice(results(), start, count);
    if (own.isEmpty()) {
      return new SynodProblem(members);
    }
    boolean isPartial = own.stream().anyMatch(SynodProblem::isReceipt);
    JsonObject changed = new JsonObject();
    (isPartial ? members : own.get(0).getAsJsonObject().getAsJsonObject("problem")).asMap().forEach(changed::add);
    // An earlier attempt of the request may have stored what the last one did not.
    changed.addProperty("sideEffects", text(members, "sideEffects"));
    changed.add("results", new JsonArray());
    own.forEach(changed.getAsJsonArray("results")::add);
    return new SynodProblem(changed);
  }

  /** Parses an error response from a broker or a proxy. */
  static SynodProblem of(int status, String body, String address) {
    try {
      if (JsonParser.parseString(body) instanceof JsonObject said && said.has("code")) {
        return new SynodProblem(said);
      }
    } catch (JsonParseException noProblem) {
      // A proxy's error page is not a problem document, so only its status is used.
    }
    JsonObject made = new JsonObject();
    made.addProperty("code", "unexpected-response");
    made.addProperty("status", status);
    made.addProperty("title", "The response is not from a broker");
    made.addProperty("detail", address + " answered " + status + ".");
    made.addProperty("hint", "Check the address of the broker.");
    made.addProperty("retryable", status == 502 || status == 503 || status == 504);
    made.addProperty("sideEffects", "possible");
    return new SynodProblem(made);
  }

  static SynodProblem trimmed(long lostCount) {
    JsonObject made = new JsonObject();
    made.addProperty("code", "offset-trimmed");
    made.addProperty("status", 410);
    made.addProperty("title", "The records are no longer there");
    made.addProperty("detail", lostCount + " records that come next are trimmed.");
    made.addProperty("hint", "Subscribe again from the earliest record.");
    made.addProperty("retryable", false);
    made.addProperty("sideEffects", "none");
    made.addProperty("lost", lostCount);
    return new SynodProblem(made);
  }

  static SynodProblem keyReused(String key) {
    JsonObject made = new JsonObject();
    made.addProperty("code", "idempotency-key-reused");
    made.addProperty("status", 422);
    made.addProperty("title", "The load id was used for different records");
    made.addProperty("detail", "The load id '" + key + "' was already used for different records.");
    made.addProperty("hint", "Repeat a load with exactly the same input; load new records under a new id.");
    made.addProperty("retryable", false);
    made.addProperty("sideEffects", "possible");
    return new SynodProblem(made);
  }

  private static String text(JsonObject members, String name) {
    JsonElement text = members.get(name);
    return text == null ? "" : text.getAsString();
  }
}
