package group

import (
	"context"
	"slices"
	"time"
)

// Job is what one handler works on: a record or a batch.
type Job struct {
	Leases  []*Lease
	TopicID string
	// Context ends when an abort leaves no record to work on.
	Context context.Context

	cancel   context.CancelCauseFunc
	consumer *Consumer
	// since is where the time limit counts from.
	since time.Time
}

func newJob(ctx context.Context, consumer *Consumer, leases []*Lease) *Job {
	job := &Job{Leases: leases, TopicID: consumer.link.topicID, consumer: consumer, since: time.Now()}
	// The broker counts the time limit of a queue from its delivery.
	if leases[0].delivery != nil {
		job.since = leases[0].receivedAt
	}
	// The end of ctx is a graceful stop, which lets running handlers finish.
	ctx = context.WithoutCancel(ctx)
	job.Context, job.cancel = context.WithCancelCause(ctx)
	for _, lease := range leases {
		lease.job = job
		lease.Context, lease.cancel = context.WithCancelCause(ctx)
	}
	return job
}

// Complete is the automatic ack of the open records. An aborted handler may have returned early, so its return proves nothing.
func (j *Job) Complete() (err error) {
	j.consumer.update(func() {
		running := j.running()
		for _, lease := range running {
			if err = lease.checkOutputs(); err != nil {
				return
			}
		}
		j.consumer.settle(running, acknowledged)
	})
	return err
}

// Fail is the automatic failure of the open records. It returns a warning, or "" if the handler has only reacted to its abort.
func (j *Job) Fail(reason string, isPermanent bool) (warning string) {
	j.consumer.update(func() {
		named := j.running()
		// An error does not tell which record of a batch it is about.
		park := isPermanent && len(named) == 1
		j.consumer.settle(named, outcome{verdict: failed, reason: reason, park: park})
		if len(named) == 0 {
			if slices.ContainsFunc(j.Leases, func(lease *Lease) bool { return lease.isAborted }) {
				return
			}
			named = j.Leases
		}
		warning = j.consumer.warnings.failure(named, reason, park)
	})
	return warning
}

// Skip fails a record that no handler can get. It returns the records that a handler may still get: in ordered mode, those
// behind it must wait for it.
func (j *Job) Skip(leases []*Lease, index int, reason string) (rest []*Lease) {
	j.consumer.update(func() {
		end := len(leases)
		if leases[index].delivery != nil {
			end = index + 1
		}
		j.consumer.warnings.add(j.consumer.warnings.failure(leases[index:index+1], reason, false))
		j.consumer.settle(filter(leases[index:end], (*Lease).isRunning), outcome{verdict: failed, reason: reason})
		rest = slices.Concat(leases[:index], leases[end:])
	})
	return rest
}

// Finish notes that the handler has ended.
func (j *Job) Finish() {
	j.consumer.update(func() { j.consumer.finish(j) })
}

func (j *Job) running() []*Lease {
	return filter(j.Leases, (*Lease).isRunning)
}
