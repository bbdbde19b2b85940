package synod

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"runtime/debug"
	"sync"

	"synod.dev/client/generated"
)

const concurrencyMax = 1_000

// GroupMode is how a group shares the records of its topic.
type GroupMode = generated.GroupMode

const (
	// Ordered gives each partition to one worker, which handles its records one at a time.
	Ordered = generated.GroupModeOrdered
	// Queue gives any record to any worker.
	Queue = generated.GroupModeQueue
)

// ConsumeOptions are optional, except for Group.
type ConsumeOptions struct {
	// Group is the name of the group. It is created on first use.
	Group string
	// Mode defaults to the group's mode, or to Ordered for a new group. A mismatch fails with group-config-differs.
	Mode GroupMode
	// From is where a new group begins: "earliest" (also if empty), "latest", "-10", "time:2026-01-31T12:00:00Z".
	From string
	// Member names this process in ordered mode. If it restarts under that name within a lease, it keeps its partitions.
	Member string
	// ManualAck requires a call of Done, Fail or Release for every record before the consumer is closed, even if the lease is
	// lost. In ordered mode, the record's partition waits until then.
	ManualAck bool
}

// Consumer yields this process's share of a group's records, each at least once. It extends leases and reconnects until it is
// closed. It fails with a *Problem if the topic or the group was deleted, the mode differs, or another process has taken the
// member's name. It is not safe for concurrent use, but the methods of its records are.
type Consumer struct {
	brokers    *brokers
	topic      string
	options    ConsumeOptions
	membership *membership
	// last awaits its automatic ack.
	last *GroupRecord
}

// Consume reads a topic as part of a group. It joins when the first record is requested.
func (c *Client) Consume(topic string, options ConsumeOptions) *Consumer {
	return &Consumer{brokers: c.brokers, topic: topic, options: options}
}

// Records iterates until the loop is left, an error is yielded, or the context ends, which is not an error. Then it closes the
// consumer. A record is done when the loop continues, so call Done before a break or a return.
func (c *Consumer) Records(ctx context.Context) iter.Seq2[*GroupRecord, error] {
	return func(yield func(*GroupRecord, error) bool) {
		defer c.Close()
		record, err := c.Next(ctx)
		for ; err == nil; record, err = c.Next(ctx) {
			if !yield(record, nil) {
				return
			}
		}
		// Close first, so that the acks are durable even if the error makes the program exit.
		if closeErr := c.Close(); err == ctx.Err() {
			err = closeErr
		}
		if err != nil {
			yield(nil, err)
		}
	}
}

// Next acknowledges the previous record, unless ManualAck is set, and waits for another. If the context ends first, Next
// returns its error and the consumer stays in the group.
func (c *Consumer) Next(ctx context.Context) (*GroupRecord, error) {
	if c.last != nil {
		if err := c.last.lease.Complete(); err != nil {
			return nil, err
		}
		c.last.lease.Finish()
		c.last = nil
	}
	if c.membership == nil {
		c.membership = join(c.brokers, c.topic, c.options)
	}
	record := c.membership.next(ctx)
	if record == nil {
		return nil, cmp.Or(c.membership.consumer.Err(), ctx.Err())
	}
	if !c.options.ManualAck {
		c.last = record
	}
	return record, nil
}

// Close waits up to 10 seconds until the acks are durable, and leaves the group. Records that are not done are delivered again.
// It returns the error that ended the subscription, if any. Calling Next afterwards joins again.
func (c *Consumer) Close() error {
	if c.membership == nil {
		return nil
	}
	err := c.membership.leave()
	c.membership, c.last = nil, nil
	return err
}

// WorkOptions are optional, except for Group. See ConsumeOptions for the first four.
type WorkOptions struct {
	Group  string
	Mode   GroupMode
	From   string
	Member string
	// Concurrency is the most handlers that run at once: 1 if zero, up to 1,000. In ordered mode, one runs per partition.
	Concurrency int
	// OnError gets the error of a handler, on that handler's goroutine. If it is nil, the client logs a warning.
	OnError func(record *GroupRecord, err error)
}

// Handler processes one record. The record is done if it returns nil, and has failed if it returns an error or panics.
// The context ends when the lease is lost, but not when the worker stops.
type Handler func(ctx context.Context, record *GroupRecord) error

// Work calls the handler for this process's share of a group's records, each at least once. When the context ends, Work waits
// for the running handlers and their acks, leaves the group, and returns nil. Its errors are those of a Consumer.
func (c *Client) Work(ctx context.Context, topic string, options WorkOptions, handler Handler) error {
	if options.Concurrency < 0 || options.Concurrency > concurrencyMax {
		return fmt.Errorf("the concurrency must be from 1 to %d, not %d", concurrencyMax, options.Concurrency)
	}
	joined := join(c.brokers, topic, ConsumeOptions{
		Group: options.Group, Mode: options.Mode, From: options.From, Member: options.Member,
	})
	if options.OnError == nil {
		options.OnError = joined.warnOfFailure
	}
	var workers sync.WaitGroup
	for range max(options.Concurrency, 1) {
		workers.Go(func() {
			defer joined.consumer.Stop()
			for record := joined.next(ctx); record != nil; record = joined.next(ctx) {
				if err := handle(handler, record); err != nil {
					record.Fail(err)
					options.OnError(record, err)
				}
				record.lease.Finish()
			}
		})
	}
	workers.Wait()
	return joined.leave()
}

func handle(handler Handler, record *GroupRecord) (err error) {
	ctx, cancel := context.WithCancel(record.Context())
	defer cancel()
	defer func() {
		// A crash would cost the records of all other handlers an attempt too.
		if value := recover(); value != nil {
			err = fmt.Errorf("panic: %v\n%s", value, debug.Stack())
		}
	}()
	if err := handler(ctx, record); err != nil {
		return err
	}
	return record.lease.Complete()
}
