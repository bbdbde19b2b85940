package group

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"
)

func TestAMemberCommitsAndSkipsItsWorkAfterAReconnect(t *testing.T) {
	play(t, "ordered", func(s *script) {
		s.consumer.Disconnect()
		s.finish(0)
		s.hasStarted("0")
		s.reconnect()
		s.announce("assigned", 2, "s")
		s.records(2, 0, 1)
		s.hasSent("ack positions:[{fence:2,nextOffset:1}]")
		s.hasStarted("0, 1")
	})
}

func TestAMemberSkipsNothingAfterASeekAndWaitsForTheOldHandler(t *testing.T) {
	play(t, "ordered", func(s *script) {
		s.finish(0)
		s.reconnect()
		s.announce("assigned", 2, "other")
		s.records(2, 0)
		s.same(s.started[1].Done(), nil)
		s.hasStarted("0, 1 lost")
		s.finish(1)
		s.hasStarted("0, 1 lost, 0")
		s.hasSent()
	})
}

func TestHalfALeaseOfSilenceEndsAPartitionAndItsAutomaticAck(t *testing.T) {
	play(t, "ordered", func(s *script) {
		time.Sleep(leaseTime/2 - tickInterval)
		s.hasStarted("0")
		time.Sleep(tickInterval)
		s.hasStarted("0 lost")
		s.same(s.isDropped, true)
		s.finish(0)
		s.reconnect()
		s.announce("assigned", 2, "s")
		s.records(2, 0)
		s.hasStarted("0 lost, 0")
		s.hasSent()
	})
}

func TestNoBufferedRecordStartsAfterAFreeze(t *testing.T) {
	play(t, "ordered", func(s *script) {
		longAgo := time.Now().Add(-leaseTime)
		s.consumer.update(func() { s.consumer.tickedAt, s.consumer.link.heardAt = longAgo, longAgo })
		s.finish(0)
		s.pass(time.Second)
		s.hasStarted("0 lost")
	})
}

func TestAPartitionIsReleasedAfterItsHandlerAndStaysReleased(t *testing.T) {
	play(t, "ordered", func(s *script) {
		s.announce("revoking", 1, "")
		s.announce("assigned", 1, "s")
		s.finish(0)
		s.announce("revoking", 1, "")
		s.hasSent("ack positions:[{fence:1,nextOffset:1}]")
		s.finish(1)
		s.announce("assigned", 1, "s")
		s.records(1, 2)
		s.hasSent("ack positions:[{fence:1,nextOffset:2}]", "release partitions:[{fence:1}]")
		s.hasStarted("0, 1")
	})
}

func TestAReleaseAfterAnOutputEndsTheFence(t *testing.T) {
	play(t, "ordered", func(s *script) {
		_ = s.started[0].Output("out", "a", func() error { return nil })
		s.started[0].Release()
		s.finish(0)
		s.hasSent("release partitions:[{fence:1}]")
		s.hasStarted("0")
	})
}

func TestAFailureDropsLaterRecordsAndStaysWithinTheBounds(t *testing.T) {
	play(t, "ordered", func(s *script) {
		delay := 24 * time.Hour
		s.started[0].Fail(errors.New(strings.Repeat("€", 100)), &delay)
		s.finish(0)
		s.records(1, 2)
		s.hasSent("ack failed:[{record:0@0,fence:1,delayMs:43200000,reason:" + strings.Repeat("€", 66) + "}]")
		s.hasStarted("0")
	})
}

func TestTheBufferBehindASlowHandlerIsBounded(t *testing.T) {
	play(t, "ordered", func(s *script) {
		for offset := 2; offset < min(s.granted(), 2*bufferRecordsMax); offset++ {
			s.records(1, int64(offset))
		}
		s.same(s.granted(), bufferRecordsMax+grantRecords-1)
	})
}

func TestAMemberThatStopsDuringAReconnectCommitsBeforeItLeaves(t *testing.T) {
	play(t, "ordered", func(s *script) {
		s.consumer.Disconnect()
		s.finish(0)
		isConfirmed := s.close()
		s.reconnect()
		s.announce("assigned", 2, "s")
		s.hasSent("ack positions:[{fence:2,nextOffset:1}]", "unsubscribe id:end,rest:released")
		s.same(len(isConfirmed), 0)
		s.receive(Frame{Type: "end"})
		s.same(<-isConfirmed, true)
	})
}

func TestCloseAbandonsRunningRecordsAndGivesUpOnASilentBroker(t *testing.T) {
	play(t, "queue", func(s *script) {
		s.same(<-s.close(), false)
		s.hasSent("unsubscribe id:end")
		s.same(errors.Is(s.started[0].Done(), ErrLeaseLost), true)
	})
}

func TestAQueueAsksForOneRecordPerIdleHandlerAndRepeatsUnconfirmedAcks(t *testing.T) {
	play(t, "queue", func(s *script) {
		s.same(s.granted(), 2)
		s.finish(0)
		s.receive(Frame{Type: "acked", ID: "1"})
		s.finish(1)
		s.same(s.granted(), 4)
		s.reconnect()
		s.hasSent("ack id:2,delivery:D,done:[0@1]")
	})
}

func TestAnExtensionCountsFromItsRequest(t *testing.T) {
	play(t, "queue", func(s *script) {
		s.pass(leaseTime/3 + time.Second)
		s.hasSent("ack id:1,delivery:D,extend:true")
		s.receive(Frame{Type: "acked", ID: "1", LostIDs: []string{"0@1"}})
		s.pass(leaseTime - 1400*time.Millisecond)
		s.hasStarted("0, 1 lost")
		s.pass(tickInterval)
		s.hasStarted("0 lost, 1 lost")
		s.finish(0)
		s.same(s.started[1].Done(), nil)
		s.hasSent("ack id:2,delivery:D,extend:true", "ack id:3,delivery:D,done:[0@1]")
	})
}

func TestARecordThatArrivesDuringAStopIsReleased(t *testing.T) {
	play(t, "queue", func(s *script) {
		s.ask()
		s.consumer.Stop()
		s.records(0, 2)
		s.hasSent("ack id:1,delivery:D,released:[0@2]")
		s.hasStarted("0, 1")
	})
}

func TestACallThatStopsWaitingLosesNoRecord(t *testing.T) {
	play(t, "queue", func(s *script) {
		ctx, cancel := context.WithTimeout(s.Context(), time.Second)
		defer cancel()
		s.same(s.consumer.Next(ctx), nil)
		s.records(0, 2)
		s.ask()
		s.hasStarted("0, 1, 2")
	})
}

func TestAnOutputThatTheBrokerCouldDropIsRefused(t *testing.T) {
	play(t, "queue", func(s *script) {
		lease, failed := s.started[0], errors.New("no answer")
		isSent := func(topic, fingerprint string) bool {
			return lease.Output(topic, fingerprint, func() error { return failed }) == failed
		}
		s.same(isSent("out", "a"), true)
		s.same(isSent("out", "b"), false)
		s.same(lease.Output("out", "a", func() error {
			s.same(isSent("out", "a"), false)
			s.same(lease.Done() == nil, false)
			return nil
		}), nil)
		s.same(isSent("out", "a"), false)
		s.same(isSent("other", "a"), true)
		s.same(lease.Done(), nil)
		s.same(isSent("third", "a"), false)
	})
}
