package dev.synod.client;

import com.google.gson.JsonElement;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.zip.CRC32;
import okhttp3.Headers;
import okio.Utf8;

/** A repeatable load. "How ingest works" in clients/CONFORMANCE.md specifies the algorithm and its constants. */
final class Ingest {
  private static final int BATCH_RECORDS = 1_000;
  private static final int BATCH_BYTES = 512 << 10;
  private static final int BUFFER_BYTES = 32 << 20;

  private final String loadId;
  private final BiFunction<Headers, List<NewRecord>, List<Receipt>> postBatch;
  private long stored;
  private long duplicates;

  /** The unsent records of one partition, and the producer and sequence number they will be sent with. */
  private static final class Pending {
    final List<NewRecord> records = new ArrayList<>();
    int producer;
    long seq;
    long bytes;
  }

  Ingest(String loadId, BiFunction<Headers, List<NewRecord>, List<Receipt>> postBatch) {
    if (!loadId.matches("[!-~]{1,60}")) {
      throw new IllegalArgumentException("A load id must be 1 to 60 visible ASCII characters.");
    }
    this.loadId = loadId;
    this.postBatch = postBatch;
  }

  IngestResult run(Iterable<NewRecord> records, String partitioner, boolean hasPriorities, int partitionCount) {
    int batchBytes = Math.min(BATCH_BYTES, BUFFER_BYTES / partitionCount);
    Map<Integer, Pending> pending = new TreeMap<>();
    for (NewRecord record : records) {
      // If each partition is a priority, a record that names none gets the middle one, whatever its key.
      NewRecord placed = record.partition() != null ? record
          : record.onPartition(hasPriorities ? partitionCount / 2 : (int) (hash(partitioner, record) % partitionCount));
      Pending batch = pending.computeIfAbsent(placed.partition(), partition -> new Pending());
      batch.records.add(placed);
      batch.bytes += Utf8.size(placed.written());
      if (batch.records.size() == BATCH_RECORDS || batch.bytes >= batchBytes) {
        flush(batch);
      }
    }
    pending.values().stream().filter(batch -> !batch.records.isEmpty()).forEach(this::flush);
    return new IngestResult(stored, duplicates);
  }

  private long hash(String partitioner, NewRecord record) {
    byte[] bytes = Objects.requireNonNullElseGet(record.keyBytes(), () -> loadId.getBytes(StandardCharsets.UTF_8));
    return switch (partitioner) {
      case "crc32" -> {
        CRC32 crc = new CRC32();
        crc.update(bytes);
        yield crc.getValue();
      }
      case "murmur2" -> murmur2(bytes);
      default -> throw new IllegalStateException("This client does not support the partitioner '" + partitioner + "'.");
    };
  }

  /** MurmurHash2 with Kafka's seed, without the sign bit. */
  private static int murmur2(byte[] bytes) {
    int multiplier = 0x5bd1e995;
    int hash = 0x9747b28c ^ bytes.length;
    int word = 0;
    for (int at = 0; at < bytes.length; at++) {
      word |= (bytes[at] & 0xff) << (8 * (at % 4));
      if (at % 4 == 3) {
        word *= multiplier;
        hash = (hash * multiplier) ^ ((word ^ (word >>> 24)) * multiplier);
        word = 0;
      }
    }
    if (bytes.length % 4 != 0) {
      hash = (hash ^ word) * multiplier;
    }
    hash = (hash ^ (hash >>> 13)) * multiplier;
    return (hash ^ (hash >>> 15)) & 0x7fffffff;
  }

  private void flush(Pending batch) {
    Headers headers =
        Headers.of("Producer-Id", loadId + "#" + batch.producer, "Producer-Epoch", "0", "Producer-Seq", Long.toString(batch.seq));
    try {
      long known = postBatch.apply(headers, batch.records).stream().filter(Receipt::duplicate).count();
      duplicates += known;
      stored += batch.records.size() - known;
    } catch (SynodProblem problem) {
      JsonElement expected = problem.members().get("expectedSeq");
      throw expected != null && expected.getAsLong() > batch.seq ? SynodProblem.keyReused(loadId) : problem;
    }
    batch.seq = batch.producer == 0 ? 0 : batch.seq + batch.records.size();
    batch.producer = 1;
    batch.bytes = 0;
    batch.records.clear();
  }
}
