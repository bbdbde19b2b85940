package group

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"time"
)

var errGone = errors.New("another worker has got it, its time limit has passed, or an operator has moved it")

// delivery holds records that share one lease.
type delivery struct {
	token      string
	unsettled  []*Lease
	lease      time.Duration
	extendedAt time.Time
	// done has the records that are done, and wait to share an ack.
	done []*Lease
	// isAcking means that an ack of such records has no reply yet.
	isAcking bool
}

// A record that has waited this much longer than its batch should is waiting for a busy handler.
const overdue = 500 * time.Millisecond

// After this time, the broker must confirm that the group is not paused before a waiting record starts.
const fresh = time.Second

// pending is an outcome or an extension that awaits its acked frame.
type pending struct {
	ack      request
	delivery *delivery
	leases   []*Lease
	sentAt   time.Time
	// isAwaited means that nothing starts before the reply.
	isAwaited bool
}

// queue is queue mode. Leases outlive a connection, because each ack names its delivery. Only a broker can tell that one is lost.
type queue struct {
	link     *link
	warnings *warnings
	limit    int
	wait     time.Duration
	ready    []*Lease
	// deliveries has those with unsettled records, by token.
	deliveries map[string]*delivery
	// held has the latest lease of each record, from its arrival until its handler ends.
	held map[string]*Lease
	// unconfirmed has the oldest request first.
	unconfirmed []*pending
	lastID      int
	// informedAt is when a delivery or an extension last showed whether the group is paused.
	informedAt time.Time
}

func newQueue(link *link, warnings *warnings, options Options) *queue {
	return &queue{link: link, warnings: warnings, limit: options.Limit, wait: options.Wait, deliveries: map[string]*delivery{}, held: map[string]*Lease{}}
}

func (q *queue) receive(frame *Frame) {
	switch frame.Type {
	case "records":
		q.add(frame)
	case "acked":
		q.confirm(frame)
	case "subscribed":
		q.unconfirmed = slices.DeleteFunc(q.unconfirmed, func(sent *pending) bool { return sent.ack.Extend })
		for _, sent := range q.unconfirmed {
			q.link.send(sent.ack)
		}
	}
}

func (q *queue) disconnected() {}

func (q *queue) resume() {
	for _, d := range q.deliveries {
		q.extend(d)
	}
	// Records that have waited may have used up much of their time limit.
	q.releaseIdle()
	q.awaitReplies()
}

func (q *queue) awaitReplies() {
	for _, sent := range q.unconfirmed {
		sent.isAwaited = true
	}
}

// tick does not wait for earlier replies, which a busy process may not have read yet.
func (q *queue) tick() {
	q.ackAllDone()
	// The credit that a partial batch left over brings records while their handler is busy, and their time limit already runs.
	if limit := q.link.timeLimit; q.link.isSubscribed && limit > 0 && len(q.ready) > 0 {
		if time.Since(q.ready[0].receivedAt) >= min(q.wait, limit/10)+max(overdue, limit/10) {
			q.releaseIdle()
		}
	}
	for _, d := range q.deliveries {
		if q.link.isSubscribed && time.Since(d.extendedAt) >= d.lease/3 {
			q.extend(d)
		}
	}
}

// creditFor allows no prefetch: a waiting record would be kept from other workers, and a crash would cost it an attempt.
func (q *queue) creditFor(idleCount int) int {
	if q.isInDoubt() {
		return 0
	}
	return max(0, idleCount*q.limit-len(q.ready))
}

func (q *queue) take(due time.Time) []*Lease {
	if len(q.ready) == 0 || q.isInDoubt() {
		return nil
	}
	count := q.limit
	// A retried record is a batch of its own, so that it cannot be parked for the fault of another.
	if at := slices.IndexFunc(q.ready[:min(len(q.ready), q.limit)], func(lease *Lease) bool { return lease.Attempt > 1 }); at >= 0 {
		count = max(1, at)
	} else if len(q.ready) < q.limit && q.ready[0].receivedAt.After(due) {
		return nil
	}
	if time.Since(q.informedAt) >= fresh {
		q.extend(q.ready[0].delivery)
		q.awaitReplies()
		return nil
	}
	return shift(&q.ready, count)
}

// report lets records that are done wait to share the next ack, while their delivery has an ack on its way and other records
// in progress.
func (q *queue) report(leases []*Lease) {
	for len(leases) > 0 {
		d, result, count := leases[0].delivery, leases[0].outcome, 1
		for count < len(leases) && leases[count].delivery == d {
			count++
		}
		run := slices.Clone(leases[:count])
		leases = leases[count:]
		switch result.verdict {
		case done:
			d.done = append(d.done, run...)
		case released:
			q.request(d, run, request{Released: idsOf(run), DelayMs: result.delayMs})
		default:
			var ack request
			for _, lease := range run {
				ack.Failed = append(ack.Failed, result.failure(lease, 0))
			}
			q.request(d, run, ack)
		}
		for _, lease := range run {
			q.detach(lease)
		}
		if !d.isAcking {
			q.ackDone(d)
		}
	}
}

func (q *queue) finish(leases []*Lease) {
	for _, lease := range leases {
		if q.held[lease.ID] == lease {
			delete(q.held, lease.ID)
		}
	}
}

func (q *queue) releaseIdle() {
	q.ackAllDone()
	idle := shift(&q.ready, len(q.ready))
	q.settle(givenBack, idle...)
	q.finish(idle)
}

// isFlushed always holds, because all outcomes are sent again as soon as there is a subscription.
func (q *queue) isFlushed() bool { return true }

func (q *queue) waitingSince() time.Time {
	if len(q.unconfirmed) == 0 {
		return time.Time{}
	}
	return q.unconfirmed[0].sentAt
}

func (q *queue) add(frame *Frame) {
	q.informedAt = time.Now()
	d := q.deliveries[frame.Delivery]
	if d == nil {
		d = &delivery{token: frame.Delivery, lease: frame.Lease.duration(), extendedAt: time.Now()}
	}
	for _, item := range frame.Items {
		lease := newLease(frame, item)
		earlier := q.held[lease.ID]
		isOpen := earlier != nil && !earlier.isSettled()
		// A lease that expired while this process was blocked can come back to it. The work must not run twice.
		if isOpen && earlier.Source == lease.Source && !earlier.isAborted {
			q.detach(earlier)
			q.attach(earlier, d)
			continue
		}
		q.attach(lease, d)
		switch {
		case lease.Attempt > 1 && q.withdrawDone(lease):
			q.settle(acknowledged, lease)
		case isOpen:
			q.settle(outcome{verdict: released}, lease)
		default:
			q.held[lease.ID] = lease
			q.ready = append(q.ready, lease)
		}
	}
}

// withdrawDone reports whether an earlier attempt at this record is done, and its ack was on its way. That ack will be refused.
func (q *queue) withdrawDone(lease *Lease) bool {
	q.ackAllDone()
	for _, sent := range q.unconfirmed {
		for index, each := range sent.leases {
			if each.ID == lease.ID && each.Source == lease.Source && each.outcome.verdict == done {
				sent.leases = slices.Delete(sent.leases, index, index+1)
				return true
			}
		}
	}
	return false
}

func (q *queue) settle(result outcome, leases ...*Lease) {
	for _, lease := range leases {
		lease.outcome = result
	}
	q.report(leases)
}

func (q *queue) ackDone(d *delivery) {
	if leases := d.done; len(leases) > 0 {
		d.done, d.isAcking = nil, true
		q.request(d, leases, request{Done: idsOf(leases)})
	}
}

func (q *queue) ackAllDone() {
	for _, d := range q.deliveries {
		q.ackDone(d)
	}
}

func (q *queue) extend(d *delivery) {
	d.extendedAt = time.Now()
	q.request(d, nil, request{Extend: true})
}

func (q *queue) request(d *delivery, leases []*Lease, ack request) {
	q.lastID++
	ack.Type, ack.ID, ack.Delivery = "ack", strconv.Itoa(q.lastID), d.token
	q.unconfirmed = append(q.unconfirmed, &pending{ack: ack, delivery: d, leases: leases, sentAt: time.Now()})
	q.link.send(ack)
}

func (q *queue) confirm(frame *Frame) {
	index := slices.IndexFunc(q.unconfirmed, func(sent *pending) bool { return sent.ack.ID == frame.ID })
	if index < 0 {
		return
	}
	sent := q.unconfirmed[index]
	q.unconfirmed = slices.Delete(q.unconfirmed, index, index+1)
	sent.delivery.isAcking = false
	q.ackDone(sent.delivery)
	sent.delivery.lease = cmp.Or(frame.Lease.duration(), sent.delivery.lease)
	isLost := func(lease *Lease) bool { return slices.Contains(frame.LostIDs, lease.ID) }
	if !sent.ack.Extend {
		if late := filter(sent.leases, isLost); len(late) > 0 && late[0].outcome.verdict == done {
			q.warnings.late(idsOf(late), errGone)
		}
		return
	}
	q.informedAt = time.Now()
	if frame.Paused {
		q.releaseIdle()
	}
	lost := filter(sent.delivery.unsettled, isLost)
	for _, lease := range lost {
		q.detach(lease)
	}
	q.warnings.lose(lost, errGone)
	isAborted := func(lease *Lease) bool { return lease.isAborted }
	q.finish(filter(q.ready, isAborted))
	q.ready = slices.DeleteFunc(q.ready, isAborted)
}

func (q *queue) attach(lease *Lease, d *delivery) {
	lease.delivery, q.deliveries[d.token] = d, d
	d.unsettled = append(d.unsettled, lease)
}

// detach stops the extensions of the lease.
func (q *queue) detach(lease *Lease) {
	d := lease.delivery
	if index := slices.Index(d.unsettled, lease); index >= 0 {
		if d.unsettled = slices.Delete(d.unsettled, index, index+1); len(d.unsettled) == 0 {
			delete(q.deliveries, d.token)
		}
	}
	if len(d.unsettled) == 0 {
		q.ackDone(d)
	}
}

func (q *queue) isInDoubt() bool {
	return len(q.unconfirmed) > 0 && q.unconfirmed[0].isAwaited
}
