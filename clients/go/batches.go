package synod

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"time"
)

// Batch holds consecutive records of a subscription.
type Batch struct {
	// Records has at least one record, in order within each partition.
	Records []Record
	// Cursor is the position exactly after these records, in all partitions. Pass it as BatchOptions.Cursor to resume.
	Cursor string
}

// BatchOptions are all optional.
type BatchOptions struct {
	// From: "earliest" (also if empty), "latest", "-10", "2026-01-31T12:00:00Z", "0@17,1@12".
	From string
	// Until is where to end (exclusive), in the forms of From. A pattern has no end.
	Until string
	// Cursor is that of a Batch or Page to resume after. It takes precedence over From.
	Cursor string
	// Partitions are the only ones to read, if given.
	Partitions []int
	Selection  Selection
	// Limit is the most records in a batch; 500 if zero. A batch also ends once its keys and values reach 2 MiB.
	Limit int
	// Wait is how long a batch waits for more records after its first; 200 ms if zero, not at all if negative.
	Wait time.Duration
}

// SubscribeBatches is like Subscribe, but yields batches, each with the cursor to store together with its result. An error
// (see Subscription, or that of the context) is the last thing it yields. Leaving the loop ends the subscription.
func (c *Client) SubscribeBatches(ctx context.Context, topic string, options BatchOptions) iter.Seq2[Batch, error] {
	return func(yield func(Batch, error) bool) {
		feed := options.feed(c.brokers, topic, defaultCredit.Bytes).ending()
		defer feed.close()
		for {
			batch, err := nextBatch(ctx, feed, options.Wait)
			if errors.Is(err, ErrEnd) || !yield(batch, err) || err != nil {
				return
			}
		}
	}
}

func (o BatchOptions) feed(brokers *brokers, topic string, bytes int) *feed {
	// Only frames have cursors. The credit is exactly one batch, so no frame crosses the end of a batch.
	return newFeed(brokers, topic, SubscribeOptions{
		From: o.From, Until: o.Until, Cursor: o.Cursor, Partitions: o.Partitions, Selection: o.Selection,
		Credit: Credit{Records: cmp.Or(o.Limit, 500), Bytes: bytes},
	})
}

func nextBatch(ctx context.Context, feed *feed, wait time.Duration) (Batch, error) {
	frame, err := feed.next(ctx)
	if err != nil {
		return Batch{}, err
	}
	var records []Record
	size, credit := 0, feed.subscribe.Credit
	for deadline := time.Now().Add(cmp.Or(wait, 200*time.Millisecond)); len(frame) > 0; frame = feed.poll(ctx, deadline) {
		for _, next := range frame {
			if err := feed.advance(next); err != nil {
				return Batch{}, err
			}
			records = append(records, next.record)
			size += next.size
		}
		if len(records) >= credit.Records || size >= credit.Bytes {
			break
		}
	}
	feed.session.grant(Credit{Records: len(records), Bytes: size})
	return Batch{records, feed.cursor}, nil
}
