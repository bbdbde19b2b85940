package group

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

// delayMax is the broker's bound. An ack beyond it would end the subscription.
const delayMax = 12 * time.Hour

// The cause of an aborted context always wraps ErrLeaseLost, and may wrap one of the others.
var (
	ErrLeaseLost = errors.New("lease lost")
	ErrTimeLimit = errors.New("its time limit has passed")
	ErrStopping  = errors.New("the consumer is stopping")
)

type verdict int

const (
	undecided verdict = iota
	done
	failed
	released
)

// outcome is what an ack says about a record.
type outcome struct {
	verdict verdict
	// delayMs is nil for the broker's default.
	delayMs *int64
	reason  string
	park    bool
}

var (
	acknowledged = outcome{verdict: done}
	// givenBack is for records that the library gives back by itself.
	givenBack = outcome{verdict: released, delayMs: new(int64)}
)

func (o outcome) failure(lease *Lease, fence int64) failure {
	return failure{lease.ID, fence, o.delayMs, o.reason, o.park}
}

func withinBounds(delay *time.Duration) *int64 {
	if delay == nil {
		return nil
	}
	roundedUp := (min(max(*delay, 0), delayMax) + time.Millisecond - 1).Milliseconds()
	return &roundedUp
}

// uncommitted is the latest transaction of a record, as long as none has committed.
type uncommitted struct {
	// outcome is what the record gets instead of an ack.
	outcome outcome
	// endedAt is zero while the transaction runs.
	endedAt time.Time
}

// output is a produce from a record.
type output struct {
	fingerprint string
	isRunning   bool
	hasFailed   bool
}

// Lease is one attempt at one record, from its arrival on. Only its first outcome counts. The exported fields do not change
// once a handler has it.
type Lease struct {
	Item
	// ID is, for example, 0@17.
	ID     string
	Source string
	// Fence is 0 in queue mode.
	Fence int64
	// Context ends when the lease is aborted.
	Context context.Context

	cancel     context.CancelCauseFunc
	receivedAt time.Time
	// job is nil until a handler gets the record.
	job *Job
	// delivery is nil in ordered mode.
	delivery *delivery
	// currentFence is the latest fence of the partition. A reconnect changes it.
	currentFence int64
	// outputs is keyed by topic.
	outputs   map[string]output
	outcome   outcome
	isAborted bool
	// uncommitted is nil without a transaction, and after a commit.
	uncommitted *uncommitted
	// previous is, in ordered mode, the record before this one, until all earlier records of the partition are done.
	previous *Lease
}

func newLease(frame *Frame, item Item) *Lease {
	return &Lease{
		Item: item, ID: idOf(item.Partition, item.Offset), Source: frame.Source, Fence: frame.Fence,
		currentFence: frame.Fence, receivedAt: time.Now(),
	}
}

func idOf(partition int, offset int64) string {
	return fmt.Sprintf("%d@%d", partition, offset)
}

// Done acknowledges the record, even if a broker has reported it lost. It returns the cause of the context if the consumer
// has already given the record up.
func (l *Lease) Done() (err error) {
	c := l.job.consumer
	c.update(func() {
		switch {
		case l.outcome.verdict == done:
		case l.isSettled() || c.isOver():
			err = context.Cause(l.Context)
		default:
			if err = l.checkOutputs(); err == nil {
				l.decide(acknowledged)
			}
		}
	})
	return err
}

// Fail counts the attempt. The reason has at most 200 bytes, and a nil delay is the group's backoff.
func (l *Lease) Fail(reason string, delay *time.Duration, park bool) {
	if park {
		delay = nil
	}
	l.job.consumer.update(func() { l.decide(outcome{failed, withinBounds(delay), reason, park}) })
}

// Release gives the record back without counting the attempt. A nil delay is the broker's default.
func (l *Lease) Release(delay *time.Duration) {
	l.job.consumer.update(func() { l.decide(outcome{verdict: released, delayMs: withinBounds(delay)}) })
}

// Output calls produce, unless the broker could mistake the request for a repeat of another one and drop it.
// Two fingerprints must be equal only if their requests store the same records.
func (l *Lease) Output(topic, fingerprint string, produce func() error) (err error) {
	l.job.consumer.update(func() {
		switch earlier, exists := l.outputs[topic]; {
		case l.isSettled():
			err = fmt.Errorf("record %s is already finished: produce its output before it is done, failed or released", l.ID)
		case l.previous != nil:
			// The broker would drop the output of the earlier record, if that came later.
			err = fmt.Errorf("record %s cannot have an output yet: call Done on the earlier records of its partition first", l.ID)
		case exists && (!earlier.hasFailed || earlier.fingerprint != fingerprint):
			err = fmt.Errorf("record %s already has an output in '%s': pass all records for that topic to one call", l.ID, topic)
		case l.outputs == nil:
			l.outputs = map[string]output{topic: {isRunning: true}}
		default:
			l.outputs[topic] = output{isRunning: true}
		}
	})
	if err != nil {
		return err
	}
	err = produce()
	l.job.consumer.update(func() { l.outputs[topic] = output{fingerprint: fingerprint, hasFailed: err != nil} })
	return err
}

// Claim is what a transaction names to acknowledge a record: the delivery in a queue, or else the fence.
type Claim struct {
	Topic    string `json:"topic"`
	Group    string `json:"group"`
	Delivery string `json:"delivery,omitempty"`
	Fence    int64  `json:"fence,omitempty"`
}

// BeginTransaction keeps the record from being acknowledged until Committed.
func (l *Lease) BeginTransaction() {
	running := outcome{verdict: failed, reason: "The handler ended before its transaction did. Wait for Transact."}
	l.job.consumer.update(func() { l.uncommitted = &uncommitted{outcome: running} })
}

// NotCommitted notes that the transaction has failed, or that its outcome is unknown. If the record is to blame, the attempt
// will count.
func (l *Lease) NotCommitted(reason string, isBlameless bool) {
	result := outcome{verdict: failed, reason: reason}
	if isBlameless {
		result = outcome{verdict: released}
	}
	l.job.consumer.update(func() { l.uncommitted = &uncommitted{result, time.Now()} })
}

// Committed acknowledges the record. The group knows that already. The worker's broker does not, and would go on counting the
// record as held.
func (l *Lease) Committed() {
	l.job.consumer.update(func() { l.uncommitted = nil })
	_ = l.Done()
}

// Claim also returns the nearest earlier record of an ordered partition that is not done, or nil.
func (l *Lease) Claim() (claim Claim, unfinished *Lease, err error) {
	c := l.job.consumer
	c.update(func() {
		claim, unfinished = Claim{Topic: c.options.Topic, Group: c.options.Group, Fence: l.currentFence}, l.previous
		for unfinished != nil && unfinished.outcome.verdict == done {
			unfinished = unfinished.previous
		}
		if l.delivery != nil {
			claim.Delivery = l.delivery.token
		}
		if l.isSettled() {
			err = fmt.Errorf("record %s is already finished, so a transaction cannot acknowledge it", l.ID)
		}
	})
	return claim, unfinished, err
}

func (l *Lease) isSettled() bool {
	return l.outcome.verdict != undecided
}

// isRunning reports whether the application has the record, and may still be working on it.
func (l *Lease) isRunning() bool {
	return l.job != nil && !l.isSettled() && !l.isAborted
}

// outcomeFor applies the rule that only a commit acknowledges the input of a transaction. If the record is not the reason why
// the transaction failed, the handler's error costs it no attempt either.
func (l *Lease) outcomeFor(result outcome) outcome {
	if l.uncommitted == nil {
		return result
	}
	if instead := l.uncommitted.outcome; result.verdict == done || (result.verdict == failed && instead.verdict == released) {
		return instead
	}
	return result
}

// decide takes an explicit outcome. After an abort only an ack counts, because the record is no longer ours to fail.
func (l *Lease) decide(result outcome) {
	if l.isSettled() || (l.isAborted && (result.verdict != done || l.uncommitted != nil)) {
		return
	}
	c := l.job.consumer
	if result.verdict == done {
		c.settle([]*Lease{l}, result)
	} else {
		c.report([]*Lease{l}, result)
	}
	if c.options.IsManual {
		c.finish(l.job)
	}
}

// checkOutputs fails while an output runs, which could still fail, or be overtaken by that of the next record.
func (l *Lease) checkOutputs() error {
	for _, each := range l.outputs {
		if each.isRunning {
			return fmt.Errorf("the output of record %s is not stored yet: wait for Produce before the record is done", l.ID)
		}
	}
	return nil
}

func (l *Lease) abort(why error) {
	l.isAborted = true
	if l.job == nil {
		return
	}
	cause := fmt.Errorf("%w: another worker may get record %s, because %w", ErrLeaseLost, l.ID, why)
	l.cancel(cause)
	// The loss of one record of a batch must not cost the others an attempt.
	if !slices.ContainsFunc(l.job.Leases, (*Lease).isRunning) {
		l.job.cancel(cause)
	}
}

func filter(leases []*Lease, isMatch func(*Lease) bool) (matches []*Lease) {
	for _, lease := range leases {
		if isMatch(lease) {
			matches = append(matches, lease)
		}
	}
	return matches
}

func idsOf(leases []*Lease) (ids []string) {
	for _, lease := range leases {
		ids = append(ids, lease.ID)
	}
	return ids
}

// shift removes up to this many leases from the front of the list, and returns them.
func shift(list *[]*Lease, count int) []*Lease {
	front := (*list)[:min(count, len(*list))]
	taken := slices.Clone(front)
	clear(front)
	*list = (*list)[len(front):]
	return taken
}
