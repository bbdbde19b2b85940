package synod

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"time"

	"synod.dev/client/generated"
	"synod.dev/client/internal/group"
)

var errClosed = errors.New("the consumer was closed during its loop")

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
	// From is where a new group begins: "earliest" (also if empty), "latest", "-10", "2026-01-31T12:00:00Z".
	From string
	// Member names this process. In ordered mode, it keeps its partitions if it restarts under that name after a crash. In a
	// queue, it is only a label.
	Member string
	// StopTimeout is how long the records in progress may take after the context has ended. Then they are aborted and
	// released. Zero means no limit.
	StopTimeout time.Duration
	// Selection limits a new group to these records. If the group has another one, joining fails with group-config-differs.
	Selection Selection
	// ManualAck requires a call of Done, Fail or Release for every record before the consumer is closed. The loop gets further
	// records meanwhile, up to 5,000. In ordered mode, a record only counts as done once all before it in its partition are.
	ManualAck bool
}

// Consumer yields this process's share of a group's records, each at least once. It extends leases and reconnects until it is
// closed. It fails with a *Problem if the topic or the group was deleted, the mode differs, or another process has taken the
// member's name. It is not safe for concurrent use, but the methods of its records are.
type Consumer struct {
	brokers    *brokers
	topic      string
	options    ConsumeOptions
	batching   batching
	membership *membership
	// last awaits its automatic ack.
	last *group.Job
	// isInterrupted means that the last wait ended without a record.
	isInterrupted bool
}

// Consume reads a topic as part of a group. It joins when the first record is requested.
func (c *Client) Consume(topic string, options ConsumeOptions) *Consumer {
	return &Consumer{brokers: c.brokers, topic: topic, options: options, batching: singly}
}

// ConsumeBatchesOptions are optional, except for Group. See ConsumeOptions for the first six.
type ConsumeBatchesOptions struct {
	Group       string
	Mode        GroupMode
	From        string
	Member      string
	StopTimeout time.Duration
	Selection   Selection
	// Limit is the most records in a batch: 100 if zero, up to 1,000.
	Limit int
	// Wait is how long a record waits for its batch to fill: 100 ms if zero, not at all if negative, up to a minute.
	Wait time.Duration
}

// ConsumeBatches is like Consumer.Records, but yields batches of at least one record. In ordered mode, they are consecutive
// records of one partition.
func (c *Client) ConsumeBatches(ctx context.Context, topic string, options ConsumeBatchesOptions) iter.Seq2[[]*GroupRecord, error] {
	return func(yield func([]*GroupRecord, error) bool) {
		consumer := c.Consume(topic, ConsumeOptions{options.Group, options.Mode, options.From, options.Member, options.StopTimeout, options.Selection, false})
		consumer.batching = inBatches(options.Limit, options.Wait)
		consumer.loop(ctx, yield)
	}
}

// Records iterates until the loop is left, an error is yielded, or the context ends, which is not an error. Then it closes the
// consumer. A record is done when the loop continues, and has failed if the loop ends first: call Done before a break.
func (c *Consumer) Records(ctx context.Context) iter.Seq2[*GroupRecord, error] {
	return func(yield func(*GroupRecord, error) bool) {
		c.loop(ctx, func(records []*GroupRecord, err error) bool {
			if err != nil {
				return yield(nil, err)
			}
			return yield(records[0], nil)
		})
	}
}

// Next acknowledges the previous record, unless ManualAck is set, and waits for another. If the context ends first, Next
// returns its error and the consumer stays in the group.
func (c *Consumer) Next(ctx context.Context) (*GroupRecord, error) {
	if err := c.join(); err != nil {
		return nil, err
	}
	records, err := c.next(ctx)
	if err != nil {
		return nil, err
	}
	return records[0], nil
}

// Close waits up to 10 seconds until the acks are durable, and leaves the group. Open records have failed, unless the last call
// of Next has ended with its context: then they get StopTimeout, and are released. Close returns the error that ended the
// subscription, if any. Calling Next afterwards joins again.
func (c *Consumer) Close() error {
	joined := c.membership
	if joined == nil {
		return nil
	}
	if c.isInterrupted {
		joined.consumer.Stop()
	}
	// Without a deadline, a loop that collects records would wait for acks that it can no longer send.
	if !c.isInterrupted || c.options.StopTimeout == 0 {
		joined.consumer.Abandon()
	}
	c.membership, c.last, c.isInterrupted = nil, nil, false
	return joined.wait()
}

func (c *Consumer) join() (err error) {
	if c.membership == nil {
		c.membership, err = join(c.brokers, c.topic, c.options, c.batching)
	}
	return err
}

func (c *Consumer) loop(ctx context.Context, yield func([]*GroupRecord, error) bool) {
	if err := c.join(); err != nil {
		yield(nil, err)
		return
	}
	defer c.Close()
	c.membership.consumer.StopAfter(ctx)
	records, err := c.next(ctx)
	for ; err == nil; records, err = c.next(ctx) {
		if !yield(records, nil) {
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

func (c *Consumer) next(ctx context.Context) ([]*GroupRecord, error) {
	if c.membership == nil {
		return nil, errClosed
	}
	if c.last != nil {
		if err := c.last.Complete(); err != nil {
			return nil, err
		}
		c.last.Finish()
		c.last = nil
	}
	for {
		job := c.membership.consumer.Next(ctx)
		if c.isInterrupted = job == nil; c.isInterrupted {
			return nil, cmp.Or(c.membership.consumer.Err(), ctx.Err(), errClosed)
		}
		if records := recordsOf(job); len(records) > 0 {
			if !c.options.ManualAck {
				c.last = job
			}
			return records, nil
		}
		job.Finish()
	}
}
