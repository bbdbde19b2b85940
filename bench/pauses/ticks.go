// A producer and a consumer with franz-go. clients.ts describes the arguments and the output.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func newClient(options ...kgo.Opt) *kgo.Client {
	for _, setting := range os.Args[3:] {
		name, text, _ := strings.Cut(setting, "=")
		duration := must(time.ParseDuration(text))
		options = append(options, map[string]kgo.Opt{
			"DialTimeout":            kgo.DialTimeout(duration),
			"FetchMaxWait":           kgo.FetchMaxWait(duration),
			"MetadataMinAge":         kgo.MetadataMinAge(duration),
			"ProduceRequestTimeout":  kgo.ProduceRequestTimeout(duration),
			"RequestTimeoutOverhead": kgo.RequestTimeoutOverhead(duration),
		}[name])
	}
	return must(kgo.NewClient(append(options, kgo.SeedBrokers(strings.Split(os.Args[1], ",")...))...))
}

func main() {
	producer := newClient(kgo.DefaultProduceTopic("out"))
	go func() {
		for range time.Tick(500 * time.Millisecond) {
			producer.Produce(context.Background(), kgo.StringRecord("x"), func(_ *kgo.Record, err error) {
				if err == nil {
					fmt.Println("stored")
				}
			})
		}
	}()
	consumer := newClient(kgo.ConsumeTopics("in"), kgo.ConsumerGroup(os.Args[2]))
	for {
		consumer.PollFetches(context.Background()).EachRecord(func(record *kgo.Record) { fmt.Println("record", record.Offset) })
	}
}
