package synod

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"synod.dev/client/internal/group"
)

const maxConcurrency = 1_000

// WorkOptions are optional, except for Group. See ConsumeOptions for the first six.
type WorkOptions struct {
	Group       string
	Mode        GroupMode
	From        string
	Member      string
	StopTimeout time.Duration
	Selection   Selection
	// Concurrency is the most handlers that run at once: 1 if zero, up to 1,000. In ordered mode, one runs per partition.
	Concurrency int
	// OnError gets the error or *Panic of a handler that was not aborted, on that handler's goroutine. If it is nil, the
	// client logs a warning.
	OnError func(record *GroupRecord, err error)
}

// WorkBatchOptions are optional, except for Group. See WorkOptions and ConsumeBatchesOptions.
type WorkBatchOptions struct {
	Group       string
	Mode        GroupMode
	From        string
	Member      string
	StopTimeout time.Duration
	Selection   Selection
	Concurrency int
	Limit       int
	Wait        time.Duration
	OnError     func(records []*GroupRecord, err error)
}

// Handler processes one record. The record is done if it returns nil, and has failed if it returns an error, panics or calls
// runtime.Goexit. The context ends when that of the record does, and when the handler returns. It is in the record's trace.
type Handler func(ctx context.Context, record *GroupRecord) error

// BatchHandler processes at least one record. Its result counts for all records on which it has not called Done, Fail or
// Release. The context ends when all of those are aborted, and when the handler returns.
type BatchHandler func(ctx context.Context, records []*GroupRecord) error

// Work calls the handler for this process's share of a group's records, each at least once. When the context ends, Work waits
// for the running handlers and their acks, leaves the group, and returns nil. It does not wait for a handler beyond the group's
// time limit or StopTimeout. Its errors are those of a Consumer.
func (c *Client) Work(ctx context.Context, topic string, options WorkOptions, handler Handler) error {
	workers := pool{concurrency: options.Concurrency}
	if handler != nil {
		workers.handler = func(ctx context.Context, records []*GroupRecord) error {
			return handler(InTraceOf(ctx, &records[0].Record), records[0])
		}
	}
	if options.OnError != nil {
		workers.onError = func(records []*GroupRecord, err error) { options.OnError(records[0], err) }
	}
	joining := ConsumeOptions{options.Group, options.Mode, options.From, options.Member, options.StopTimeout, options.Selection, false}
	return workers.work(ctx, c.brokers, topic, joining, singly)
}

// WorkBatch is like Work, but hands over batches. In ordered mode, they are consecutive records of one partition.
func (c *Client) WorkBatch(ctx context.Context, topic string, options WorkBatchOptions, handler BatchHandler) error {
	workers := pool{options.Concurrency, handler, options.OnError}
	joining := ConsumeOptions{options.Group, options.Mode, options.From, options.Member, options.StopTimeout, options.Selection, false}
	return workers.work(ctx, c.brokers, topic, joining, inBatches(options.Limit, options.Wait))
}

type pool struct {
	concurrency int
	handler     BatchHandler
	onError     func([]*GroupRecord, error)
}

func (p pool) work(ctx context.Context, brokers *brokers, topic string, options ConsumeOptions, batching batching) error {
	if p.handler == nil {
		return fmt.Errorf("the handler of group '%s' is nil", options.Group)
	}
	if p.concurrency < 0 || p.concurrency > maxConcurrency {
		return fmt.Errorf("the Concurrency must be from 1 to %d, not %d", maxConcurrency, p.concurrency)
	}
	joined, err := join(brokers, topic, options, batching)
	if err != nil {
		return err
	}
	joined.consumer.StopAfter(ctx)
	joined.consumer.Work(ctx, cmp.Or(p.concurrency, 1), func(job *group.Job) { p.run(joined, job) })
	return joined.wait()
}

func (p pool) run(joined *membership, job *group.Job) {
	defer job.Finish()
	records := recordsOf(job)
	if len(records) == 0 {
		return
	}
	hasReturned := false
	defer func() {
		// A crash would cost the records of all other handlers an attempt too.
		if !hasReturned {
			p.fail(joined, job, records, newPanic(recover()))
		}
	}()
	ctx, cancel := context.WithCancel(job.Context)
	defer cancel()
	err := p.handler(ctx, records)
	hasReturned = true
	if err == nil {
		err = job.Complete()
	}
	if err != nil {
		p.fail(joined, job, records, err)
	}
}

func (p pool) fail(joined *membership, job *group.Job, records []*GroupRecord, err error) {
	warning := job.Fail(explain(err))
	switch crash, _ := err.(*Panic); {
	case warning == "":
	case p.onError != nil:
		p.onError(records, err)
	case crash != nil:
		joined.logger.Warn(warning, "stack", string(crash.Stack))
	default:
		joined.logger.Warn(warning)
	}
}
