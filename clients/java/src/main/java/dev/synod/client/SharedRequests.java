package dev.synod.client;

import com.google.gson.JsonElement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import okhttp3.Authenticator;
import okhttp3.Call;
import okhttp3.HttpUrl;
import okhttp3.OkHttpClient;
import okhttp3.Request;
import okhttp3.RequestBody;
import okio.ByteString;

/**
 * Lets concurrent {@code produce} calls share a request. See "Shared requests" in clients/DESIGN.md.
 * <p>A request is open until its sender thread runs. No caller sends it, because an interrupt of that caller would fail the others.
 */
final class SharedRequests {
  private static final int RECORDS_MAX = 1_000;

  /** Such a request fits the 256 KiB of a broker's fast path. */
  private static final int BYTES_MAX = 200_000;

  /** How many of the requests that replace a split one are in flight at once. Each needs a connection. */
  private static final int REQUESTS_AT_ONCE = 16;

  private final Executor senders;
  private final boolean isEnabled;

  // The lock of this object guards both maps and the fields of each SharedRequest.
  private final Map<Kind, Integer> callsInProgress = new HashMap<>();
  private final Map<Kind, SharedRequest> open = new HashMap<>();

  /** Only calls of the same kind share a request. The URL has the topic and the acks. A full topic accepts only tombstones. */
  private record Kind(HttpUrl url, CallOptions options, boolean onlyDeletes) {}

  /** One call's part of a request. Its results are receipts, or it fails with the error of the whole request. */
  private static final class Part {
    final ByteString json;
    final int recordCount;
    final CompletableFuture<List<Receipt>> results = new CompletableFuture<>();

    /** The request that carries it. That changes when a request is split. */
    SharedRequest request;

    /** The index of its first record in the closed request. */
    int start;

    Part(List<NewRecord> records) {
      Map<String, String> trace = Traces.active();
      json = NewRecord.joined(records.stream().map(record -> record.withTrace(trace)).toList());
      recordCount = records.size();
    }
  }

  private static final class SharedRequest {
    /** The calls that still wait. */
    final List<Part> parts = new ArrayList<>();

    // A request shares these two with those that replace it.
    Semaphore inFlight = new Semaphore(REQUESTS_AT_ONCE);
    long startNs = System.nanoTime();

    int recordCount;
    int byteCount;
    FutureTask<Void> sender;

    /** Null unless the request is in flight or waits for a retry. */
    Call http;

    // Only the sender writes these three fields, and callers read them once their results have failed.
    int retryCount;
    boolean isSplit;

    /** An attempt before the last one may have stored records. */
    boolean wasUnclear;

    boolean shouldRetry(List<Part> sent, SynodException failure) {
      retryCount++;
      isSplit = !wasUnclear && failure instanceof SynodProblem problem && isSeparable(sent, problem.results());
      wasUnclear |= Brokers.isUnclear(failure);
      return !isSplit;
    }
  }

  SharedRequests(OkHttpClient given, Executor senders) {
    this.senders = senders;
    // The program's own interceptors and authenticator may take credentials from the calling thread.
    isEnabled = given.interceptors().isEmpty() && given.networkInterceptors().isEmpty() && given.authenticator() == Authenticator.NONE;
  }

  /** A call needs a request of its own if it names that request or puts a condition on it. */
  boolean mayShare(List<NewRecord> records, ProduceOptions options) {
    boolean isPlain = options.idempotencyKey() == null && options.input() == null && options.expectedOffset() == null;
    return isEnabled && isPlain && !records.isEmpty() && records.stream().noneMatch(NewRecord::hasCondition);
  }

  /** Returns the receipts of these records. Only for calls that {@code mayShare}. {@code alone} sends them in a request of their own. */
  List<Receipt> produce(Calls calls, HttpUrl url, List<NewRecord> records, Function<Calls, List<Receipt>> alone) {
    Kind kind = new Kind(url, calls.options(), records.stream().allMatch(NewRecord::isTombstone));
    boolean isLone = count(kind, 1) == 1;
    try {
      // A lone call saves the switch to a sender thread. The records of an interrupted call must not get into a shared request.
      boolean goesAlone = isLone || Thread.currentThread().isInterrupted();
      return goesAlone ? alone.apply(calls) : share(calls, kind, records);
    } finally {
      count(kind, -1);
    }
  }

  private synchronized int count(Kind kind, int change) {
    Integer count = callsInProgress.merge(kind, change, (before, added) -> before + added == 0 ? null : before + added);
    return count == null ? 0 : count;
  }

  private List<Receipt> share(Calls calls, Kind kind, List<NewRecord> records) {
    Part part = new Part(records);
    join(calls, kind, part);
    Throwable failure;
    try {
      return part.results.get();
    } catch (InterruptedException interrupted) {
      throw NoResponse.interrupted(interrupted);
    } catch (ExecutionException failed) {
      failure = failed.getCause();
    } finally {
      leave(part);
    }
    SharedRequest request = part.request;
    // Each caller gets an exception of its own, because try-with-resources adds suppressed exceptions to it.
    if (!(failure instanceof SynodProblem problem)) {
      throw failure instanceof NoResponse none ? new NoResponse(none) : new NoResponse("The request failed.", true, failure);
    }
    if (part.recordCount == request.recordCount) {
      throw new SynodProblem(problem.members());
    }
    if (request.wasUnclear && !problem.isRetryable() && problem.results().isEmpty()) {
      String detail = "The records may be stored. They shared a request whose retry was refused, perhaps because of another call: ";
      throw new NoResponse(detail + problem.getMessage(), true, problem);
    }
    throw problem.forRecords(part.start, part.recordCount);
  }

  private synchronized void join(Calls calls, Kind kind, Part part) {
    SharedRequest request = open.get(kind);
    if (request == null || request.recordCount + part.recordCount > RECORDS_MAX || request.byteCount + part.json.size() > BYTES_MAX) {
      SharedRequest begun = new SharedRequest();
      begun.sender = new FutureTask<>(() -> send(calls, kind, begun), null);
      senders.execute(begun.sender);
      open.put(kind, begun);
      request = begun;
    }
    request.parts.add(part);
    request.recordCount += part.recordCount;
    request.byteCount += part.json.size();
    part.request = request;
  }

  private synchronized void leave(Part part) {
    SharedRequest request = part.request;
    request.parts.remove(part);
    if (request.parts.isEmpty() && request.http != null) {
      // Only OkHttp's cancel ends a read from a socket, and only an interrupt ends the pause before a retry.
      request.http.cancel();
      request.sender.cancel(true);
    }
  }

  /** Closes the request, sends it with retries, and settles its calls or passes them on. */
  private void send(Calls calls, Kind kind, SharedRequest request) {
    List<Part> parts = close(kind, request);
    try {
      Brokers.RetryCheck check = failure -> request.shouldRetry(parts, failure);
      ByteString body = NewRecord.batchOfJoined(parts.stream().map(part -> part.json).toList());
      Request.Builder post = new Request.Builder().url(kind.url).post(RequestBody.create(body, Calls.JSON));
      Call http = calls.prepare(post.header("Idempotency-Key", UUID.randomUUID().toString()).tag(Brokers.RetryCheck.class, check));
      List<Receipt> receipts;
      try {
        if (!setInFlight(request, http)) {
          return;
        }
        receipts = Calls.receiptsOf(Calls.execute(http), request.recordCount);
      } finally {
        setInFlight(request, null);
      }
      parts.forEach(part -> part.results.complete(receipts.subList(part.start, part.start + part.recordCount)));
    } catch (RuntimeException | Error failure) {
      if (failure instanceof SynodProblem problem) {
        completeStored(parts, problem.results());
        boolean isRefusal = !request.wasUnclear && !problem.isRetryable() && !problem.sideEffectsPossible();
        if (parts.size() > 1 && (request.isSplit || isRefusal)) {
          passOn(calls, kind, request);
          return;
        }
      }
      parts.forEach(part -> part.results.completeExceptionally(failure));
    }
  }

  /** Sends the calls that have stored nothing with new keys. Halving finds the ones that are refused. */
  private synchronized void passOn(Calls calls, Kind kind, SharedRequest request) {
    List<Part> unstored = request.parts.stream().filter(part -> !part.results.isDone()).toList();
    int middle = request.isSplit ? 0 : unstored.size() / 2;
    int triesLeft = calls.options().maxTries() - request.retryCount;
    for (List<Part> half : List.of(unstored.subList(0, middle), unstored.subList(middle, unstored.size()))) {
      if (half.isEmpty()) {
        continue;
      }
      SharedRequest next = new SharedRequest();
      next.inFlight = request.inFlight;
      next.startNs = request.startNs;
      next.sender = new FutureTask<>(() -> sendInTurn(calls, kind, next, triesLeft), null);
      try {
        senders.execute(next.sender);
      } catch (RejectedExecutionException closed) {
        half.forEach(part -> part.results.completeExceptionally(new NoResponse("The client is closed.", false, closed)));
      }
      next.parts.addAll(half);
      half.forEach(part -> part.request = next);
    }
  }

  private void sendInTurn(Calls calls, Kind kind, SharedRequest request, int triesLeft) {
    request.inFlight.acquireUninterruptibly();
    try {
      Duration left = kind.options.timeout().minusNanos(System.nanoTime() - request.startNs);
      send(new Calls(calls.http(), new CallOptions(Duration.ofMillis(Math.max(1, left.toMillis())), triesLeft)), kind, request);
    } finally {
      request.inFlight.release();
    }
  }

  private synchronized List<Part> close(Kind kind, SharedRequest request) {
    open.remove(kind, request);
    request.recordCount = 0;
    for (Part part : request.parts) {
      part.start = request.recordCount;
      request.recordCount += part.recordCount;
    }
    return List.copyOf(request.parts);
  }

  /** Returns whether any call still waits. */
  private synchronized boolean setInFlight(SharedRequest request, Call http) {
    request.http = http;
    return !request.parts.isEmpty();
  }

  /**
   * Whether some calls are stored, and the others have certainly stored nothing. Only then does the request end early, because the
   * unstored calls can safely go on with a new key.
   */
  private static boolean isSeparable(List<Part> parts, List<JsonElement> results) {
    return results.stream().anyMatch(SynodProblem::isReceipt)
        && parts.stream()
            .map(part -> SynodProblem.slice(results, part.start, part.recordCount))
            .allMatch(own -> own.stream().allMatch(SynodProblem::isReceipt) || own.stream().allMatch(SynodProblem::isUnstored));
  }

  private static void completeStored(List<Part> parts, List<JsonElement> results) {
    for (Part part : parts) {
      List<JsonElement> own = SynodProblem.slice(results, part.start, part.recordCount);
      if (!own.isEmpty() && own.stream().allMatch(SynodProblem::isReceipt)) {
        part.results.complete(Receipt.allOf(own));
      }
    }
  }
}
