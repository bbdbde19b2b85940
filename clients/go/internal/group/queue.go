package group

import (
	"slices"
	"strconv"
	"time"
)

// usableLeasePercent allows for clock drift and for the time that the records were in transit.
const usableLeasePercent = 95

// delivery holds records that share one lease.
type delivery struct {
	token       string
	unsettled   map[*Lease]bool
	isExtending bool
	extendAt    time.Time
	expiresAt   time.Time
}

func (d *delivery) renew(start time.Time, lease time.Duration) {
	d.isExtending, d.extendAt, d.expiresAt = false, start.Add(lease/3), start.Add(lease*usableLeasePercent/100)
}

type extension struct {
	delivery *delivery
	sentAt   time.Time
}

// queue is queue mode. Leases outlive a connection, because each ack names its delivery.
type queue struct {
	send       func(request)
	ready      []*Lease
	deliveries map[string]*delivery
	// unconfirmed and extensions await their acked frame, by request id.
	unconfirmed map[string]request
	extensions  map[string]extension
	lastID      int
}

func newQueue(send func(request)) *queue {
	return &queue{
		send: send, deliveries: map[string]*delivery{}, unconfirmed: map[string]request{}, extensions: map[string]extension{},
	}
}

func (q *queue) receive(frame *Frame) {
	switch frame.Type {
	case "records":
		q.add(frame)
	case "acked":
		q.confirm(frame)
	case "subscribed":
		for _, ack := range q.unconfirmed {
			q.send(ack)
		}
		clear(q.extensions)
		for _, d := range q.deliveries {
			q.extend(d)
		}
	}
}

func (q *queue) disconnected(time.Time) {}

func (q *queue) tick() {
	for _, d := range q.deliveries {
		if isDue(d.expiresAt) {
			for lease := range d.unsettled {
				q.lose(d, lease, "no broker extended its lease in time")
			}
		} else if !d.isExtending && isDue(d.extendAt) {
			q.extend(d)
		}
	}
}

// creditFor allows no prefetch: a waiting record would be kept from other workers, and a crash would cost it an attempt.
func (q *queue) creditFor(idleCount int) int { return idleCount }

func (q *queue) take() *Lease {
	for len(q.ready) > 0 {
		lease := q.ready[0]
		q.ready[0], q.ready = nil, q.ready[1:]
		if !lease.isLost {
			return lease
		}
	}
	return nil
}

func (q *queue) finish(*Lease) {}

func (q *queue) releaseIdle() {
	for _, lease := range q.ready {
		lease.settle(outcome{})
	}
	q.ready = nil
}

// isFlushed always holds, because all outcomes are sent again as soon as there is a subscription.
func (q *queue) isFlushed() bool { return true }

func (q *queue) add(frame *Frame) {
	d := q.deliveries[frame.Delivery]
	if d == nil {
		d = &delivery{token: frame.Delivery, unsettled: map[*Lease]bool{}}
		d.renew(time.Now(), frame.Lease.duration())
		q.deliveries[d.token] = d
	}
	for _, item := range frame.Items {
		lease := &Lease{Item: item, Source: frame.Source}
		lease.report = func(result outcome) { q.settle(d, lease, result) }
		d.unsettled[lease] = true
		q.ready = append(q.ready, lease)
	}
}

func (q *queue) settle(d *delivery, lease *Lease, result outcome) {
	q.remove(d, lease)
	ack := q.newAck(d)
	switch {
	case result.isDone:
		ack.Done = []string{lease.ID()}
	case result.failure != nil:
		ack.Failed = []failure{*result.failure}
	default:
		ack.Released = []string{lease.ID()}
	}
	q.unconfirmed[ack.ID] = ack
	q.send(ack)
}

func (q *queue) extend(d *delivery) {
	ack := q.newAck(d)
	ack.Extend, d.isExtending = true, true
	q.extensions[ack.ID] = extension{d, time.Now()}
	q.send(ack)
}

func (q *queue) newAck(d *delivery) request {
	q.lastID++
	return request{Type: "ack", ID: strconv.Itoa(q.lastID), Delivery: d.token}
}

func (q *queue) confirm(frame *Frame) {
	delete(q.unconfirmed, frame.ID)
	sent, isExtension := q.extensions[frame.ID]
	if !isExtension {
		return
	}
	delete(q.extensions, frame.ID)
	if frame.Lease > 0 {
		sent.delivery.renew(sent.sentAt, frame.Lease.duration())
	}
	for lease := range sent.delivery.unsettled {
		if slices.Contains(frame.LostIDs, lease.ID()) {
			q.lose(sent.delivery, lease, "the broker refused to extend its lease")
		}
	}
}

func (q *queue) lose(d *delivery, lease *Lease, why string) {
	q.remove(d, lease)
	lease.lose(why)
}

func (q *queue) remove(d *delivery, lease *Lease) {
	if d.unsettled[lease] && len(d.unsettled) == 1 {
		delete(q.deliveries, d.token)
	}
	delete(d.unsettled, lease)
}
