package synod

import (
	"context"
	"iter"
	"maps"
)

var defaultCredit = Credit{Records: 2_000, Bytes: 2 << 20}

// creditRecordsMax is what a session has room for; who gives more credit gets records no slower.
const creditRecordsMax = 1 << 16

// SubscribeOptions are all optional.
type SubscribeOptions struct {
	// From: "earliest" (also if empty), "latest", "-10", "time:2026-01-31T12:00:00Z".
	From string
	// Positions are the next offsets of partitions, instead of From: those of an earlier Subscription.
	Positions map[int]int64
	// Cursor is that of a Batch or Page to resume after. It takes precedence over From and Positions.
	Cursor string
	// Partitions are the only ones to read, if given.
	Partitions []int
	// Credit bounds what waits for a slow loop; 2,000 records and 2 MiB for what is 0.
	Credit Credit
}

// Subscription gives the records of a topic, each exactly once and in order within its partition. When a connection breaks it
// goes on at another broker, at the very next offsets. It fails with a *Problem when there is nothing to go on with: the topic is
// not there or was made anew, the next record is trimmed, the request is wrong. It is for one goroutine at a time.
type Subscription struct {
	feed      *feed
	left      []sizedRecord
	sizeGiven int
	isGiven   bool
}

// Subscribe reads a topic for as long as one likes. Nothing is sent before the first record is asked for.
func (c *Client) Subscribe(topic string, options SubscribeOptions) *Subscription {
	return &Subscription{feed: newFeed(c.brokers, topic, options)}
}

// Positions is the next offset of each partition, after what was given out: keep it, and give it to Subscribe to resume later.
func (s *Subscription) Positions() map[int]int64 {
	return maps.Clone(s.feed.positions)
}

// Records iterates until the loop is left, the context ends or nothing can be read any more; an error is the last thing that it
// gives. It closes the subscription.
func (s *Subscription) Records(ctx context.Context) iter.Seq2[Record, error] {
	return func(yield func(Record, error) bool) {
		defer s.Close()
		for {
			record, err := s.Next(ctx)
			if !yield(record, err) || err != nil {
				return
			}
		}
	}
}

// Next waits for the next record, reconnecting as needed. Calling it returns the credit of the previous record.
func (s *Subscription) Next(ctx context.Context) (Record, error) {
	if s.isGiven && s.feed.session != nil {
		s.feed.session.done(s.sizeGiven)
	}
	s.isGiven = false
	if len(s.left) == 0 {
		var err error
		if s.left, err = s.feed.next(ctx); err != nil {
			return Record{}, err
		}
	}
	next := s.left[0]
	// A record that fails stays in place, so that it is never skipped.
	if err := s.feed.advance(next); err != nil {
		return Record{}, err
	}
	s.left, s.sizeGiven, s.isGiven = s.left[1:], next.size, true
	return next.record, nil
}

// Close closes the connection. Calling Next afterwards reconnects and continues.
func (s *Subscription) Close() {
	s.feed.close()
}
