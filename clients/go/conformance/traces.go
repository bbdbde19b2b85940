package main

import (
	"context"
	"fmt"

	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"

	"synod.dev/client"
)

const ownID = "4bf92f3577b34da6a3ce929d0e0e4736"

func activeID(ctx context.Context) string {
	return trace.SpanContextFromContext(ctx).TraceID().String()
}

func traces(ctx context.Context, client *synod.Client) {
	tracer := sdk.NewTracerProvider().Tracer("conformance")
	check(client.CreateTopic(ctx, "traced", partitions(1)))
	check(client.CreateTopic(ctx, "traced-out", partitions(1)))
	own := map[string]string{"Traceparent": "00-" + ownID + "-00f067aa0ba902b7-01", "tracestate": "shop=1", "ce-type": "sold"}
	records := []synod.NewRecord{synod.Text("inherits"), synod.Text("own").WithHeaders(own)}
	once := synod.ProduceOptions{IdempotencyKey: "once"}
	checkout, _ := tracer.Start(ctx, "checkout")
	must(client.Produce(checkout, "traced", records, once))
	again, _ := tracer.Start(ctx, "checkout")
	same(must(client.Produce(again, "traced", records, once))[0].Duplicate, true)
	must(client.Produce(ctx, "traced", []synod.NewRecord{synod.Text("plain")}, synod.ProduceOptions{}))

	var seen [][3]string
	var spanIDs []trace.SpanID
	var receipts []synod.Receipt
	working, stop := context.WithCancel(ctx)
	defer stop()
	check(client.Work(working, "traced", synod.WorkOptions{Group: "g"}, func(ctx context.Context, record *synod.GroupRecord) error {
		if seen = append(seen, [3]string{activeID(ctx), activeID(record.Context()), record.Headers["ce-type"]}); len(seen) == 3 {
			defer stop()
		}
		ctx, span := tracer.Start(ctx, "bill")
		spanIDs = append(spanIDs, span.SpanContext().SpanID())
		stored, err := client.Produce(ctx, "traced-out", []synod.NewRecord{synod.Text("bill")}, synod.ProduceOptions{From: record})
		receipts = append(receipts, stored...)
		return err
	}))
	id, none := activeID(checkout), activeID(ctx)
	same(seen, [][3]string{{id, id, ""}, {ownID, ownID, "sold"}, {none, none, ""}})

	bills := must(client.ReadPage(ctx, "traced-out", synod.PageOptions{ReadAfter: receipts})).Records
	same(bills[1].Headers, map[string]string{"traceparent": fmt.Sprintf("00-%s-%s-01", ownID, spanIDs[1]), "tracestate": "shop=1"})
	same(activeID(synod.InTraceOf(ctx, &bills[0])), id)
}
