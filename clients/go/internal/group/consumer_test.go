package group

import (
	"context"
	"errors"
	"testing"
	"time"
)

func TestAnAbandonedConsumerFailsItsRecordsAndGivesUpOnASilentBroker(t *testing.T) {
	play(t, "queue", func(s *script) {
		s.finish(0)
		s.hasSent("ack id:1,delivery:D,done:[0@0]")
		s.consumer.Abandon()
		s.consumer.Wait()
		s.hasSent("drain",
			"ack id:2,delivery:D,failed:[{record:0@1,delayMs:0,reason:The loop ended with an error or a break before the record was done.}]",
			"unsubscribe id:end,rest:released")
		s.hasWarned("No broker confirmed")
		s.same(errors.Is(s.lease(1).Done(), ErrLeaseLost), true)
	})
}

func TestAQueueAsksForOneRecordPerIdleHandlerAndWaitsForItsRepeatedAcks(t *testing.T) {
	play(t, "queue", func(s *script) {
		s.same(s.granted(), 2)
		s.finish(0)
		s.receive(Frame{Type: "acked", ID: "1"})
		s.finish(1)
		s.same(s.granted(), 4)
		s.reconnect()
		s.same(s.granted(), 0)
		s.hasSent("ack id:2,delivery:D,done:[0@1]")
		s.receive(Frame{Type: "acked", ID: "2", LostIDs: []string{"0@1"}})
		s.same(s.granted(), 2)
		s.hasWarned("0@1 of 't' may have come too late")
	})
}

func TestExtensionsDoNotWaitForRepliesAndOnlyABrokerEndsALease(t *testing.T) {
	play(t, "queue", func(s *script) {
		s.pass(leaseTime)
		s.hasSent("ack id:1,delivery:D,extend:true", "ack id:2,delivery:D,extend:true", "ack id:3,delivery:D,extend:true")
		s.receive(Frame{Type: "acked", ID: "1", LostIDs: []string{"0@1"}})
		s.hasStarted("0, 1 lost")
		s.same(s.job(1).Fail("context canceled", false), "")
		s.finish(1)
		s.hasSent()
		s.hasWarned("Lost the lease of record 0@1")
		s.same(s.lease(1).Done(), nil)
		s.hasSent("ack id:4,delivery:D,done:[0@1]")
		time.Sleep(10 * leaseTime)
		s.hasStarted("0, 1 lost")
	})
}

func TestARecordThatComesBackDoesNotRunAgain(t *testing.T) {
	play(t, "queue", func(s *script) {
		s.finish(0)
		s.receive(Frame{Type: "records", Source: "s", Delivery: "E", Items: []Item{{Offset: 0, Attempt: 2}, {Offset: 1, Attempt: 2}}})
		s.receive(Frame{Type: "acked", ID: "1", LostIDs: []string{"0@0"}})
		s.finish(1)
		s.hasSent("ack id:1,delivery:D,done:[0@0]", "ack id:2,delivery:E,done:[0@0]", "ack id:3,delivery:E,done:[0@1]")
		s.hasStarted("0, 1")
		s.hasWarned()
	})
}

func TestABatchIsAbortedOnlyWithItsLastRecord(t *testing.T) {
	playWith(t, "queue", Options{Limit: 5, Wait: time.Second}, func(s *script) {
		s.pass(time.Second)
		// The batch has waited, so it starts only when the broker has confirmed that the group is not paused.
		s.hasStarted("")
		s.receive(Frame{Type: "acked", ID: "1"})
		s.pass(leaseTime * 2 / 3)
		s.receive(Frame{Type: "acked", ID: "2", LostIDs: []string{"0@0"}})
		s.hasStarted("0+1")
		s.same(errors.Is(context.Cause(s.lease(0).Context), ErrLeaseLost), true)
		s.receive(Frame{Type: "acked", ID: "3", LostIDs: []string{"0@1"}})
		s.hasStarted("0+1 lost")
	})
}

func TestAPermanentErrorParksNoRecordOfABatch(t *testing.T) {
	playWith(t, "queue", Options{Limit: 2, Wait: time.Second}, func(s *script) {
		s.same(s.job(0).Fail("boom", true), "The work on records 0@0, 0@1 of 't' failed: boom")
		s.hasSent("ack id:1,delivery:D,failed:[{record:0@0,reason:boom},{record:0@1,reason:boom}]")
	})
}

func TestTheTimeLimitFreesAPlaceEvenIfTheLoggerHangs(t *testing.T) {
	var unblock chan bool
	playWith(t, "queue", Options{Limit: 1, Warn: func(string) { <-unblock }}, func(s *script) {
		s.consumer.update(func() { unblock = make(chan bool) })
		defer close(unblock)
		s.timeLimit = time.Second
		s.pass(time.Second)
		s.records(0, 2, 3)
		s.hasStarted("0 lost, 1 lost, 2, 3")
		s.same(errors.Is(context.Cause(s.job(0).Context), ErrTimeLimit), true)
	})
}

func TestAStopReleasesNewRecordsAtOnceAndRunningOnesAtItsDeadline(t *testing.T) {
	playWith(t, "queue", Options{Limit: 1, StopTimeout: time.Second}, func(s *script) {
		ctx, stop := context.WithCancel(s.Context())
		s.consumer.StopAfter(ctx)
		stop()
		s.finish(0)
		s.records(0, 2)
		s.hasSent("drain", "ack id:1,delivery:D,done:[0@0]", "ack id:2,delivery:D,released:[0@2],delayMs:0")
		s.pass(time.Second)
		s.hasSent("ack id:3,delivery:D,released:[0@1],delayMs:0", "unsubscribe id:end,rest:released")
		s.hasStarted("0, 1 lost")
		s.same(errors.Is(context.Cause(s.job(1).Context), ErrStopping), true)
	})
}

func TestACallThatStopsWaitingLosesNoRecord(t *testing.T) {
	play(t, "queue", func(s *script) {
		ctx, cancel := context.WithTimeout(s.Context(), time.Second)
		defer cancel()
		s.same(s.consumer.Next(ctx), nil)
		s.records(0, 2)
		s.same(s.consumer.Next(s.Context()).Leases[0].ID, "0@2")
	})
}

func TestAnOutputThatTheBrokerCouldDropIsRefused(t *testing.T) {
	play(t, "queue", func(s *script) {
		lease, failed := s.lease(0), errors.New("no answer")
		isSent := func(topic, fingerprint string) bool {
			return lease.Output(topic, fingerprint, func() error { return failed }) == failed
		}
		s.same(isSent("out", "a"), true)
		s.same(isSent("out", "b"), false)
		s.same(lease.Output("out", "a", func() error {
			s.same(isSent("out", "a"), false)
			s.same(lease.Done() == nil, false)
			s.same(s.job(0).Complete() == nil, false)
			return nil
		}), nil)
		s.same(isSent("out", "a"), false)
		s.same(isSent("other", "a"), true)
		s.same(lease.Done(), nil)
		s.same(isSent("third", "a"), false)
	})
}
