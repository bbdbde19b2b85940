package group

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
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
	timeLimit time.Duration

	// mutex guards what the consumer's goroutines write.
	mutex     sync.Mutex
	sent      []request
	isDropped bool
	started   []*Job
	warnings  []string
}

// play runs a test in which the records 0@0 and 0@1 have arrived.
func play(t *testing.T, mode string, test func(s *script)) {
	playWith(t, mode, Options{Limit: 1}, test)
}

func playWith(t *testing.T, mode string, options Options, test func(s *script)) {
	synctest.Test(t, func(t *testing.T) {
		s := &script{T: t, mode: mode}
		options.Topic, options.Group = "t", "g"
		if options.Warn == nil {
			options.Warn = func(text string) { s.locked(func() { s.warnings = append(s.warnings, text) }) }
		}
		s.consumer = NewConsumer(options)
		defer s.consumer.Abandon()
		defer s.consumer.Fail(errors.New("the test is over"))
		s.consumer.Work(t.Context(), 2, func(job *Job) { s.locked(func() { s.started = append(s.started, job) }) })
		s.reconnect()
		s.announce("assigned", 1, "s")
		s.records(1, 0, 1)
		test(s)
	})
}

func (s *script) Send(frame any) { s.locked(func() { s.sent = append(s.sent, frame.(request)) }) }
func (s *script) Drop()          { s.locked(func() { s.isDropped = true }) }

func (s *script) locked(action func()) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	action()
}

// look runs the action once the consumer has done all that it can.
func (s *script) look(action func()) {
	synctest.Wait()
	s.locked(action)
}

// job returns the job that started at this index.
func (s *script) job(index int) (job *Job) {
	s.look(func() { job = s.started[index] })
	return job
}

func (s *script) lease(index int) *Lease {
	return s.job(index).Leases[0]
}

// finish lets a handler return.
func (s *script) finish(index int) {
	s.same(s.job(index).Complete(), nil)
	s.job(index).Finish()
	synctest.Wait()
}

func (s *script) receive(frame Frame) {
	frame.times = times{milliseconds(leaseTime.Milliseconds()), milliseconds(s.timeLimit.Milliseconds())}
	frame.Subs = []times{frame.times}
	s.consumer.Receive(&frame)
	synctest.Wait()
}

func (s *script) reconnect() {
	s.consumer.Disconnect()
	s.look(func() { s.sent = nil })
	s.consumer.Connect(s)
	s.receive(Frame{Type: "subscribed", Mode: s.mode})
}

func (s *script) announce(kind string, fence int64, source string) {
	s.receive(Frame{Type: kind, Partitions: []assignment{{position{claim{0, fence}, 0}, source, 1}}})
}

func (s *script) assign(partition int, fence, nextOffset int64, attempt int) {
	s.receive(Frame{Type: "assigned", Partitions: []assignment{{position{claim{partition, fence}, nextOffset}, "s", attempt}}})
}

func (s *script) records(fence int64, offsets ...int64) {
	for _, offset := range offsets {
		s.receive(Frame{Type: "records", Source: "s", Fence: fence, Delivery: "D", Items: []Item{{Offset: offset, Attempt: 1}}})
	}
}

// pass lets time pass while the broker sends heartbeats.
func (s *script) pass(duration time.Duration) {
	for range duration / tickInterval {
		time.Sleep(tickInterval)
		synctest.Wait()
		s.receive(Frame{Type: "heartbeat"})
	}
}

// freeze makes it look as if the process had just been blocked for a lease.
func (s *script) freeze() {
	s.consumer.mutex.Lock()
	defer s.consumer.mutex.Unlock()
	longAgo := time.Now().Add(-leaseTime)
	s.consumer.tickedAt, s.consumer.link.heardAt = longAgo, longAgo
}

// answerPings sends a pong for each ping.
func (s *script) answerPings() {
	var count int
	s.consumer.update(func() { count = s.consumer.link.pings - s.consumer.link.pongs })
	for range count {
		s.receive(Frame{Type: "pong"})
	}
}

func (s *script) granted() (count int) {
	s.look(func() {
		for _, frame := range s.sent {
			if frame.credit != nil {
				count += frame.Records
			}
		}
	})
	return count
}

func (s *script) same(actual, expected any) {
	s.Helper()
	if fmt.Sprint(actual) != fmt.Sprint(expected) {
		s.Fatalf("got %v, want %v", actual, expected)
	}
}

// hasStarted checks the offsets that handlers got, and which of those handlers are aborted.
func (s *script) hasStarted(expected string) {
	s.Helper()
	var jobs []string
	s.look(func() {
		for index, job := range s.started {
			jobs = append(jobs, strings.ReplaceAll(strings.Join(idsOf(job.Leases), "+"), "0@", ""))
			if job.Context.Err() != nil {
				jobs[index] += " lost"
			}
		}
	})
	s.same(strings.Join(jobs, ", "), expected)
}

// hasSent checks the frames since the last check or reconnect, except for credit and pings.
func (s *script) hasSent(expected ...string) {
	s.Helper()
	var frames []string
	s.look(func() {
		for _, frame := range s.sent {
			if encoded, _ := json.Marshal(frame); frame.credit == nil && frame.Type != "ping" {
				short := strings.NewReplacer(`{"type":`, "", `,"sid":"a",`, " ", `,"sid":"a"`, "", `"partition":0,`, "", `"`, "")
				frames = append(frames, short.Replace(string(encoded[:len(encoded)-1])))
			}
		}
		s.sent = nil
	})
	s.same(frames, expected)
}

// hasWarned checks the warnings since the last check.
func (s *script) hasWarned(patterns ...string) {
	s.Helper()
	var texts []string
	s.look(func() { texts, s.warnings = s.warnings, nil })
	if !slices.EqualFunc(texts, patterns, func(text, pattern string) bool { return regexp.MustCompile(pattern).MatchString(text) }) {
		s.Fatalf("got %q, want %q", texts, patterns)
	}
}
