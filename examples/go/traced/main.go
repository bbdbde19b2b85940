package main

import (
	"context"
	"fmt"
	"log"

	sdk "go.opentelemetry.io/otel/sdk/trace"

	synod "synod.dev/client"
	"synod.dev/client/generated"
)

func main() {
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	tracer := sdk.NewTracerProvider().Tracer("shop") // a real program adds an exporter
	client, err := synod.New([]string{"http://localhost:8080", "http://localhost:8081"})
	check(err)
	check(client.CreateTopic(ctx, "parcels", generated.TopicSpec{}))

	ordering, span := tracer.Start(ctx, "order")
	_, err = client.Produce(ordering, "parcels", []synod.NewRecord{synod.Text("a book")}, synod.ProduceOptions{})
	check(err)
	fmt.Println("ordered in trace", span.SpanContext().TraceID())
	span.End()

	check(client.Work(ctx, "parcels", synod.WorkOptions{Group: "shipping"}, func(ctx context.Context, parcel *synod.GroupRecord) error {
		_, span := tracer.Start(ctx, "ship") // a child of "order", also in another process
		defer span.End()
		fmt.Println("shipped", string(parcel.Value), "in trace", span.SpanContext().TraceID())
		stop()
		return nil
	}))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
