package main

import (
	"context"
	"iter"

	"synod.dev/client"
	"synod.dev/client/generated"
)

func countOf[Item any](items iter.Seq2[Item, error]) (count int) {
	for _, err := range items {
		check(err)
		count++
	}
	return count
}

func ends(ctx context.Context, client *synod.Client) {
	produce := func() {
		for range 2 {
			must(client.ProduceBytes(ctx, "ends", []byte("a"), synod.BytesOptions{}))
		}
	}
	check(client.CreateTopic(ctx, "ends", partitions(1)))
	produce()
	start := must(client.ReadPage(ctx, "ends", synod.PageOptions{Until: "latest", Limit: 1}))
	produce()
	page := must(client.ReadPage(ctx, "ends", synod.PageOptions{Cursor: start.Cursor, Until: start.Until}))
	same([]any{len(page.Records), page.End}, []any{1, "until"})
	same(countOf(client.Stream(ctx, "ends", synod.StreamOptions{Until: start.Until})), 2)
	same(countOf(client.Subscribe("ends", synod.SubscribeOptions{Until: start.Until}).Records(ctx)), 2)
	same(countOf(client.SubscribeBatches(ctx, "ends", synod.BatchOptions{Until: start.Until, Limit: 1})), 2)
	spec, isClosed := partitions(2), true
	spec.Config = &generated.TopicConfigChange{Closed: &isClosed}
	check(client.CreateTopic(ctx, "ended", spec))
	same(must(client.ReadPage(ctx, "ended", synod.PageOptions{})).End, "closed")
	same(countOf(client.Subscribe("ended", synod.SubscribeOptions{}).Records(ctx)), 0)
	same(countOf(client.SubscribeBatches(ctx, "ended", synod.BatchOptions{})), 0)
}
