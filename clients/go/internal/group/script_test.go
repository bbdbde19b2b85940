package group

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

const leaseTime = 6 * time.Second

// script plays the broker and two handlers of a consumer, in virtual time.
type script struct {
	*testing.T
	consumer  *Consumer
	mode      string
	sent      []request
	isDropped bool
	started   []*Lease
	arrivals  chan *Lease
}

// play runs a test in which the records 0@0 and 0@1 have arrived.
func play(t *testing.T, mode string, test func(s *script)) {
	synctest.Test(t, func(t *testing.T) {
		s := &script{T: t, consumer: NewConsumer(), mode: mode, arrivals: make(chan *Lease, 2)}
		defer s.consumer.Fail(errors.New("the test is over"))
		s.reconnect()
		s.ask()
		s.ask()
		s.announce("assigned", 1, "s")
		s.records(1, 0, 1)
		test(s)
	})
}

func (s *script) Send(frame any) { s.sent = append(s.sent, frame.(request)) }
func (s *script) Drop()          { s.isDropped = true }

func (s *script) wait() {
	for synctest.Wait(); len(s.arrivals) > 0; {
		if lease := <-s.arrivals; lease != nil {
			s.started = append(s.started, lease)
		}
	}
}

func (s *script) ask() {
	go func() { s.arrivals <- s.consumer.Next(s.Context()) }()
	s.wait()
}

// finish lets the handler return that started at this index.
func (s *script) finish(index int) {
	s.same(s.started[index].Complete(), nil)
	s.started[index].Finish()
	s.ask()
}

func (s *script) close() <-chan bool {
	isConfirmed := make(chan bool, 1)
	go func() { isConfirmed <- s.consumer.Close() }()
	s.wait()
	return isConfirmed
}

func (s *script) receive(frame Frame) {
	frame.Lease = milliseconds(leaseTime.Milliseconds())
	s.consumer.Receive(&frame)
	s.wait()
}

func (s *script) reconnect() {
	s.consumer.Disconnect()
	s.sent = nil
	s.consumer.Connect(s)
	s.receive(Frame{Type: "subscribed", Mode: s.mode})
}

func (s *script) announce(kind string, fence int64, source string) {
	s.receive(Frame{Type: kind, Partitions: []assignment{{position{claim{0, fence}, 0}, source}}})
}

func (s *script) records(fence int64, offsets ...int64) {
	for _, offset := range offsets {
		s.receive(Frame{Type: "records", Fence: fence, Delivery: "D", Items: []Item{{Offset: offset}}})
	}
}

// pass lets time pass while the broker sends heartbeats.
func (s *script) pass(duration time.Duration) {
	for range duration / tickInterval {
		time.Sleep(tickInterval)
		s.receive(Frame{Type: "heartbeat"})
	}
}

func (s *script) granted() (count int) {
	for _, frame := range s.sent {
		if frame.credit != nil {
			count += frame.Records
		}
	}
	return count
}

func (s *script) same(actual, expected any) {
	s.Helper()
	if fmt.Sprint(actual) != fmt.Sprint(expected) {
		s.Fatalf("got %v, want %v", actual, expected)
	}
}

// hasStarted checks the offsets that handlers got, and which of those leases are lost.
func (s *script) hasStarted(expected string) {
	s.Helper()
	s.wait()
	var offsets []string
	for index, lease := range s.started {
		offsets = append(offsets, fmt.Sprint(lease.Offset))
		if lease.Context.Err() != nil {
			offsets[index] += " lost"
		}
	}
	s.same(strings.Join(offsets, ", "), expected)
}

// hasSent checks the frames since the last check or reconnect, except for credit.
func (s *script) hasSent(expected ...string) {
	s.Helper()
	var frames []string
	for _, frame := range s.sent {
		if encoded, _ := json.Marshal(frame); frame.credit == nil {
			short := strings.NewReplacer(`{"type":`, "", `,"sid":"a",`, " ", `"partition":0,`, "", `"`, "")
			frames = append(frames, short.Replace(string(encoded[:len(encoded)-1])))
		}
	}
	s.sent = nil
	s.same(frames, expected)
}
