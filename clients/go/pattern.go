package synod

import (
	"context"
	"errors"
	"iter"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"synod.dev/client/generated"
)

const (
	topicCreditBytes = 256 << 10
	// relistDelay is when the list shows whether a topic whose subscription has ended is still there.
	relistDelay = time.Second
)

// SubscribePattern is like SubscribeBatches, for all topics that match a pattern such as "orders-*", as they come and go. From
// applies to those that exist now, and later ones are read from their beginning. Each batch holds the records of one topic, and
// the cursor of all.
func (c *Client) SubscribePattern(ctx context.Context, pattern string, options BatchOptions) iter.Seq2[Batch, error] {
	return func(yield func(Batch, error) bool) {
		cursors, err := cursorsIn(pattern, options.Cursor)
		if options.Until != "" {
			err = errors.New("a pattern has no end, so it takes no Until")
		}
		if err != nil {
			yield(Batch{}, err)
			return
		}
		follower := &patternFollower{
			brokers: c.brokers, pattern: pattern, options: options, cursors: cursors,
			running: map[string]bool{}, starting: map[string]bool{}, opened: map[string]bool{},
			lists: make(chan []string, 1), steps: make(chan func() error), batches: make(chan Batch),
		}
		ctx, stop := context.WithCancel(ctx)
		defer follower.tasks.Wait()
		defer stop()
		follower.tasks.Go(func() { follower.watch(ctx) })
		for {
			batch, err := follower.next(ctx)
			if !yield(batch, err) || err != nil {
				return
			}
		}
	}
}

// patternFollower runs an ordinary subscription for each topic that the broker lists. Only the caller of next uses the maps and
// the list; the other goroutines send it steps.
type patternFollower struct {
	brokers *brokers
	pattern string
	options BatchOptions
	// cursors are after the last batch that the application got. A topic without one is read from its beginning.
	cursors map[string]string
	// starting has the topics of the first list that have not found their start. A cursor without them would lose From.
	running, starting, opened map[string]bool
	listed                    []string
	hasList                   bool

	tasks sync.WaitGroup
	// lists holds only the latest one.
	lists   chan []string
	steps   chan func() error
	batches chan Batch
}

func (p *patternFollower) next(ctx context.Context) (Batch, error) {
	for {
		batches := p.batches
		if len(p.starting) > 0 {
			batches = nil
		}
		select {
		case <-ctx.Done():
			return Batch{}, ctx.Err()
		case p.listed = <-p.lists:
			p.startListed(ctx, !p.hasList && p.options.Cursor == "")
			p.hasList = true
		case step := <-p.steps:
			if err := step(); err != nil {
				return Batch{}, err
			}
		case batch := <-batches:
			p.cursors[batch.Records[0].Topic] = batch.Cursor
			// Neither names nor cursors have a comma or a colon.
			parts := []string{p.pattern}
			for _, topic := range slices.Sorted(maps.Keys(p.cursors)) {
				parts = append(parts, topic+":"+p.cursors[topic])
			}
			return Batch{batch.Records, strings.Join(parts, ",")}, nil
		}
	}
}

func (p *patternFollower) send(ctx context.Context, step func() error) {
	select {
	case p.steps <- step:
	case <-ctx.Done():
	}
}

func (p *patternFollower) watch(ctx context.Context) {
	feed := &feed{connector: connector{brokers: p.brokers}, subscribe: subscribeFrame{
		Type: "watch", watchFields: watchFields{"topics", p.pattern},
	}}
	defer feed.close()
	feed.onBegin = func(frame *serverFrame) {
		feed.failures = 0
		for _, event := range frame.Events {
			if event.Type != "topics" {
				continue
			}
			select {
			case <-p.lists:
			default:
			}
			p.lists <- event.Topics
		}
	}
	// It has no records, so this only returns an error.
	_, err := feed.next(ctx)
	p.send(ctx, func() error { return err })
}

func (p *patternFollower) startListed(ctx context.Context, usesFrom bool) {
	maps.DeleteFunc(p.cursors, func(topic, _ string) bool { return !p.running[topic] && !slices.Contains(p.listed, topic) })
	for _, topic := range p.listed {
		if p.running[topic] {
			continue
		}
		p.running[topic] = true
		options := p.options
		options.Cursor = p.cursors[topic]
		if usesFrom {
			p.starting[topic] = true
		} else {
			options.From = ""
		}
		p.tasks.Go(func() {
			err := p.follow(ctx, topic, options)
			p.send(ctx, func() error { return p.ended(topic, err) })
			sleep(ctx, relistDelay)
			p.send(ctx, func() error {
				delete(p.running, topic)
				if !slices.Contains(p.listed, topic) {
					delete(p.opened, topic)
				}
				p.startListed(ctx, false)
				return nil
			})
		})
	}
}

func (p *patternFollower) follow(ctx context.Context, topic string, options BatchOptions) error {
	feed := options.feed(p.brokers, topic, topicCreditBytes)
	defer feed.close()
	feed.onBegin = func(frame *serverFrame) {
		p.send(ctx, func() error {
			if p.cursors[topic] == "" {
				p.cursors[topic] = frame.Cursor
			}
			p.opened[topic] = true
			delete(p.starting, topic)
			return nil
		})
	}
	for {
		batch, err := nextBatch(ctx, feed, options.Wait)
		if err != nil {
			return err
		}
		select {
		case p.batches <- batch:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// ended returns the error of a topic's subscription, unless the others can go on without it.
func (p *patternFollower) ended(topic string, err error) error {
	delete(p.starting, topic)
	switch code := codeOf(err); {
	case code == generated.ErrorCodeTopicDeleted, code == generated.ErrorCodeTopicNotFound:
		delete(p.cursors, topic)
	// At the start, this means that the selection exceeds the grants. Later, the grant was taken away.
	case code != generated.ErrorCodeForbidden || !p.opened[topic]:
		return err
	// If the topic stays listed and refused, the pattern ends. Otherwise it would ask for a token every second.
	case p.brokers.access.ask != nil:
		delete(p.opened, topic)
	}
	return nil
}

func cursorsIn(pattern, cursor string) (map[string]string, error) {
	parts := strings.Split(cursor, ",")
	if !strings.Contains(pattern, "*") || cursor != "" && !strings.Contains(parts[0], "*") {
		return nil, errors.New("a pattern ends with *, and resumes only at the cursor of a pattern")
	}
	cursors := map[string]string{}
	for _, part := range parts[1:] {
		topic, cursor, _ := strings.Cut(part, ":")
		cursors[topic] = cursor
	}
	return cursors, nil
}
