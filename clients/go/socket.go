package synod

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/coder/websocket"

	"synod.dev/client/generated"
	"synod.dev/client/internal/group"
)

const (
	// subscriptionsMax is the most that a broker allows on one socket.
	subscriptionsMax = 64
	openTimeout      = 5 * time.Second
	closeTimeout     = time.Second
	// silenceMax is how long a socket may be silent: a heartbeat comes every 15 seconds.
	silenceMax      = 40 * time.Second
	messageBytesMax = 64 << 20
	// livenessID names the pings for liveness. Their pongs are not passed on, because a consumer counts those of its own pings.
	livenessID           = "alive"
	closeUnauthenticated = 4501
)

// sharedSockets lets the subscriptions of a client share as few sockets as possible.
type sharedSockets struct {
	mutex sync.Mutex
	all   []*socket
}

// place puts the session on a socket with room, or else on a new one at the given broker. If isPinned, only that broker will do.
func (s *sharedSockets) place(added *session, brokers *brokers, brokerIndex int, isPinned bool) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.all = slices.DeleteFunc(s.all, func(each *socket) bool { return each.life.Err() != nil })
	for _, each := range s.all {
		if (!isPinned || each.brokerIndex == brokerIndex) && each.add(added) {
			return
		}
	}
	s.all = append(s.all, openSocket(added, brokers, brokerIndex))
}

// socket is one WebSocket, which closes with its last session. One goroutine opens it and reads continuously, and another writes.
// So pings are answered even for a slow consumer, and no consumer waits for another one, or for a stalled connection.
type socket struct {
	brokers     *brokers
	brokerIndex int
	isForGroup  bool
	// life ends with the socket. Dialing and sending use it, because a caller's context could cut a frame in half.
	life  context.Context
	close context.CancelFunc
	// hasOutput wakes the writer.
	hasOutput chan struct{}

	mutex sync.Mutex
	// conn is set before the reader and the writer start.
	conn *websocket.Conn
	// sessions are kept by their sid, which is never reused, and also serves as the id of their requests.
	sessions map[string]*session
	sidCount int
	// latestSID is that of the last subscribe frame that the broker has come to.
	latestSID string
	// isRetired means that the socket takes no more sessions.
	isRetired bool
	// outbox stays small, because the credit for further records waits in it too.
	outbox []any
	// tokenNumber is that of the newest token that the broker was given.
	tokenNumber int64
}

// openSocket starts to connect. Errors end its sessions.
func openSocket(first *session, brokers *brokers, brokerIndex int) *socket {
	s := &socket{
		brokers: brokers, brokerIndex: brokerIndex, isForGroup: first.subscribe.Group != nil,
		hasOutput: make(chan struct{}, 1), sessions: map[string]*session{},
	}
	s.life, s.close = context.WithCancel(context.Background())
	s.add(first)
	go func() {
		err := s.run()
		s.retire()
		for _, each := range s.addressees("") {
			each.finish(err, false)
		}
	}()
	return s
}

// add returns false if the socket cannot take the session.
func (s *socket) add(added *session) bool {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.isRetired || len(s.sessions) == subscriptionsMax {
		return false
	}
	s.sidCount++
	sid := strconv.Itoa(s.sidCount)
	if s.isForGroup {
		sid = group.SubscriptionID
	}
	added.socket, added.subscribe.ID, added.subscribe.SID = s, sid, sid
	s.sessions[sid] = added
	return true
}

// remove returns false if the session was removed before.
func (s *socket) remove(removed *session) bool {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	sid := removed.subscribe.SID
	if s.sessions[sid] == nil {
		return false
	}
	delete(s.sessions, sid)
	if len(s.sessions) == 0 {
		s.isRetired = true
		s.close()
	} else {
		// This is queued under the lock, so that the broker frees the place before the next session claims it.
		s.queue(map[string]string{"type": "unsubscribe", "id": sid, "sid": sid})
	}
	return true
}

func (s *socket) retire() {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.isRetired = true
}

// addressees returns the session with this sid, unless it has ended. A frame without a sid is for all, and a group gets every frame.
func (s *socket) addressees(sid string) []*session {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if found := s.sessions[sid]; found != nil {
		return []*session{found}
	}
	if sid == "" || s.isForGroup {
		return slices.Collect(maps.Values(s.sessions))
	}
	return nil
}

// Send queues a frame. The reader reports a broken connection, after the frames that came before.
func (s *socket) Send(frame any) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.queue(frame)
}

// start sends the subscribe frame, unless the session has ended. An invalid frame ends the whole socket with an error that has no
// sid. So a ping goes ahead of each one but the first, and the last pong shows whose fault it was.
func (s *socket) start(starting *session) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	sid := starting.subscribe.SID
	if s.sessions[sid] == nil {
		return
	}
	if s.latestSID == "" {
		s.latestSID = sid
	} else {
		s.queue(map[string]string{"type": "ping", "id": sid})
	}
	s.queue(starting.subscribe)
}

func (s *socket) queue(frame any) {
	s.outbox = append(s.outbox, frame)
	wake(s.hasOutput)
}

// Drop breaks the connection, so a member of a group keeps its leases.
func (s *socket) Drop() {
	s.close()
}

// closeNormally sends a close frame, which ends the leases and the membership in a group.
func (s *socket) closeNormally() {
	defer s.close()
	s.mutex.Lock()
	conn := s.conn
	s.mutex.Unlock()
	if conn != nil && s.life.Err() == nil {
		go conn.Close(websocket.StatusNormalClosure, "")
		sleep(s.life, closeTimeout)
	}
}

// run returns the error that ended the socket.
func (s *socket) run() error {
	broker := s.brokers.urls[s.brokerIndex]
	err := s.brokers.access.authorized(s.life, true, func(credential *credential) error {
		conn, err := dial(s.life, s.brokers.http, broker, credential)
		s.mutex.Lock()
		defer s.mutex.Unlock()
		s.conn, s.tokenNumber = conn, max(s.tokenNumber, credential.number)
		return err
	})
	if err != nil {
		return err
	}
	defer s.conn.CloseNow()
	go s.write()
	liveness := s.brokers.liveness[broker]
	ping := func() { s.Send(map[string]string{"type": "ping", "id": livenessID}) }
	defer liveness.watch(waiter{ping: ping, abandon: s.close})()
	for {
		frame, err := s.readFrame()
		if err != nil {
			return err
		}
		liveness.heard()
		if frame.ID == livenessID || s.keepAccess(frame) {
			continue
		}
		if err := s.route(frame); err != nil {
			return err
		}
	}
}

// route passes a frame to its session. It returns the error with which the frame ends the socket, if any.
func (s *socket) route(frame *serverFrame) error {
	s.mutex.Lock()
	if frame.Type == "pong" {
		s.latestSID = frame.ID
	}
	latestSID := s.latestSID
	s.mutex.Unlock()
	sid, end := cmp.Or(frame.SID, frame.ID), endOf(frame)
	switch code := codeOf(end); {
	case code == generated.ErrorCodeTokenExpired && s.brokers.access.ask != nil:
		// The next handshake gets a new token.
		return &NoResponse{Detail: "The token has expired.", WasSent: true}
	case end == nil || sid != "":
		end = nil
	case code == generated.ErrorCodeInvalidField, code == generated.ErrorCodeUnknownField:
		s.retire()
		sid, end = latestSID, &NoResponse{Detail: "The broker closed the socket because of another subscription.", WasSent: true}
	default:
		return end
	}
	for _, each := range s.addressees(sid) {
		each.receive(frame)
	}
	return end
}

// dial fails with a *Problem if the handshake is rejected, and with a *NoResponse if there is no response.
func dial(ctx context.Context, httpClient *http.Client, broker *url.URL, credential *credential) (*websocket.Conn, error) {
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

func (s *socket) write() {
	for {
		select {
		case <-s.hasOutput:
		case <-s.life.Done():
			return
		}
		s.mutex.Lock()
		frames := s.outbox
		s.outbox = nil
		s.mutex.Unlock()
		for _, frame := range frames {
			// A subscribe frame was checked when its session opened, and the others hold only texts and numbers.
			message, _ := encodeFrame(frame)
			sending, cancel := context.WithTimeout(s.life, silenceMax)
			_ = s.conn.Write(sending, websocket.MessageBinary, message)
			cancel()
		}
	}
}

func (s *socket) readFrame() (*serverFrame, error) {
	reading, cancel := context.WithTimeout(s.life, silenceMax)
	defer cancel()
	kind, message, err := s.conn.Read(reading)
	if err != nil {
		return nil, s.endAfter(err)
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

// endOf returns the error with which this frame ends a session or the socket, if any.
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

func (s *socket) endAfter(err error) error {
	code := websocket.CloseStatus(err)
	needsToken := code == closeUnauthenticated && s.brokers.access.ask != nil
	// These close codes mean that reconnecting will not help.
	if code >= 4500 && code <= 4599 && !needsToken {
		return fmt.Errorf("the session ended permanently: %w", err)
	}
	return &NoResponse{Detail: "The session broke.", WasSent: true, Cause: err}
}
