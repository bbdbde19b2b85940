package synod

import (
	"context"
	"maps"
	"sync"

	"synod.dev/client/generated"
)

// TableOptions are all optional.
type TableOptions struct {
	KeyPrefix string
	// OnChange is called on the table's goroutine after each change since the first load. The record is nil if the key is gone.
	OnChange func(key string, record *Record)
}

// Table holds the latest record of each key, and keeps them current until it is closed. While no broker responds, it has the last
// known records. After a permanent error, such as the deletion of the topic, every read fails with that error. It is safe for
// concurrent use.
type Table struct {
	values  Values
	options TableOptions
	stop    context.CancelFunc
	// mutex guards the next two. Only the table's goroutine writes them.
	mutex   sync.RWMutex
	records map[string]Record
	failure error
}

// Table loads a topic that has keyIndex or is compacted. The context applies only to that first load.
func (c *Client) Table(ctx context.Context, topic string, options TableOptions) (*Table, error) {
	// Linearizable, so that a table never goes back in time at another broker.
	table := &Table{values: c.Values(topic).Linearizable(), options: options}
	var selection Selection
	if options.KeyPrefix != "" {
		selection.KeyPrefixes = []string{options.KeyPrefix}
	}
	records, first, err := table.load(ctx)
	if err != nil {
		return nil, err
	}
	table.records = records
	feed := newFeed(c.brokers, topic, SubscribeOptions{Selection: selection})
	// Each later session starts after a new list, because compaction may have removed a tombstone meanwhile.
	feed.restart = func(context.Context) (string, error) {
		feed.restart = table.reload
		return first, nil
	}
	ctx, table.stop = context.WithCancel(context.WithoutCancel(ctx))
	go table.keepCurrent(ctx, feed)
	return table, nil
}

// Get returns nil if the key has no value.
func (t *Table) Get(key string) (*Record, error) {
	t.mutex.RLock()
	defer t.mutex.RUnlock()
	if record, has := t.records[key]; has {
		return &record, nil
	}
	return nil, t.failure
}

// Snapshot returns a copy of the table.
func (t *Table) Snapshot() (map[string]Record, error) {
	t.mutex.RLock()
	defer t.mutex.RUnlock()
	return maps.Clone(t.records), t.failure
}

// Close stops following the topic. The records stay.
func (t *Table) Close() {
	t.stop()
}

func (t *Table) load(ctx context.Context) (records map[string]Record, cursor string, _ error) {
	records = map[string]Record{}
	for page, err := range t.values.List(ctx, t.options.KeyPrefix) {
		if err != nil {
			return nil, "", err
		}
		for _, record := range page.Records {
			records[*record.Key] = record
		}
		cursor = page.Cursor
	}
	return records, cursor, nil
}

func (t *Table) reload(ctx context.Context) (string, error) {
	records, cursor, err := t.load(ctx)
	if err != nil {
		return "", err
	}
	for key := range t.records {
		if _, has := records[key]; !has {
			t.set(key, nil)
		}
	}
	for key, record := range records {
		// A topic that was created again has the same offsets.
		if known, has := t.records[key]; !has || known.Offset != record.Offset || !known.Timestamp.Equal(record.Timestamp) {
			t.set(key, &record)
		}
	}
	return cursor, nil
}

func (t *Table) keepCurrent(ctx context.Context, feed *feed) {
	defer feed.close()
	err := t.follow(ctx, feed)
	for (codeOf(err) == generated.ErrorCodeOffsetTrimmed || codeOf(err) == generated.ErrorCodeHistoryLost) && sleep(ctx, backoff(1)) {
		err = t.follow(ctx, feed)
	}
	if ctx.Err() != nil {
		return
	}
	feed.brokers.reachability.log().Warn("A table is no longer kept current.", "topic", t.values.topic, "reason", err)
	t.mutex.Lock()
	defer t.mutex.Unlock()
	t.records, t.failure = nil, err
}

func (t *Table) follow(ctx context.Context, feed *feed) error {
	for {
		frame, err := feed.next(ctx)
		if err != nil {
			return err
		}
		for _, next := range frame {
			switch record := next.record; {
			case next.err != nil:
				return undecodable(record.Partition, record.Offset, next.err)
			case record.Key != nil && record.IsTombstone():
				t.set(*record.Key, nil)
			case record.Key != nil:
				t.set(*record.Key, &record)
			}
			feed.session.done(next.size)
		}
	}
}

func (t *Table) set(key string, record *Record) {
	if _, has := t.records[key]; !has && record == nil {
		return
	}
	t.mutex.Lock()
	if record == nil {
		delete(t.records, key)
	} else {
		t.records[key] = *record
	}
	t.mutex.Unlock()
	if t.options.OnChange != nil {
		t.options.OnChange(key, record)
	}
}
