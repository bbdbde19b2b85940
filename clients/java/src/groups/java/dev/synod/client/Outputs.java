package dev.synod.client;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.OffsetDateTime;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import okhttp3.Request;
import okio.Buffer;
import okio.ByteString;

/** Stores the output of a record once, however many workers produce it. */
final class Outputs {
  private Outputs() {}

  static List<Receipt> storeOnce(
      GroupRecord input, String topic, int recordCount, Request.Builder request, Function<Request.Builder, List<Receipt>> send) {
    ByteString digest = digestOf(request.build());
    synchronized (input.consumer) {
      input.lease.beginOutput(topic, digest);
    }
    List<Receipt> receipts = null;
    try {
      receipts = send.apply(identified(request, input));
    } catch (SynodProblem problem) {
      receipts = asDuplicates(problem, topic, recordCount);
    } finally {
      synchronized (input.consumer) {
        input.lease.endOutput(topic, receipts == null ? Lease.OutputState.FAILED : Lease.OutputState.STORED);
      }
    }
    return receipts;
  }

  private static Request.Builder identified(Request.Builder request, GroupRecord input) {
    if (input.fence().isEmpty()) {
      return request.header("Idempotency-Key", input.source() + "@" + input.offset());
    }
    return request
        .header("Producer-Id", input.source())
        .header("Producer-Epoch", Long.toString(input.fence().getAsLong()))
        .header("Producer-Seq", Long.toString(input.offset()))
        .header("Producer-Gaps", "true");
  }

  /** Equal for two requests only if they store the same records. */
  private static ByteString digestOf(Request request) {
    try (Buffer buffer = new Buffer()) {
      buffer.writeUtf8(request.url() + "\n" + request.headers() + request.body().contentType() + "\n");
      request.body().writeTo(buffer);
      return buffer.sha256();
    } catch (IOException cause) {
      throw new UncheckedIOException(cause);
    }
  }

  /** A reused key means that an earlier attempt stored a different output, for example with another timestamp. That one counts. */
  private static List<Receipt> asDuplicates(SynodProblem whole, String topic, int recordCount) {
    if (!(whole.members().get("results") instanceof JsonArray results)) {
      return Collections.nCopies(recordCount, asDuplicate(whole.members(), whole, topic));
    }
    return results.asList().stream()
        .map(JsonElement::getAsJsonObject)
        .map(result -> result.has("problem") ? asDuplicate(result.getAsJsonObject("problem"), whole, topic) : Receipt.of(result))
        .toList();
  }

  private static Receipt asDuplicate(JsonObject problem, SynodProblem whole, String topic) {
    if (!problem.get("code").getAsString().equals("idempotency-key-reused")) {
      throw whole;
    }
    return new Receipt(topic, problem.get("partition").getAsInt(), null, OffsetDateTime.now(), true);
  }
}
