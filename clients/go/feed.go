package synod

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// feed delivers the frames of one subscription, across as many sessions and brokers as it takes.
type feed struct {
	connector
	subscribe subscribeFrame
	// positions holds the next offset of each partition.
	positions map[int]int64
	// cursor is the position after the last frame returned; the next session starts here.
	cursor  string
	session *session
	// restart, if set, returns the cursor for each new session.
	restart func(context.Context) (string, error)
	// onBegin, if set, gets each subscribed frame, or each events frame of a watch.
	onBegin func(*serverFrame)
}

func newFeed(brokers *brokers, topic string, options SubscribeOptions) *feed {
	credit := options.Credit
	if credit.Records <= 0 {
		credit.Records = defaultCredit.Records
	}
	credit.Records = min(credit.Records, creditRecordsMax)
	if credit.Bytes <= 0 {
		credit.Bytes = defaultCredit.Bytes
	}
	positions := map[int]int64{}
	maps.Copy(positions, options.Positions)
	return &feed{connector: connector{brokers: brokers}, positions: positions, subscribe: subscribeFrame{
		Type: "subscribe", Topic: topic, Partitions: options.Partitions, From: startOf(options), Until: options.Until,
		Selection: options.Selection, Credit: &credit,
	}}
}

// ending makes the feed fail with ErrEnd when the broker has sent everything.
func (f *feed) ending() *feed {
	f.subscribe.canEnd = true
	return f
}

// next returns the records of the next frame, reconnecting as needed.
func (f *feed) next(ctx context.Context) ([]sizedRecord, error) {
	for {
		frame, err := f.nextFrame(ctx)
		if err == nil {
			if records := f.take(frame); len(records) > 0 {
				return records, nil
			}
			continue
		}
		// The session stays open, so a caller that stops waiting loses nothing.
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		f.close()
		if err := f.moveOn(ctx, err); err != nil {
			return nil, err
		}
	}
}

func (f *feed) nextFrame(ctx context.Context) (_ *serverFrame, err error) {
	if f.session == nil {
		if f.restart != nil {
			if f.cursor, err = f.restart(ctx); err != nil {
				return nil, err
			}
		}
		f.session = f.open(f.startFrame())
	}
	return f.session.next(ctx)
}

// poll returns the records of the current session's next frame, if it arrives by the deadline. Errors are left to next.
func (f *feed) poll(ctx context.Context, deadline time.Time) []sizedRecord {
	if frame, _ := f.session.buffered(); frame != nil {
		return f.take(frame)
	}
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	frame, err := f.session.next(ctx)
	if err != nil {
		return nil
	}
	return f.take(frame)
}

// advance moves positions past the record. It fails rather than pass on a repeated or undecodable record.
// Offsets can have gaps.
func (f *feed) advance(next sizedRecord) error {
	partition, offset := next.record.Partition, next.record.Offset
	if next.err != nil {
		return undecodable(partition, offset, next.err)
	}
	if expected, isKnown := f.positions[partition]; isKnown && offset < expected {
		return fmt.Errorf("expected record %d or later of partition %d, got %d", expected, partition, offset)
	}
	f.positions[partition] = offset + 1
	return nil
}

func (f *feed) close() {
	if f.session != nil {
		f.isPinned = f.isPinned || f.session.needsOtherBroker()
		f.session.close()
		f.session = nil
	}
}

func (f *feed) startFrame() subscribeFrame {
	subscribe := f.subscribe
	if f.cursor != "" {
		subscribe.From, subscribe.Cursor = "", f.cursor
	}
	return subscribe
}

func (f *feed) take(frame *serverFrame) []sizedRecord {
	if frame.Type == "records" {
		f.cursor, f.failures = frame.Cursor, 0
		return frame.records
	}
	f.subscribed()
	if f.onBegin != nil {
		f.onBegin(frame)
	}
	// "latest" or a time is resolved once, so that it means the same after every reconnect.
	if f.cursor == "" {
		f.cursor, f.subscribe.Until = frame.Cursor, frame.Until
		for _, place := range frame.Positions {
			f.positions[place.Partition] = place.NextOffset
		}
	}
	return nil
}

func startOf(options SubscribeOptions) string {
	if options.Cursor != "" {
		return "cursor:" + options.Cursor
	}
	if len(options.Positions) > 0 {
		places := make([]string, 0, len(options.Positions))
		for _, partition := range slices.Sorted(maps.Keys(options.Positions)) {
			places = append(places, fmt.Sprintf("%d@%d", partition, options.Positions[partition]))
		}
		return strings.Join(places, ",")
	}
	if options.From == "" {
		return "earliest"
	}
	return options.From
}
