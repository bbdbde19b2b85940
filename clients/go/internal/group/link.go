package group

import (
	"cmp"
	"time"
)

const (
	grantBytes = 1 << 20
	// joinTimeout is long, because joining may have to wait for an election.
	joinTimeout = 15 * time.Second
)

// Connection is a session that subscribes to the group without credit. Its methods must not block.
type Connection interface {
	Send(frame any)
	// Drop breaks the connection without leaving the group.
	Drop()
}

// link is the subscription to a group, across its connections.
type link struct {
	socket
	onDisconnected func()
	lease          time.Duration
	// timeLimit is 0 if the group has none.
	timeLimit time.Duration
	topicID   string
	// silentSince is when the last subscription was last heard. It is zero while there is one.
	silentSince time.Time
	isDraining  bool
}

// socket is the state of the current connection. It is zero between connections.
type socket struct {
	connection   Connection
	isSubscribed bool
	hasLeft      bool
	// heardAt moves forward by the time that this process was blocked, which is not the broker's silence.
	heardAt  time.Time
	pingedAt time.Time
	// The frames before pong number doubtedUntil may be out of date.
	pings, pongs, doubtedUntil int
	// credit has been granted and not used yet.
	credit credit
}

// isCurrent reports whether there is a subscription, and no frames from before a stall of this process wait in its socket.
func (l *link) isCurrent() bool {
	return l.isSubscribed && l.pongs >= l.doubtedUntil
}

func (l *link) receive(frame *Frame) {
	l.heardAt = time.Now()
	switch frame.Type {
	case "subscribed":
		l.isSubscribed, l.silentSince, l.topicID = true, time.Time{}, frame.TopicID
		l.configure(frame.times)
		if l.isDraining {
			l.send(request{Type: "drain"})
		}
	case "heartbeat":
		for _, state := range frame.Subs {
			l.configure(state)
		}
	case "pong":
		l.pongs++
	}
	for _, item := range frame.Items {
		l.credit.Records--
		l.credit.Bytes -= item.Size
	}
}

func (l *link) configure(given times) {
	l.lease, l.timeLimit = cmp.Or(given.Lease.duration(), l.lease), given.TimeLimit.duration()
}

// send drops the frame if there is no subscription.
func (l *link) send(frame request) {
	if l.isSubscribed && !l.hasLeft {
		frame.SID = SubscriptionID
		l.connection.Send(frame)
	}
}

// topUp raises the broker's credit to this many records.
func (l *link) topUp(count int) {
	more := credit{max(0, count-l.credit.Records), grantBytes - l.credit.Bytes}
	if !l.isSubscribed || count == 0 || more == (credit{}) {
		return
	}
	l.credit = credit{l.credit.Records + more.Records, grantBytes}
	l.send(request{Type: "credit", credit: &more})
}

// showLife is for a busy process. The session answers the broker's pings, but its reader may wait long for a processor.
func (l *link) showLife() {
	if time.Since(l.pingedAt) >= l.lease/6 {
		l.ping()
	}
}

// doubt notes that this process was blocked. The link is current again once the broker has answered a ping.
func (l *link) doubt() {
	l.ping()
	l.doubtedUntil = l.pings
}

func (l *link) ping() {
	if l.isSubscribed {
		l.pingedAt = time.Now()
		l.pings++
		l.connection.Send(request{Type: "ping"})
	}
}

// dropIfSilent reconnects if the broker has been silent for too long. This process has just not listened for the given time.
func (l *link) dropIfSilent(deaf time.Duration) {
	limit := joinTimeout
	if l.isSubscribed {
		limit = l.lease / 2
	}
	if l.heardAt = l.heardAt.Add(deaf); time.Since(l.heardAt) >= limit {
		l.drop()
	}
}

// drop reconnects, and keeps the leases.
func (l *link) drop() {
	if l.connection != nil {
		l.connection.Drop()
		l.disconnect()
	}
}

func (l *link) disconnect() {
	ended := l.socket
	l.socket = socket{}
	if ended.isSubscribed {
		l.silentSince = ended.heardAt
		l.onDisconnected()
	}
}

// drain asks for no more records, on this connection and all later ones.
func (l *link) drain() {
	if !l.isDraining {
		l.isDraining = true
		l.send(request{Type: "drain"})
	}
}

// leave unsubscribes. The broker replies with an end frame once all acks are durable.
func (l *link) leave() {
	l.send(request{Type: "unsubscribe", ID: "end", Rest: "released"})
	l.hasLeft = true
}
