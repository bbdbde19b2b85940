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

// link is the state of the current connection. It is zero between connections.
type link struct {
	connection      Connection
	isSubscribed    bool
	hasUnsubscribed bool
	lease           time.Duration
	heardAt         time.Time
	// credit has been granted and not used yet.
	credit credit
}

func (l *link) receive(frame *Frame) {
	l.heardAt = time.Now()
	if frame.Type == "subscribed" {
		l.isSubscribed, l.lease = true, frame.Lease.duration()
	}
	for _, state := range frame.Subs {
		l.lease = cmp.Or(state.Lease.duration(), l.lease)
	}
	for _, item := range frame.Items {
		l.credit.Records--
		l.credit.Bytes -= item.Size
	}
}

// deadline is when the broker will have been silent for too long. Until then, no other member gets this one's partitions.
func (l *link) deadline() time.Time {
	if l.isSubscribed {
		return l.heardAt.Add(l.lease / 2)
	}
	return l.heardAt.Add(joinTimeout)
}

// send drops the frame if the client is not subscribed.
func (l *link) send(frame request) {
	if l.isSubscribed && !l.hasUnsubscribed {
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
