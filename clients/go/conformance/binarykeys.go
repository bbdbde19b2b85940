package main

import (
	"bytes"
	"context"

	"synod.dev/client"
	"synod.dev/client/generated"
)

func binaryKeys(ctx context.Context, client *synod.Client) {
	headers := map[string]string{"__TypeId__": "é", "rawID": "\xff\x00"}
	for _, partitioner := range []generated.TopicConfigChangePartitioner{"crc32", "murmur2"} {
		topic, spec := "_"+string(partitioner), partitions(3)
		spec.Config = &generated.TopicConfigChange{Partitioner: &partitioner}
		check(client.CreateTopic(ctx, topic, spec))
		chosen := map[string]any{}
		for index := range 12 {
			key := string(bytes.Repeat([]byte{byte(0xff - index)}, index+1))
			receipt := must(client.ProduceBytes(ctx, topic, []byte(key), synod.BytesOptions{Key: &key, Headers: headers}))
			chosen[key] = int(receipt.Partition)
		}
		must(client.Ingest(ctx, topic, func(yield func(synod.NewRecord, error) bool) {
			for key := range chosen {
				if !yield(synod.Tombstone().WithKey(key).WithHeaders(headers), nil) {
					return
				}
			}
		}, "load"))
		count := 0
		for record, err := range client.Subscribe(topic, synod.SubscribeOptions{}).Records(ctx) {
			check(err)
			same(record.Partition, chosen[*record.Key])
			same(record.Headers, headers)
			if count++; count == 2*len(chosen) {
				break
			}
		}
	}
}
