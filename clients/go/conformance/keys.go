package main

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"time"

	"synod.dev/client"
	"synod.dev/client/generated"
)

func offsetsOf(records ...synod.Record) (offsets []int64) {
	for _, record := range records {
		offsets = append(offsets, record.Offset)
	}
	return offsets
}

func hasCode(err error, code string) bool {
	var problem *synod.Problem
	return errors.As(err, &problem) && string(problem.Code) == code
}

func loses[T any](_ T, err error) {
	assert(hasCode(err, "key-changed"), fmt.Sprint("A write whose condition does not hold ended with: ", err))
}

func until(ctx context.Context, holds func() bool) {
	for ; !holds(); time.Sleep(50 * time.Millisecond) {
		check(ctx.Err())
	}
}

func first[T any](all iter.Seq2[T, error]) T {
	for each, err := range all {
		return must(each, err)
	}
	panic("There is nothing to read.")
}

func keys(ctx context.Context, client *synod.Client) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	spec, cleanup, within := partitions(1), generated.TopicConfigChangeCleanup("compact"), int64(1000)
	spec.Config = &generated.TopicConfigChange{Cleanup: &cleanup, CompactWithinMs: &within}
	check(client.CreateTopic(ctx, "kept", spec))
	values, absent := client.Values("kept"), synod.WriteOptions{IfAbsent: true}
	n := func(n int) synod.NewRecord { return synod.JSON(map[string]int{"n": n}) }
	must(values.Put(ctx, "\xff/", n(0), synod.WriteOptions{}))
	unchanged := synod.WriteOptions{IfMatch: must(values.Put(ctx, "ada", n(1), absent)).ETag}
	loses(values.Put(ctx, "ada", n(9), absent))
	second := must(values.Put(ctx, "ada", n(2), unchanged))
	loses(values.Put(ctx, "ada", n(9), unchanged))
	loses(values.Delete(ctx, "ada", unchanged))
	latest := must(values.Linearizable().Get(ctx, "ada"))
	same([]any{string(latest.Value), latest.Offset, latest.ETag}, []any{`{"n":2}`, int64(2), second.ETag})
	assert(must(values.Get(ctx, "..")) == nil, "A key that was never written has a value.")
	batch := []synod.NewRecord{n(3).WithKey("b +").IfKeyAt(-1), n(4).WithKey("bob")}
	must(client.Produce(ctx, "kept", batch, synod.ProduceOptions{}))
	loses(client.Produce(ctx, "kept", batch, synod.ProduceOptions{}))

	until(ctx, func() bool {
		return slices.Equal(offsetsOf(must(client.ReadPage(ctx, "kept", synod.PageOptions{})).Records...), []int64{0, 2, 3, 4})
	})
	some := synod.Selection{Keys: []string{"\xff/", "ada", "bob"}}
	page := must(client.ReadPage(ctx, "kept", synod.PageOptions{Selection: some, NewestFirst: true, Limit: 2}))
	older := must(client.ReadPage(ctx, "kept", synod.PageOptions{Selection: some, NewestFirst: true, Cursor: page.Cursor}))
	same(offsetsOf(append(page.Records, older.Records...)...), []int64{4, 2, 0})
	same(first(client.Stream(ctx, "kept", synod.StreamOptions{Selection: synod.Selection{KeyPrefixes: []string{"b +"}}})).Offset, int64(3))
	large := synod.Selection{KeyPrefixes: []string{"b"}, Filter: "n>3"}
	same(first(client.Subscribe("kept", synod.SubscribeOptions{Selection: large}).Records(ctx)).Offset, int64(4))
	batches := client.SubscribeBatches(ctx, "kept", synod.BatchOptions{Selection: some, Limit: 3, Wait: time.Minute})
	same(offsetsOf(first(batches).Records...), []int64{0, 2, 4})
	member := client.Consume("kept", synod.ConsumeOptions{Group: "g", Selection: synod.Selection{Keys: []string{"bob"}}})
	same(first(member.Records(ctx)).Offset, int64(4))
}

// read expects these records in any order, and returns the cursor after them.
func read(next func() (synod.Batch, error, bool), places ...string) (cursor string) {
	var seen []string
	for len(seen) < len(places) {
		batch, err, _ := next()
		check(err)
		for _, record := range batch.Records {
			seen = append(seen, fmt.Sprintf("%s@%d", record.Topic, record.Offset))
		}
		cursor = batch.Cursor
	}
	slices.Sort(seen)
	same(seen, places)
	return cursor
}

func table(ctx context.Context, client *synod.Client) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	fill := func(topic string, names ...string) {
		spec, isIndexed := partitions(1), true
		spec.Config = &generated.TopicConfigChange{KeyIndex: &isIndexed}
		check(client.CreateTopic(ctx, topic, spec))
		for _, name := range names {
			must(client.Values(topic).Put(ctx, name, synod.Text("old"), synod.WriteOptions{}))
		}
	}
	changes := make(chan string, 10)
	changed := func(expected string) {
		until(ctx, func() bool { return len(changes) > 0 })
		same(<-changes, expected)
	}
	fill("live-a", "k1", "k2", "k3", "other")
	live := must(client.Table(ctx, "live-a", synod.TableOptions{KeyPrefix: "k", OnChange: func(key string, record *synod.Record) {
		changes <- fmt.Sprint(key, " ", record != nil)
	}}))
	defer live.Close()
	same(slices.Sorted(maps.Keys(must(live.Snapshot()))), []string{"k1", "k2", "k3"})
	next, stop := iter.Pull2(client.SubscribePattern(ctx, "live-*", synod.BatchOptions{From: "-1", Wait: -1}))
	defer stop()
	read(next, "live-a@3")
	must(client.Values("live-a").Delete(ctx, "k1", synod.WriteOptions{}))
	changed("k1 false")
	check(client.Erase(ctx, "live-a", "k2"))
	ask(deed{Event: "kill-first"})
	must(client.Values("live-a").Put(ctx, "k4", synod.Text("new"), synod.WriteOptions{}))
	changed("k2 false")
	changed("k4 true")
	same(slices.Sorted(maps.Keys(must(live.Snapshot()))), []string{"k3", "k4"})
	same(string(must(live.Get("k4")).Value), "new")
	ask(deed{Event: "start-all"})
	fill("live-b", "x", "y")
	cursor := read(next, "live-a@4", "live-a@5", "live-b@0", "live-b@1")
	stop()

	must(client.API().DeleteTopicWithResponse(ctx, "live-a", nil))
	until(ctx, func() bool {
		_, err := live.Get("k3")
		return hasCode(err, "topic-deleted")
	})
	fill("live-a", "again")
	fill("live-b", "z")
	next, stop = iter.Pull2(client.SubscribePattern(ctx, "live-*", synod.BatchOptions{Cursor: cursor, Wait: -1}))
	defer stop()
	read(next, "live-a@0", "live-b@2")
}
