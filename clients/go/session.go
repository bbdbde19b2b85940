package synod

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"

	"synod.dev/client/generated"
)

// Credit limits how much brokers may send ahead of the consumer, and thus what the client buffers.
type Credit struct {
	Records int `json:"records"`
	// Bytes counts keys and values. A larger record is sent alone.
	Bytes int `json:"bytes"`
}

type subscribeFrame struct {
	Type       string    `json:"type"`
	ID         string    `json:"id"`
	SID        string    `json:"sid"`
	Topic      string    `json:"topic,omitempty"`
	Partitions []int     `json:"partitions,omitempty"`
	From       string    `json:"from,omitempty"`
	Until      string    `json:"until,omitempty"`
	Cursor     string    `json:"cursor,omitempty"`
	Selection  Selection `json:"selection,omitzero"`
	// Credit is nil for a watch.
	Credit *Credit       `json:"credit,omitempty"`
	Group  *sessionGroup `json:"group,omitempty"`
	watchFields
	// canEnd is false for tables and patterns, which wait for a closed topic to be reopened.
	canEnd bool
}

type watchFields struct {
	Feed    string `json:"feed,omitempty"`
	Pattern string `json:"pattern,omitempty"`
}

type sessionGroup struct {
	Name   string    `json:"name"`
	Mode   GroupMode `json:"mode,omitempty"`
	Member string    `json:"member,omitempty"`
	// With the ID, a reconnect cannot create the group again.
	ID string `json:"id,omitempty"`
}

type creditFrame struct {
	Type string `json:"type"`
	SID  string `json:"sid"`
	Credit
}

// session is one subscription on one socket, with its buffered frames.
type session struct {
	// socket and the ids in subscribe are set when a socket takes the session.
	socket        *socket
	subscribe     subscribeFrame
	credit, taken Credit
	// changed wakes the consumer.
	changed chan struct{}

	mutex sync.Mutex
	// frames is bounded by the credit, so the socket never has to wait for the consumer.
	frames []*serverFrame
	end    error
	// hasFailedAlone means that the broker has ended this subscription, and not the socket. It is set together with end.
	hasFailedAlone bool
}

func newSession(subscribe subscribeFrame) *session {
	return &session{subscribe: subscribe, credit: *cmp.Or(subscribe.Credit, &Credit{}), changed: make(chan struct{}, 1)}
}

// next returns the next records, subscribed or events frame, or any frame of a group. Buffered frames come before the error that
// ended the session.
func (s *session) next(ctx context.Context) (*serverFrame, error) {
	for ctx.Err() == nil {
		if frame, err := s.buffered(); frame != nil || err != nil {
			return frame, err
		}
		select {
		case <-s.changed:
		case <-ctx.Done():
		}
	}
	return nil, ctx.Err()
}

// buffered is like next, but returns nothing instead of waiting.
func (s *session) buffered() (*serverFrame, error) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if len(s.frames) == 0 {
		return nil, s.end
	}
	frame := s.frames[0]
	s.frames[0], s.frames = nil, s.frames[1:]
	return frame, nil
}

// close ends the subscription. A member of a group keeps its leases.
func (s *session) close() {
	s.finish(&NoResponse{Detail: "The session was closed.", WasSent: true}, false)
}

// done returns the credit of a consumed record. Credit is sent once half of it has been consumed.
func (s *session) done(size int) {
	s.taken.Records++
	s.taken.Bytes += size
	if s.taken.Records*2 < s.credit.Records && s.taken.Bytes*2 < s.credit.Bytes {
		return
	}
	s.grant(s.taken)
	s.taken = Credit{}
}

// grant allows the broker to send this much more.
func (s *session) grant(credit Credit) {
	s.socket.Send(creditFrame{"credit", s.subscribe.SID, credit})
}

func (s *session) receive(frame *serverFrame) {
	switch {
	case frame.Type == "error":
		s.finish(endOf(frame), true)
	case s.subscribe.Group != nil, frame.Type == "records", frame.Type == "subscribed", frame.Type == "events":
		s.buffer(frame)
	case frame.Type == "complete" && s.subscribe.canEnd:
		s.finish(ErrEnd, false)
	case frame.Type == "reset":
		s.finish(trimmed(frame.Lost.count), false)
	}
}

func (s *session) buffer(frame *serverFrame) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	// A frame without records costs no credit, so those must not pile up.
	isFree := s.subscribe.Group == nil && frame.Type == "records" && len(frame.records) == 0
	if !isFree || len(s.frames) == 0 {
		s.frames = append(s.frames, frame)
		wake(s.changed)
	}
}

// finish ends the session. Only the first reason counts.
func (s *session) finish(reason error, hasFailedAlone bool) {
	if !s.socket.remove(s) {
		return
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.end, s.hasFailedAlone = reason, hasFailedAlone
	wake(s.changed)
}

// needsOtherBroker reports whether the broker cannot serve this subscription, although it may serve the socket's others.
func (s *session) needsOtherBroker() bool {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	problem, isProblem := s.end.(*Problem)
	return s.hasFailedAlone && isProblem && problem.Status >= http.StatusInternalServerError
}

func wake(signal chan struct{}) {
	select {
	case signal <- struct{}{}:
	default:
	}
}

func trimmed(lostCount int64) *Problem {
	return &Problem{generated.Problem{
		Code:                 generated.ErrorCodeOffsetTrimmed,
		Status:               http.StatusGone,
		Title:                "The records are no longer there",
		Detail:               fmt.Sprintf("%d records that come next are trimmed.", lostCount),
		Hint:                 "Subscribe again from the earliest record.",
		SideEffects:          "none",
		AdditionalProperties: map[string]any{"lost": lostCount},
	}}
}

// isPassing reports whether the error is transient, so that the reader should try another broker.
func isPassing(err error) bool {
	var problem *Problem
	if errors.As(err, &problem) {
		return problem.Retryable || problem.Status >= http.StatusInternalServerError
	}
	var noResponse *NoResponse
	return errors.As(err, &noResponse)
}
