package main

import (
	"context"
	"iter"
	"strings"

	"synod.dev/client"
)

// hardJSON tests JSON that brokers accept but some parsers reject.
func hardJSON(ctx context.Context, client *synod.Client) {
	for topic, value := range map[string]string{
		"deep":   strings.Repeat("[", 32) + strings.Repeat("]", 32),
		"digits": strings.Repeat("1", 5_000),
	} {
		check(client.CreateTopic(ctx, topic, partitions(1)))
		options := synod.BytesOptions{ContentType: "application/json"}
		must(client.ProduceBytes(ctx, topic, []byte("{}"), options))
		receipt := must(client.ProduceBytes(ctx, topic, []byte(value), options))
		readBoth(client.Subscribe(topic, synod.SubscribeOptions{}).Records(ctx))
		readBoth(client.Stream(ctx, topic, synod.StreamOptions{ReadAfter: []synod.Receipt{receipt}}))
		page, err := client.ReadPage(ctx, topic, synod.PageOptions{ReadAfter: []synod.Receipt{receipt}})
		assert(err != nil || len(page.Records) == 2, "A page lacks records.")
	}
}

func readBoth(records iter.Seq2[synod.Record, error]) {
	due := int64(0)
	for record, err := range records {
		if due == 1 && err != nil {
			assert(strings.Contains(err.Error(), "record 1 of partition 0"), err.Error())
			return
		}
		check(err)
		same(record.Offset, due)
		if due++; due == 2 {
			return
		}
	}
	panic("The records ended early.")
}
