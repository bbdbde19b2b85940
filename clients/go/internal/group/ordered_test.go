package group

import (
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
		s.hasWarned()
	})
}

func TestAMemberSkipsNothingAfterASeekAndWaitsForTheOldHandler(t *testing.T) {
	play(t, "ordered", func(s *script) {
		s.finish(0)
		s.reconnect()
		s.announce("assigned", 2, "other")
		s.records(2, 0)
		s.same(s.lease(1).Done(), nil)
		s.hasStarted("0, 1 lost")
		s.finish(1)
		s.hasStarted("0, 1 lost, 0")
		s.hasSent()
		s.hasWarned("Lost the lease of record 0@1 of 't': a seek")
	})
}

func TestAHandlerOutlivesAnOutageButNotTheMoveOfItsPartition(t *testing.T) {
	play(t, "ordered", func(s *script) {
		time.Sleep(10 * leaseTime)
		s.look(func() { s.same(s.isDropped, true) })
		s.hasWarned("0@0 of 't' goes on")
		s.reconnect()
		s.pass(returnTimeout - tickInterval)
		s.hasStarted("0")
		s.pass(tickInterval)
		s.hasStarted("0 lost")
		s.hasWarned("0@0 .* another worker")
		s.finish(0)
		s.announce("assigned", 2, "s")
		s.hasSent()
	})
}

func TestAPartitionThatComesBackBeyondItsRecordIsLost(t *testing.T) {
	play(t, "ordered", func(s *script) {
		s.reconnect()
		s.assign(0, 2, 1, 1)
		s.hasStarted("0 lost")
	})
}

func TestAFailureIsSentAgainOnlyIfItWasNotCounted(t *testing.T) {
	for attempt, expected := range map[int][]string{1: {"ack failed:[{record:0@0,fence:2,reason:boom}]"}, 2: nil} {
		play(t, "ordered", func(s *script) {
			s.lease(0).Fail("boom", nil, false)
			s.finish(0)
			s.reconnect()
			s.assign(0, 2, 0, attempt)
			s.hasSent(expected...)
		})
	}
}

func TestNoBufferedRecordStartsAfterAFreezeUntilTheBrokerHasAnswered(t *testing.T) {
	play(t, "ordered", func(s *script) {
		s.freeze()
		s.finish(0)
		s.pass(time.Second)
		s.hasStarted("0")
		s.hasWarned("blocked for 6 s while it worked on record 0@0")
		s.answerPings()
		s.hasStarted("0, 1")
	})
}

func TestAPartitionIsExtendedUntilItsHandlerEndsAndStaysReleased(t *testing.T) {
	play(t, "ordered", func(s *script) {
		s.announce("revoking", 1, "")
		s.announce("assigned", 1, "s")
		s.finish(0)
		s.announce("revoking", 1, "")
		s.pass(leaseTime / 2)
		s.hasSent("ack positions:[{fence:1,nextOffset:1}]", "ack extend:true", "ack extend:true")
		s.finish(1)
		s.announce("assigned", 1, "s")
		s.records(1, 2)
		s.hasSent("ack positions:[{fence:1,nextOffset:2}]", "release partitions:[{fence:1}]")
		s.hasStarted("0, 1")
	})
}

func TestAReleaseDropsLaterRecordsAndStaysWithinTheBounds(t *testing.T) {
	play(t, "ordered", func(s *script) {
		delay := 24 * time.Hour
		s.lease(0).Release(&delay)
		s.finish(0)
		s.records(1, 2)
		s.hasSent("ack released:[0@0],fence:1,delayMs:43200000")
		s.hasStarted("0")
	})
}

func TestASlowPartitionIsBoundedAndOnlyPausedForAnIdleOne(t *testing.T) {
	play(t, "ordered", func(s *script) {
		for offset := 2; offset < min(s.granted(), 2*bufferRecordsMax); offset++ {
			s.records(1, int64(offset))
		}
		s.same(s.granted(), bufferRecordsMax+grantRecords)
		s.hasSent()
		s.assign(1, 1, 0, 1)
		s.same(s.granted(), grantRecords)
		s.hasSent("pause partitions:[0]")
		s.announce("revoked", 1, "")
		s.hasSent("pause partitions:[]")
	})
}

func TestAMemberDoesNotLeaveBeforeItsLastCommitHasArrived(t *testing.T) {
	play(t, "ordered", func(s *script) {
		s.consumer.Stop()
		s.announce("revoking", 1, "")
		s.finish(0)
		s.hasSent("drain", "ack positions:[{fence:1,nextOffset:1}]", "release partitions:[{fence:1}]", "unsubscribe id:end,rest:released")
		s.reconnect()
		s.hasSent("drain")
		s.announce("assigned", 2, "s")
		s.hasSent("ack positions:[{fence:2,nextOffset:1}]", "unsubscribe id:end,rest:released")
		s.same(s.consumer.Life.Err(), nil)
		s.receive(Frame{Type: "end"})
		s.consumer.Wait()
		s.hasWarned()
	})
}

func TestARecordThatNoHandlerCanGetEndsTheRestOfItsBatch(t *testing.T) {
	playWith(t, "ordered", Options{Limit: 3, Wait: time.Second}, func(s *script) {
		s.records(1, 2)
		s.same(idsOf(s.job(0).Skip(s.job(0).Leases, 1, "boom")), []string{"0@0"})
		s.hasSent()
		s.finish(0)
		s.hasSent("ack failed:[{record:0@1,fence:1,reason:boom}]")
	})
}
