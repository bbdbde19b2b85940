package group

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
)

// An ack beyond these bounds would end the subscription.
const (
	delayMax       = 12 * time.Hour
	reasonBytesMax = 200
)

// ErrLeaseLost is wrapped by the cause of a lease's context.
var ErrLeaseLost = errors.New("lease lost")

// outcome is an ack, a nack, or a release if it is zero.
type outcome struct {
	isDone  bool
	failure *failure
}

// output is a produce from a record.
type output struct {
	fingerprint string
	isRunning   bool
	hasFailed   bool
}

// Lease is one attempt at one record. Only its first outcome counts.
type Lease struct {
	Item
	Source string
	// Fence is 0 in queue mode.
	Fence int64
	// Context ends when the lease is lost.
	Context context.Context

	cancel   context.CancelCauseFunc
	consumer *Consumer
	report   func(outcome)
	// outputs is keyed by topic.
	outputs   map[string]output
	isSettled bool
	isLost    bool
}

// ID is, for example, 0@17.
func (l *Lease) ID() string {
	return fmt.Sprintf("%d@%d", l.Partition, l.Offset)
}

// Done acknowledges the record, even if the lease is lost.
func (l *Lease) Done() (err error) {
	l.consumer.update(func() { err = l.done() })
	return err
}

// Complete is the automatic ack. A handler that has lost its lease may have returned early, so its return proves nothing.
func (l *Lease) Complete() (err error) {
	l.consumer.update(func() {
		if !l.isLost {
			err = l.done()
		}
	})
	return err
}

// Fail counts the attempt. Both arguments may be nil.
func (l *Lease) Fail(reason error, delay *time.Duration) {
	nack := &failure{Record: l.ID()}
	if reason != nil {
		text := fmt.Sprint(reason)
		nack.Reason = strings.ToValidUTF8(text[:min(len(text), reasonBytesMax)], "")
	}
	if delay != nil {
		roundedUp := (min(max(*delay, 0), delayMax) + time.Millisecond - 1).Milliseconds()
		nack.DelayMs = &roundedUp
	}
	l.consumer.update(func() { l.settle(outcome{failure: nack}) })
}

// Release gives the record back without counting the attempt.
func (l *Lease) Release() {
	l.consumer.update(func() { l.settle(outcome{}) })
}

// Finish notes that the application has stopped working on the record.
func (l *Lease) Finish() {
	l.consumer.update(func() {
		delete(l.consumer.running, l)
		l.consumer.mode.finish(l)
	})
}

// Output calls produce, unless the broker could mistake the request for a repeat of another one and drop it.
// Two fingerprints must be equal only if their requests store the same records.
func (l *Lease) Output(topic, fingerprint string, produce func() error) (err error) {
	l.consumer.update(func() {
		earlier, exists := l.outputs[topic]
		if l.isSettled {
			err = fmt.Errorf("record %s is already finished: produce its output before it is done, failed or released", l.ID())
		} else if exists && (!earlier.hasFailed || earlier.fingerprint != fingerprint) {
			err = fmt.Errorf("record %s already has an output in '%s': pass all records for that topic to one call", l.ID(), topic)
		} else {
			l.outputs[topic] = output{isRunning: true}
		}
	})
	if err != nil {
		return err
	}
	err = produce()
	l.consumer.update(func() { l.outputs[topic] = output{fingerprint: fingerprint, hasFailed: err != nil} })
	return err
}

func (l *Lease) start(ctx context.Context, consumer *Consumer) {
	// The end of ctx is a graceful stop, which lets running handlers finish.
	l.Context, l.cancel = context.WithCancelCause(context.WithoutCancel(ctx))
	l.consumer, l.outputs = consumer, map[string]output{}
}

func (l *Lease) done() error {
	if l.isSettled {
		return nil
	}
	if l.consumer.isClosing {
		return context.Cause(l.Context)
	}
	for _, each := range l.outputs {
		// The output could still fail, or be overtaken by that of the next record.
		if each.isRunning {
			return fmt.Errorf("the output of record %s is not stored yet: wait for Produce before the record is done", l.ID())
		}
	}
	l.settle(outcome{isDone: true})
	return nil
}

func (l *Lease) settle(result outcome) {
	if l.isSettled {
		return
	}
	l.isSettled = true
	if result.isDone || !l.isLost {
		l.report(result)
	}
}

func (l *Lease) lose(why string) {
	if l.isSettled || l.isLost {
		return
	}
	l.isLost = true
	if l.cancel != nil {
		l.cancel(fmt.Errorf("%w: another worker may get record %s, because %s", ErrLeaseLost, l.ID(), why))
	}
}
