package synod

import (
	"context"
	"errors"
	"iter"
	"maps"
)

// ErrEnd is what Subscription.Next returns at Until, or after the last record of a closed topic. Iterators just end.
var ErrEnd = errors.New("the subscription is complete")

var defaultCredit = Credit{Records: 2_000, Bytes: 2 << 20}

// creditRecordsMax caps the buffer of a session. More credit would not be faster.
const creditRecordsMax = 1 << 16

// SubscribeOptions are all optional.
type SubscribeOptions struct {
	// From: "earliest" (also if empty), "latest", "-10", "2026-01-31T12:00:00Z".
	From string
	// Until is where to end (exclusive), in the forms of From. It is resolved once, when the subscription opens.
	Until string
	// Positions resumes at the next offsets of an earlier Subscription. It takes precedence over From.
	Positions map[int]int64
	// Cursor is that of a Batch or Page to resume after. It takes precedence over From and Positions.
	Cursor string
	// Partitions are the only ones to read, if given.
	Partitions []int
	Selection  Selection
	// Credit limits the buffer for a slow consumer. Zero fields default to 2,000 records and 2 MiB.
	Credit Credit
}

// Subscription yields each record of a topic exactly once, in order within its partition. After a connection failure it
// resumes at another broker. It fails with a *Problem if the topic is missing or was recreated, the next record was
// trimmed, or the request is invalid. It is not safe for concurrent use.
type Subscription struct {
	feed      *feed
	left      []sizedRecord
	sizeGiven int
	isGiven   bool
}

// Subscribe follows a topic. It connects when the first record is requested.
func (c *Client) Subscribe(topic string, options SubscribeOptions) *Subscription {
	return &Subscription{feed: newFeed(c.brokers, topic, options).ending()}
}

// Positions returns the next offset of each partition. Subscribe with these positions to resume later.
func (s *Subscription) Positions() map[int]int64 {
	return maps.Clone(s.feed.positions)
}

// Records iterates until the end (see ErrEnd), the end of the context, or an error. Then it closes the subscription.
func (s *Subscription) Records(ctx context.Context) iter.Seq2[Record, error] {
	return func(yield func(Record, error) bool) {
		defer s.Close()
		for {
			record, err := s.Next(ctx)
			if errors.Is(err, ErrEnd) || !yield(record, err) || err != nil {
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

// Close ends the subscription, and closes the socket if no other one uses it. Calling Next afterwards continues.
func (s *Subscription) Close() {
	s.feed.close()
}
