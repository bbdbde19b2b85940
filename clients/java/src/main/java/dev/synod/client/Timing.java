package dev.synod.client;

import com.google.gson.JsonObject;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;

/** Says when a scheduled record is due. */
public final class Timing {
  final JsonObject members;

  private Timing(JsonObject members) {
    this.members = members;
  }

  /** The delay counts from the moment when the cluster stores the schedule. */
  public static Timing after(Duration delay) {
    return new Timing(Frames.object("delay", Math.max(0, delay.plusNanos(999_999).toMillis()) + "ms"));
  }

  /** A time in the past means now. */
  public static Timing at(Instant due) {
    return new Timing(Frames.object("at", due.toString()));
  }

  /**
   * @param expression five fields, as in {@code 0 9 * * MON}
   * @param zone a region such as {@code Europe/Berlin}, or UTC
   */
  public static Timing cron(String expression, ZoneId zone) {
    return new Timing(Frames.object("cron", expression, "timeZone", zone.equals(ZoneOffset.UTC) ? "UTC" : zone.getId()));
  }
}
