package dev.synod.client;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertFalse;
import static org.junit.Assert.assertThrows;
import static org.junit.Assert.assertTrue;

import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import okhttp3.mockwebserver.MockResponse;
import org.junit.After;
import org.junit.Assert;
import org.junit.Rule;
import org.junit.Test;
import org.junit.rules.Timeout;

/** Covers the schedules and the threading rules that the conformance cases cannot force. */
public class GroupsTest {
  @Rule public final Timeout timeout = Timeout.seconds(30);

  private ScriptedGroup group;

  @After
  public void close() throws IOException {
    group.close();
  }

  @Test
  public void rejoinsUnderItsIdThenCommitsAndSkipsWhatItHasDone() throws Exception {
    Iterator<GroupRecord> records = new GroupSubscription(member()).iterator();
    GroupRecord first = records.next();
    group.send("{type:goaway}");
    assertEquals("_m", group.accept().get("member").getAsString());
    first.done();
    group.assign(2, "s");
    group.records(2, "fence:2,source:s");
    group.expect("{positions:[{partition:0,fence:2,nextOffset:1}]}");
    assertEquals(1, records.next().offset());
  }

  @Test
  public void commitsAndSkipsNothingAfterASeek() throws Exception {
    Iterator<GroupRecord> records = new GroupSubscription(member()).iterator();
    GroupRecord first = records.next();
    group.assign(2, "other");
    group.records(2, "fence:2,source:other");
    first.whenLost().get();
    first.done();
    assertEquals(0, records.next().offset());
    group.consumer.close();
    group.expect("{type:unsubscribe}");
  }

  @Test
  public void startsNoBufferedRecordAfterAFreeze() throws Exception {
    GroupConsumer consumer = member();
    consumer.finish(consumer.next());
    // The lock keeps the consumer's own thread from noticing the freeze first.
    synchronized (consumer) {
      group.skippedMs.addAndGet(ScriptedGroup.LEASE_MS / 2);
      Thread.currentThread().interrupt();
      assertThrows(InterruptedException.class, consumer::next);
    }
    group.accept();
  }

  @Test
  public void aSecondLoopDoesNotAcknowledgeTheRecordThatEndedTheFirst() throws Exception {
    GroupSubscription records = new GroupSubscription(queue());
    records.iterator().next();
    records.iterator().next();
    assertTrue(group.expect("{type:ack}").has("failed"));
  }

  @Test
  public void aLostLeaseInterruptsOnlyItsHandlerAndIsNotAcknowledged() throws Exception {
    Semaphore started = new Semaphore(0);
    Worker.Handler handler =
        record -> {
          assertFalse(Thread.currentThread().isInterrupted());
          started.release();
          while (record.offset() == 0 && !Thread.currentThread().isInterrupted()) {
            LockSupport.park();
          }
        };
    Worker worker = new Worker(queue(), handler);
    started.acquire();
    group.skippedMs.addAndGet(ScriptedGroup.LEASE_MS / 3);
    group.send("{type:acked,id:%s,lost:['0@0']}", group.expect("{extend:true}").get("id"));
    group.expect("{done:['0@1']}");
    worker.close();
  }

  @Test
  public void aHandlerCanCloseItsWorker() throws Exception {
    CompletableFuture<Worker> worker = new CompletableFuture<>();
    worker.complete(new Worker(queue(), record -> worker.get().close()));
    worker.get().join();
    group.expect("{released:['0@1']}");
    group.expect("{done:['0@0']}");
    group.expect("{type:unsubscribe,rest:released}");
  }

  @Test
  public void anErrorFailsTheRecordAndStopsTheWorker() throws Exception {
    try (Worker worker = new Worker(queue(), record -> Assert.fail("boom"))) {
      assertEquals("boom", assertThrows(SynodException.class, worker::join).getCause().getMessage());
    }
    group.expect("{failed:[{record:'0@0',reason:'java.lang.AssertionError: boom'}]}");
  }

  @Test
  public void keepsAFailureWithinTheBoundsOfTheBroker() throws Exception {
    new GroupSubscription(member()).iterator().next().fail("€".repeat(300), Duration.ofSeconds(Long.MAX_VALUE));
    group.expect("{failed:[{record:'0@0',fence:1,delayMs:43200000,reason:'" + "€".repeat(66) + "'}]}");
  }

  @Test
  public void refusesEveryOutputThatTheBrokerCouldDrop() throws Exception {
    GroupRecord input = new GroupSubscription(queue()).iterator().next();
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

  @Test
  public void aReleaseAfterAnOutputEndsTheFence() throws Exception {
    GroupRecord input = new GroupSubscription(member()).iterator().next();
    group.server.enqueue(new MockResponse().setBody("{results:[]}"));
    produce(input, "out", "a");
    input.release();
    group.expect("{type:release,partitions:[{partition:0,fence:1}]}");
  }

  private GroupConsumer member() throws InterruptedException {
    group = new ScriptedGroup(Group.of("g").withMode(Group.Mode.ORDERED));
    group.assign(1, "s");
    group.records(2, "fence:1,source:s");
    return group.consumer;
  }

  private GroupConsumer queue() throws InterruptedException {
    group = new ScriptedGroup(Group.of("g").withMode(Group.Mode.QUEUE));
    group.records(2, "source:s,delivery:D,leaseMs:" + ScriptedGroup.LEASE_MS);
    return group.consumer;
  }

  private void reply(String problem) {
    group.server.enqueue(new MockResponse().setResponseCode(422).setBody(problem));
  }

  private List<Receipt> produce(GroupRecord input, String topic, String text) {
    return group.client.produce(topic, Collections.nCopies(2, NewRecord.text(text)), ProduceOptions.from(input));
  }
}
