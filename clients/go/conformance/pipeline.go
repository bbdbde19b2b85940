package main

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"time"

	"synod.dev/client"
	"synod.dev/client/generated"
)

const loadCount = 30_000

func oddText(ctx context.Context, client *synod.Client) {
	key, text := "a+b &c%2B", "a\u2028b\u2029c\u0085d\re"
	check(client.CreateTopic(ctx, "odd", partitions(1)))
	receipt := must(client.ProduceBytes(ctx, "odd", []byte(text), synod.BytesOptions{Key: &key, ContentType: "text/plain"}))
	var seen []string
	options := synod.StreamOptions{From: "2001-01-01T00:00:00+02:00", ReadAfter: []synod.Receipt{receipt}}
	for record, err := range client.Stream(ctx, "odd", options) {
		check(err)
		seen = append(seen, *record.Key, string(record.Value))
	}
	same(seen, []string{key, text})
}

func pageWait(ctx context.Context, client *synod.Client) {
	check(client.CreateTopic(ctx, "waited", partitions(1)))
	waiting := make(chan synod.Page)
	go func() { waiting <- must(client.ReadPage(ctx, "waited", synod.PageOptions{Wait: time.Minute})) }()
	same(len(must(client.ReadPage(ctx, "waited", synod.PageOptions{Wait: 300 * time.Millisecond})).Records), 0)
	must(client.Produce(ctx, "waited", []synod.NewRecord{synod.Text("late")}, synod.ProduceOptions{}))
	same(string((<-waiting).Records[0].Value), "late")
}

func batches(ctx context.Context, client *synod.Client) {
	check(client.CreateTopic(ctx, "batched", partitions(3)))
	var records []synod.NewRecord
	for value := range 101 {
		records = append(records, synod.JSON(value).OnPartition(value%3))
	}
	must(client.Produce(ctx, "batched", records[:100], synod.ProduceOptions{}))
	var seen []synod.Record
	var cursor string
	for batch, err := range client.SubscribeBatches(ctx, "batched", synod.BatchOptions{Limit: 30, Wait: time.Hour}) {
		same(len(must(batch, err).Records), 30)
		if seen, cursor = append(seen, batch.Records...), batch.Cursor; len(seen) == 60 {
			break
		}
	}
	for batch, err := range client.SubscribeBatches(ctx, "batched", synod.BatchOptions{Cursor: cursor}) {
		if seen = append(seen, must(batch, err).Records...); len(seen) > 100 {
			break
		}
		if len(seen) == 100 {
			ask(deed{Event: "kill-first"})
			must(client.Produce(ctx, "batched", records[100:], synod.ProduceOptions{}))
		}
	}
	ask(deed{Event: "start-all"})
	distinct := map[string]bool{}
	for _, record := range seen {
		distinct[string(record.Value)] = true
	}
	same([]int{len(seen), len(distinct)}, []int{101, 101})
}

func numbered(value int) synod.NewRecord {
	return synod.JSON(value).WithKey(fmt.Sprint("é", value%10))
}

func load(first int, halfWay func() error) iter.Seq2[synod.NewRecord, error] {
	return func(yield func(synod.NewRecord, error) bool) {
		for value := first; value < loadCount; value++ {
			var err error
			if value == loadCount/2 && halfWay != nil {
				err = halfWay()
			}
			if !yield(numbered(value), err) {
				return
			}
		}
	}
}

func ingest(ctx context.Context, client *synod.Client) {
	check(client.CreateTopic(ctx, "loaded", partitions(3)))
	crash := errors.New("crash")
	_, err := client.Ingest(ctx, "loaded", load(0, func() error { return crash }), "load")
	same(err, crash)
	kill := func() error { ask(deed{Event: "kill-first"}); return nil }
	result := must(client.Ingest(ctx, "loaded", load(0, kill), "load"))
	assert(result.Stored > 0 && result.Duplicates > 0 && result.Stored+result.Duplicates == loadCount, fmt.Sprint(result))
	same(must(client.Ingest(ctx, "loaded", load(0, nil), "load")), synod.IngestResult{Duplicates: loadCount})
	_, err = client.Ingest(ctx, "loaded", load(1, nil), "load")
	same(problemOf(err).Code, generated.ErrorCodeIdempotencyKeyReused)
	var last []synod.NewRecord
	for index := range 10 {
		last = append(last, numbered(loadCount+index))
	}
	receipts := must(client.Produce(ctx, "loaded", last, synod.ProduceOptions{}))
	counts := make([]int, 10)
	for record, err := range client.Stream(ctx, "loaded", synod.StreamOptions{ReadAfter: receipts}) {
		value := must(strconv.Atoi(string(must(record, err).Value)))
		index := value % 10
		same([]int{value, record.Partition}, []int{counts[index]*10 + index, int(receipts[index].Partition)})
		counts[index]++
	}
	same(counts, slices.Repeat([]int{loadCount/10 + 1}, 10))
	ask(deed{Event: "start-all"})
}
