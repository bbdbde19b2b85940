package synod

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"sync/atomic"
	"time"

	"github.com/coder/websocket"

	"synod.dev/client/generated"
	"synod.dev/client/internal/group"
)

const (
	subscriptionID = group.SubscriptionID
	openTimeout    = 5 * time.Second
	closeTimeout   = time.Second
	// silenceMax is how long a socket may be silent: a heartbeat comes every 15 seconds.
	silenceMax      = 40 * time.Second
	messageBytesMax = 64 << 20
	// livenessID names the pings for liveness. Their pongs are not passed on, because a consumer counts those of its own pings.
	livenessID = "alive"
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

// session is one WebSocket with one subscription and its buffered frames. A goroutine opens it and reads continuously.
// So pings are answered even for a slow consumer, and a consumer with short timeouts still gets connected.
type session struct {
	brokers  *brokers
	liveness *liveness
	// credential is what the broker last got.
	credential atomic.Pointer[string]
	credit     Credit
	// socket is set before the first frame is delivered.
	socket atomic.Pointer[websocket.Conn]
	// frames has room for all that the credit allows, so reading never waits for the consumer. A group needs no room,
	// because its membership takes each frame at once.
	frames chan *serverFrame
	// end is why the session ended; read it when frames is closed.
	end   error
	taken Credit
	// life ends with the session. Dialing and sending use it, because the caller's context could cut a frame in half.
	life  context.Context
	close context.CancelFunc
}

// openSession starts to connect. Errors are reported by next.
func openSession(brokers *brokers, broker *url.URL, subscribe subscribeFrame) *session {
	// Room for the subscribed frame, and at worst one frame per record.
	credit := *cmp.Or(subscribe.Credit, &Credit{})
	made := &session{brokers: brokers, liveness: brokers.liveness[broker], credit: credit, frames: make(chan *serverFrame, credit.Records+1)}
	made.life, made.close = context.WithCancel(context.Background())
	go func() {
		defer close(made.frames)
		defer made.close()
		made.end = made.run(broker, subscribe)
	}()
	return made
}

// run returns the error that ended the session.
func (s *session) run(broker *url.URL, subscribe subscribeFrame) error {
	var socket *websocket.Conn
	err := s.brokers.access.authorized(s.life, true, func(credential *string) (err error) {
		s.credential.Store(credential)
		socket, err = dial(s.life, s.brokers.http, broker, credential)
		return err
	})
	if err != nil {
		return err
	}
	defer socket.CloseNow()
	s.socket.Store(socket)
	if err := s.send(subscribe); err != nil {
		return err
	}
	ping := func() { _ = s.send(map[string]string{"type": "ping", "id": livenessID}) }
	defer s.liveness.watch(waiter{ping: ping, abandon: s.close})()
	return s.read(subscribe.Group != nil, subscribe.canEnd)
}

// dial fails with a *Problem if the handshake is rejected, and with a *NoResponse if there is no response.
func dial(ctx context.Context, httpClient *http.Client, broker *url.URL, credential *string) (*websocket.Conn, error) {
	opening, stopOpening := context.WithTimeout(ctx, openTimeout)
	defer stopOpening()
	socket, response, err := websocket.Dial(opening, broker.String()+"/v1/ws", &websocket.DialOptions{
		HTTPClient:      httpClient,
		HTTPHeader:      authorize(http.Header{}, credential),
		Subprotocols:    []string{subprotocol},
		CompressionMode: websocket.CompressionDisabled,
	})
	if err != nil {
		if response != nil && isFailure(response) {
			body, _ := io.ReadAll(response.Body)
			return nil, problemOf(response.StatusCode, body, broker.Redacted())
		}
		return nil, &NoResponse{Detail: fmt.Sprintf("%s cannot be reached.", broker.Redacted()), Cause: err}
	}
	socket.SetReadLimit(messageBytesMax)
	return socket, nil
}

// next returns the next records, subscribed or events frame, or any frame of a group. Buffered frames come before the error that
// ended the session.
func (s *session) next(ctx context.Context) (*serverFrame, error) {
	select {
	case frame, isOpen := <-s.frames:
		if !isOpen {
			return nil, s.end
		}
		return frame, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// closeNormally sends a close frame, which ends the leases and the membership in a group. A plain close keeps them.
func (s *session) closeNormally() {
	defer s.close()
	if socket := s.socket.Load(); socket != nil && s.life.Err() == nil {
		go socket.Close(websocket.StatusNormalClosure, "")
		sleep(s.life, closeTimeout)
	}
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
	// A broken connection is reported by next, after the frames that came before.
	_ = s.send(creditFrame{"credit", subscriptionID, credit})
}

func (s *session) send(frame any) error {
	message, err := encodeFrame(frame)
	if err != nil {
		return err
	}
	sending, cancel := context.WithTimeout(s.life, silenceMax)
	defer cancel()
	if err := s.socket.Load().Write(sending, websocket.MessageBinary, message); err != nil {
		return &NoResponse{Detail: "The session broke.", WasSent: true, Cause: err}
	}
	return nil
}

func (s *session) read(isGroup, canEnd bool) error {
	for {
		frame, err := s.readFrame()
		if err == nil {
			err = s.keepAccess(frame, endOf(frame))
		}
		if err != nil {
			return err
		}
		s.liveness.heard()
		if frame.ID == livenessID {
			continue
		}
		if canEnd && frame.Type == "complete" {
			return ErrEnd
		}
		if !isGroup && frame.Type == "reset" {
			return trimmed(frame.Lost.count)
		}
		if !isGroup && frame.Type != "records" && frame.Type != "subscribed" && frame.Type != "events" {
			continue
		}
		// A frame without records costs no credit, so those must not pile up.
		if !isGroup && frame.Type == "records" && len(frame.records) == 0 && len(s.frames) > 0 {
			continue
		}
		select {
		case s.frames <- frame:
		case <-s.life.Done():
			return &NoResponse{Detail: "The session was closed.", WasSent: true}
		}
	}
}

func (s *session) readFrame() (*serverFrame, error) {
	reading, cancel := context.WithTimeout(s.life, silenceMax)
	defer cancel()
	kind, message, err := s.socket.Load().Read(reading)
	if err != nil {
		return nil, endOfSocket(err)
	}
	if kind != websocket.MessageBinary {
		return nil, &NoResponse{Detail: "Unexpected text message.", WasSent: true}
	}
	frame, err := decodeFrame(message)
	if err != nil {
		// A malformed frame comes from a proxy or a faulty broker.
		return nil, &NoResponse{Detail: "The session broke.", WasSent: true, Cause: err}
	}
	return frame, nil
}

// endOf returns the error with which this frame ends the session, if any.
func endOf(frame *serverFrame) error {
	switch frame.Type {
	case "goaway":
		return &NoResponse{Detail: "The broker stops.", WasSent: true}
	case "error":
		if frame.Problem == nil {
			return &NoResponse{Detail: "An error frame has no problem.", WasSent: true}
		}
		return &Problem{*frame.Problem}
	}
	return nil
}

func endOfSocket(err error) error {
	// These close codes mean that reconnecting will not help.
	if code := websocket.CloseStatus(err); code >= 4500 && code <= 4599 {
		return fmt.Errorf("the session ended permanently: %w", err)
	}
	return &NoResponse{Detail: "The session broke.", WasSent: true, Cause: err}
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
