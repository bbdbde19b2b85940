package main

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"synod.dev/client"
)

func wrongPort(ctx context.Context, urls []string) {
	closedPort := []string{"http://localhost:2"}
	var log strings.Builder
	logged := synod.WithLogger(slog.New(slog.NewTextHandler(&log, nil)))
	failover := must(synod.New(append(closedPort, urls...), logged))
	must(failover.ReadPage(ctx, "odd", synod.PageOptions{}))
	records := failover.Subscribe("odd", synod.SubscribeOptions{})
	must(records.Next(ctx))
	records.Close()
	same(log.String(), "")

	_, err := must(synod.New(closedPort, logged)).ProduceBytes(synod.WithMaxTries(ctx, 4), "t", nil, synod.BytesOptions{})
	contains(err.Error(), "connection refused")
	same(strings.Count(log.String(), "connection refused"), 1)

	log.Reset()
	records = must(synod.New(closedPort, logged)).Subscribe("t", synod.SubscribeOptions{})
	defer records.Close()
	for log.Len() == 0 {
		briefly, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
		_, err := records.Next(briefly)
		cancel()
		same(err, context.DeadlineExceeded)
	}
	contains(log.String(), "localhost:2")
	contains(log.String(), "connection refused")
}

func brokenStream(ctx context.Context, stub *synod.Client) {
	for topic, expected := range map[string]string{"cut": "NoResponse", "half-line": "NoResponse", "no-end": "NoResponse", "problem": "Problem"} {
		var last error
		for _, err := range stub.Stream(ctx, topic, synod.StreamOptions{}) {
			last = err
		}
		same(fmt.Sprintf("%T", last), "*synod."+expected)
	}
}

func largeFrame(ctx context.Context, stub *synod.Client) {
	records := stub.Subscribe("stub", synod.SubscribeOptions{})
	defer records.Close()
	record := must(records.Next(ctx))
	same(*record.Key, "no origin")
	same(len(record.Value), 32<<20)
}
