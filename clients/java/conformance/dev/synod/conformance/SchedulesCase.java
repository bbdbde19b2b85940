package dev.synod.conformance;

import static dev.synod.conformance.Talk.same;
import static org.junit.Assert.assertThrows;

import dev.synod.client.NewRecord;
import dev.synod.client.NoResponse;
import dev.synod.client.Schedules;
import dev.synod.client.Subscription;
import dev.synod.client.SynodClient;
import dev.synod.client.SynodProblem;
import dev.synod.client.SynodRecord;
import dev.synod.client.Timing;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Records for later, and named and recurring schedules. */
final class SchedulesCase {
  private static final Instant FAR = Instant.now().plus(Duration.ofDays(730)).truncatedTo(ChronoUnit.HOURS);

  /** More than a page. */
  private static final int FAR_COUNT = 101;

  private SchedulesCase() {}

  static void run(SynodClient client) {
    client.createTopic("later", 1);
    Schedules later = client.schedules("later");
    try (Subscription records = client.subscribe("later")) {
      var soon = client.produceLater("later", NewRecord.text("soon").withKey("ada"), Timing.after(Duration.ofNanos(200_500_000)));
      SynodRecord record = records.next();
      same(List.of(record.key(), record.text(), record.timestamp().isBefore(soon.at())), List.of("ada", "soon", false));
      same(later.cancel(soon.schedule()), false);

      Timing newYear = Timing.cron("0 9 1 1 *", ZoneId.of("Asia/Tokyo"));
      for (boolean isDuplicate : List.of(false, true)) {
        same(later.put("a:yearly@b", NewRecord.json("7"), newYear, "once").duplicate(), isDuplicate);
      }
      Schedules.Schedule yearly = later.get("a:yearly@b").orElseThrow();
      same(
          List.of(yearly.cron(), yearly.timeZone(), yearly.record().get("value").getAsInt(), yearly.at().getHour()),
          List.of("0 9 1 1 *", "Asia/Tokyo", 7, 0));

      for (int count = 0; count < FAR_COUNT; count++) {
        same(client.produceLater("later", NewRecord.text("far"), Timing.at(FAR.plusNanos(1))).at().toInstant(), FAR);
      }
      Set<String> names = new LinkedHashSet<>();
      later.list(schedule -> names.add(schedule.name()));
      same(List.of(names.iterator().next(), names.size()), List.of("a:yearly@b", FAR_COUNT + 1));

      later.run("a:yearly@b");
      same(records.next().text(), "7");
    }
    same(later.cancel("a:yearly@b"), true);
    same(later.get("a:yearly@b"), Optional.empty());
    same(assertThrows(SynodProblem.class, () -> later.cancel("unknown")).code(), "schedule-not-found");
    assertThrows(IllegalArgumentException.class, () -> later.cancel(".."));
  }

  static void lostResponse(SynodClient stub) {
    same(stub.produceLater("lossy", NewRecord.text("a"), Timing.after(Duration.ofSeconds(1))).duplicate(), true);
    same(stub.schedules("lossy").cancel("a"), true);
    assertThrows(NoResponse.class, () -> stub.schedules("lossy").run("a"));
  }
}
