package dev.synod.client;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertFalse;
import static org.junit.Assert.assertThrows;
import static org.junit.Assert.assertTrue;

import com.google.gson.JsonObject;
import dev.synod.client.ConsumerMode.Intake;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import okhttp3.mockwebserver.MockResponse;
import org.junit.After;
import org.junit.Rule;
import org.junit.Test;
import org.junit.rules.Timeout;

/** Covers the schedules and the threading rules that the conformance cases cannot force. */
public class GroupsTest {
  private static final Intake SINGLY = Intake.singly(Group.of("g"));

  /** A delivery with this lease is due for an extension before it is too old to start a job. */
  private static final long SHORT_LEASE_MS = 600;

  @Rule public final Timeout timeout = Timeout.seconds(30);

  private ScriptedGroup group;

  @After
  public void close() throws IOException {
    group.close();
  }

  @Test
  public void rejoinsUnderItsIdsThenCommitsAndSkipsWhatItHasDone() throws Exception {
    Iterator<GroupRecord> records = loop(member()).iterator();
    GroupRecord first = records.next();
    assertEquals("T", first.topicId());
    group.runClock();
    group.send("{type:goaway}");
    JsonObject rejoined = group.accept();
    assertEquals(List.of("_m", "G"), List.of(rejoined.get("member").getAsString(), rejoined.get("id").getAsString()));
    first.done();
    group.assign(2, "s", 0);
    group.records(2, "fence:2,source:s");
    group.expect("{positions:[{partition:0,fence:2,nextOffset:1}]}");
    assertEquals(1, records.next().offset());
  }

  @Test
  public void commitsAndSkipsNothingAfterASeek() throws Exception {
    GroupSubscription<GroupRecord> subscription = loop(member());
    Iterator<GroupRecord> records = subscription.iterator();
    GroupRecord first = records.next();
    group.assign(2, "other", 0);
    group.records(2, "fence:2,source:other");
    first.whenLost().get();
    first.done();
    assertEquals(0, records.next().offset());
    subscription.close();
    assertEquals(0, group.expect("{type:ack}").getAsJsonArray("failed").get(0).getAsJsonObject().get("delayMs").getAsInt());
    group.expect("{type:unsubscribe}");
  }

  @Test
  public void keepsARecordWhileNoBrokerAnswersAndSendsItsFailureAfterwards() throws Exception {
    GroupRecord first = loop(member()).iterator().next();
    group.runClock();
    group.send("{type:revoked,reason:unconfirmed,partitions:[{partition:0,fence:1}]}");
    group.server.takeRequest();
    group.server.takeRequest();
    // One large step would look like a pause of this process.
    for (int step = 0; step < 12; step++) {
      synchronized (group.consumer) {
        group.skip(500);
        Thread.currentThread().interrupt();
        assertThrows(InterruptedException.class, () -> group.consumer.next(null));
      }
    }
    group.warning("The work on record 0@0 of 't' goes on");
    assertFalse(first.isLost());
    first.park("no");
    group.accept();
    group.assign(2, "s", 0);
    group.expect("{failed:[{record:'0@0',fence:2,reason:no,park:true}]}");
  }

  @Test
  public void losesARecordWhosePartitionComesBackBeyondIt() throws Exception {
    GroupRecord first = loop(member()).iterator().next();
    group.send("{type:revoked,reason:lease,partitions:[{partition:0,fence:1}]}");
    group.awaitRead();
    assertFalse(first.isLost());
    group.assign(3, "s", 1);
    group.warning("Lost the lease of record 0@0 of 't': its partition went to another worker.");
    assertTrue(first.isLost());
  }

  @Test
  public void startsNoBufferedRecordAfterAFreezeUntilTheBrokerHasAnswered() throws Exception {
    GroupConsumer consumer = member();
    Job first = consumer.next(null);
    group.answersPings = false;
    // The lock keeps the consumer's own thread from noticing the freeze first.
    synchronized (consumer) {
      group.skip(ScriptedGroup.LEASE_MS / 2);
      consumer.complete(first);
      consumer.finish(first);
      Thread.currentThread().interrupt();
      assertThrows(InterruptedException.class, () -> consumer.next(null));
    }
    group.warning("while it worked on record 0@0 of 't', and a lease lasts 60 s");
    group.answersPings = true;
    group.send("{type:pong}");
    assertEquals(1, consumer.next(null).first().offset());
  }

  @Test
  public void aSecondLoopDoesNotAcknowledgeTheRecordThatEndedTheFirst() throws Exception {
    GroupSubscription<GroupRecord> records = loop(queue());
    records.iterator().next();
    records.iterator().next();
    assertTrue(group.expect("{type:ack}").has("failed"));
  }

  @Test
  public void aRecordThatComesBackWhileItRunsMovesToTheNewDelivery() throws Exception {
    GroupRecord first = loop(queue()).iterator().next();
    group.records(1, "source:s,delivery:E,leaseMs:" + ScriptedGroup.LEASE_MS);
    group.awaitRead();
    first.done();
    group.expect("{delivery:E,done:['0@0']}");
  }

  @Test
  public void aLostLeaseInterruptsOnlyItsHandlerAndIsNotAcknowledged() throws Exception {
    Semaphore started = new Semaphore(0);
    Worker.Handler<Job> handler =
        job -> {
          assertFalse(Thread.currentThread().isInterrupted());
          started.release();
          while (job.first().offset() == 0 && !Thread.currentThread().isInterrupted()) {
            LockSupport.park();
          }
        };
    Worker worker = new Worker(queue(Group.of("g"), SINGLY, SHORT_LEASE_MS), handler);
    started.acquire();
    group.send("{type:acked,id:%s,lost:['0@0'],leaseMs:60000}", nextExtension().get("id"));
    group.expectAfterExtensions("{done:['0@1']}");
    group.warning("Lost the lease of record 0@0");
    worker.close();
  }

  @Test
  public void aBatchIsNotInterruptedWhileSomeOfItsRecordsAreLeased() throws Exception {
    Semaphore started = new Semaphore(0);
    Worker.Handler<Job> handler =
        job -> {
          started.release();
          job.first().whenLost().get();
          Thread.sleep(1);
        };
    Worker worker = new Worker(queue(Group.of("g"), new Intake(2, 0, false), SHORT_LEASE_MS), handler);
    started.acquire();
    group.send("{type:acked,id:%s,lost:['0@0'],leaseMs:60000}", nextExtension().get("id"));
    group.expectAfterExtensions("{done:['0@1']}");
    worker.close();
  }

  @Test
  public void neitherABlockedLoggerNorAFullCommonPoolDelaysExtensionsOrCallbacks() throws Exception {
    GroupRecord first = loop(queue(Group.of("g"), SINGLY, SHORT_LEASE_MS)).iterator().next();
    Semaphore blocker = new Semaphore(0);
    try {
      ScriptedGroup.LOG.setFilter(
          entry -> {
            blocker.acquireUninterruptibly();
            return false;
          });
      for (int left = ForkJoinPool.getCommonPoolParallelism(); left > 0; left--) {
        ForkJoinPool.commonPool().execute(blocker::acquireUninterruptibly);
      }
      CompletableFuture<String> lost = first.whenLost();
      group.send("{type:acked,id:%s,lost:['0@0']}", nextExtension().get("id"));
      lost.get();
      nextExtension();
    } finally {
      blocker.release(100_000);
    }
  }

  @Test
  public void aHandlerThatIgnoresTheTimeLimitIsReplacedAndCannotAcknowledge() throws Exception {
    Semaphore started = new Semaphore(0);
    Semaphore hang = new Semaphore(0);
    CompletableFuture<Thread> hung = new CompletableFuture<>();
    Worker.Handler<Job> handler =
        job -> {
          started.release();
          if (hung.complete(Thread.currentThread())) {
            hang.acquireUninterruptibly();
          }
        };
    Worker worker = new Worker(member(), handler);
    started.acquire();
    group.setTimeLimit(10_000);
    group.skip(10_000);
    assertTrue(group.expect("{type:ack}").toString().contains("timeoutMs: 10000"));
    group.send("{type:revoked,reason:failed,partitions:[{partition:0,fence:1}]}");
    group.assign(2, "s", 0);
    group.records(1, "fence:2,source:s");
    group.expect("{positions:[{partition:0,fence:2,nextOffset:1}]}");
    assertTrue(hung.get().isDaemon());
    hang.release();
    hung.get().join();
    worker.close();
    group.expect("{type:unsubscribe}");
  }

  @Test
  public void givesBackARecordWhoseTimeLimitRunsWhileItsHandlerIsBusy() throws Exception {
    GroupRecord first = loop(queue()).iterator().next();
    group.setTimeLimit(100_000);
    group.skip(10_000);
    group.expect("{released:['0@1'],delayMs:0}");
    assertFalse(first.isLost());
  }

  @Test
  public void closingALoopFromAnotherThreadLetsItsRecordFinish() throws Exception {
    GroupSubscription<GroupRecord> subscription =
        loop(queue(Group.of("g").withStopTimeout(Duration.ofMinutes(1)), SINGLY, ScriptedGroup.LEASE_MS));
    Iterator<GroupRecord> records = subscription.iterator();
    records.next();
    Thread hook = new Thread(subscription::close);
    hook.start();
    group.expect("{released:['0@1'],delayMs:0}");
    assertFalse(records.hasNext());
    group.expect("{done:['0@0']}");
    hook.join();
  }

  @Test
  public void aHandlerCanCloseItsWorker() throws Exception {
    CompletableFuture<Worker> worker = new CompletableFuture<>();
    worker.complete(new Worker(queue(), job -> worker.get().close()));
    worker.get().join();
    group.expect("{released:['0@1']}");
    group.expect("{done:['0@0']}");
    group.expect("{type:unsubscribe,rest:released}");
  }

  @Test
  public void anErrorFailsTheRecordAndOnlyALackOfMemoryStopsTheWorker() throws Exception {
    Worker.Handler<Job> handler =
        job -> {
          throw job.first().offset() == 0 ? new StackOverflowError("deep") : new OutOfMemoryError("full");
        };
    try (Worker worker = new Worker(queue(), handler)) {
      assertEquals("full", assertThrows(SynodException.class, worker::join).getCause().getMessage());
    }
    group.expect("{failed:[{record:'0@0',reason:'StackOverflowError: deep'}]}");
    group.expect("{failed:[{record:'0@1',reason:'OutOfMemoryError: full'}]}");
  }

  @Test
  public void aPermanentFailureParksAlsoFromAFuture() throws Exception {
    try (Worker worker = new Worker(member(), job -> CompletableFuture.failedFuture(new PermanentFailure("no")).join())) {
      group.expect("{failed:[{record:'0@0',fence:1,park:true,reason:'CompletionException <- PermanentFailure: no'}]}");
    }
  }

  @Test
  public void keepsAFailureWithinTheBoundsOfTheBroker() throws Exception {
    loop(member()).iterator().next().fail("€".repeat(300), Duration.ofSeconds(Long.MAX_VALUE));
    group.expect("{failed:[{record:'0@0',fence:1,delayMs:43200000,reason:'" + "€".repeat(66) + "'}]}");
  }

  @Test
  public void refusesEveryOutputThatTheBrokerCouldDrop() throws Exception {
    GroupRecord input = loop(queue()).iterator().next();
    String reused = "{problem:{code:idempotency-key-reused,partition:2}}";
    reply("{code:partial-append,results:[" + reused + ",{problem:{code:offset-mismatch}}]}");
    assertThrows(SynodProblem.class, () -> produce(input, "out", "a"));
    assertThrows(IllegalStateException.class, () -> produce(input, "out", "b"));

    var retry = CompletableFuture.supplyAsync(() -> produce(input, "out", "a"));
    group.server.takeRequest();
    group.server.takeRequest();
    assertEquals("s@0", group.server.takeRequest().getHeader("Idempotency-Key"));
    assertThrows(IllegalStateException.class, input::done);
    reply("{code:partial-append,results:[" + reused + "," + reused + "]}");
    assertEquals(List.of(true, true), retry.get().stream().map(Receipt::duplicate).toList());

    assertThrows(IllegalStateException.class, () -> produce(input, "out", "a"));
    input.done();
    assertThrows(IllegalStateException.class, () -> produce(input, "other", "a"));
  }

  private static GroupSubscription<GroupRecord> loop(GroupConsumer consumer) {
    return new GroupSubscription<>(consumer, Job::first);
  }

  private GroupConsumer member() throws InterruptedException {
    group = new ScriptedGroup(Group.of("g").withMode(Group.Mode.ORDERED), SINGLY);
    group.assign(1, "s", 0);
    group.records(2, "fence:1,source:s");
    return group.consumer;
  }

  private GroupConsumer queue() throws InterruptedException {
    return queue(Group.of("g"), SINGLY, ScriptedGroup.LEASE_MS);
  }

  private GroupConsumer queue(Group options, Intake intake, long deliveryLeaseMs) throws InterruptedException {
    group = new ScriptedGroup(options.withMode(Group.Mode.QUEUE), intake);
    group.records(2, "source:s,delivery:D,leaseMs:" + deliveryLeaseMs);
    return group.consumer;
  }

  private JsonObject nextExtension() throws InterruptedException {
    group.skip(SHORT_LEASE_MS / 2);
    return group.expect("{extend:true}");
  }

  private void reply(String problem) {
    group.server.enqueue(new MockResponse().setResponseCode(422).setBody(problem));
  }

  private List<Receipt> produce(GroupRecord input, String topic, String text) {
    return group.client.produce(topic, Collections.nCopies(2, NewRecord.text(text)), ProduceOptions.from(input));
  }
}
