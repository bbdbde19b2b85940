package dev.synod.client;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import okhttp3.Request;
import okhttp3.RequestBody;
import okio.Buffer;
import okio.ByteString;

/** Collects records for several topics, and the acks of their inputs, for {@link SynodClient#transact}. It is not thread-safe. */
public final class Transaction {
  private static final Outcome RUNNING = Outcome.failed("The handler ended before its transaction did. Wait for transact.", null);

  private final List<NewRecord> records = new ArrayList<>();
  private final List<GroupRecord> inputs = new ArrayList<>();
  private String idempotencyKey;

  public Transaction add(String topic, NewRecord record) {
    records.add(record.inTopic(topic));
    return this;
  }

  /**
   * Acknowledges this record of a group. In ordered mode, the records of a transaction are the next ones of their partitions. Unless a
   * transaction commits, the record comes again, even if its handler returns.
   */
  public Transaction done(GroupRecord input) {
    return done(List.of(input));
  }

  public Transaction done(List<GroupRecord> batch) {
    inputs.addAll(batch);
    return this;
  }

  /** Makes a repeated call take effect once, for 10 minutes. By default, each call has a random key. */
  public Transaction withIdempotencyKey(String key) {
    idempotencyKey = key;
    return this;
  }

  List<Receipt> run(Function<Request.Builder, List<Receipt>> send) {
    inputs.sort(Comparator.comparingLong(GroupRecord::offset));
    mark(RUNNING, false);
    List<Receipt> receipts;
    try {
      receipts = send.apply(request());
    } catch (RuntimeException | Error failure) {
      mark(outcomeAfter(failure), true);
      throw failure;
    }
    mark(null, true);
    // The group knows it already. The worker's broker does not, and would go on counting the records as held.
    inputs.forEach(GroupRecord::done);
    return receipts;
  }

  private void mark(Outcome instead, boolean hasEnded) {
    inputs.forEach(input -> input.consumer.markTransaction(input.lease, instead, hasEnded));
  }

  /** An error that would repeat must count as an attempt, or the input would never be parked. */
  private static Outcome outcomeAfter(Throwable failure) {
    boolean isLost = failure instanceof SynodProblem problem && problem.code().equals("delivery-lost");
    boolean isPassing = failure instanceof SynodException known && Session.isPassing(known);
    return isLost || isPassing ? Outcome.released(null) : Outcome.failed(Reasons.of(failure), null);
  }

  private Request.Builder request() {
    ByteString batch = NewRecord.batchOf(records);
    ByteString body =
        new Buffer().write(batch, 0, batch.size() - 1).writeUtf8(",\"settle\":" + settlements() + "}").readByteString();
    return new Request.Builder()
        .url(Calls.PLACEHOLDER + "/v1/transactions")
        .header("Idempotency-Key", idempotencyKey == null ? UUID.randomUUID().toString() : idempotencyKey)
        .post(RequestBody.create(body, Calls.JSON));
  }

  /** One for each delivery, or for each ordered partition. The inputs are sorted by offset. */
  private JsonArray settlements() {
    Map<JsonObject, JsonArray> ids = new LinkedHashMap<>();
    Set<Lease> leases = inputs.stream().map(input -> input.lease).collect(Collectors.toSet());
    for (GroupRecord input : inputs) {
      Lease lease = input.lease;
      synchronized (input.consumer) {
        if (lease.outcome != null) {
          throw new IllegalStateException("Record " + lease.id + " is already finished, so a transaction cannot acknowledge it.");
        }
        JsonObject claim = Frames.object("topic", lease.record.topic(), "group", input.consumer.group.name());
        if (lease.delivery == null) {
          claim.addProperty("fence", lease.currentFence);
        } else {
          claim.addProperty("delivery", lease.delivery.token);
        }
        // The position would pass the earlier records too.
        Lease earlier = lease.unfinishedBefore();
        if (earlier != null && !leases.contains(earlier)) {
          throw new IllegalStateException(
              "Record "
                  + lease.id
                  + " cannot be done yet. Add the earlier records of its partition to the transaction, or finish them first.");
        }
        ids.computeIfAbsent(claim, each -> new JsonArray()).add(lease.id);
      }
    }
    JsonArray settlements = new JsonArray();
    ids.forEach(
        (claim, done) -> {
          JsonObject settlement = claim.deepCopy();
          settlement.add("done", done);
          settlements.add(settlement);
        });
    return settlements;
  }
}
