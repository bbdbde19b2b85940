package synod_test

import (
	"context"
	"fmt"
	"log"
	"os"

	synod "synod.dev/client"
)

// These examples need brokers, so `go test` only compiles them.
var (
	ctx    = context.Background()
	client *synod.Client
)

func ExampleNew() {
	urls := []string{"http://localhost:8080", "http://localhost:8081"}
	client, err := synod.New(urls, synod.WithAPIKey(os.Getenv("SYNOD_API_KEY")))
	if err != nil {
		log.Fatal(err)
	}
	if _, err := client.Produce(ctx, "mail", []synod.NewRecord{synod.Text("Hello")}, synod.ProduceOptions{}); err != nil {
		log.Fatal(err)
	}
}

func ExampleClient_Produce() {
	order := synod.JSON(map[string]int{"amount": 12}).WithKey("ada")
	receipts, err := client.Produce(ctx, "orders", []synod.NewRecord{order}, synod.ProduceOptions{})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(receipts[0].Partition, *receipts[0].Offset)
}

func ExampleClient_Subscribe() {
	for order, err := range client.Subscribe("orders", synod.SubscribeOptions{}).Records(ctx) {
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(order.Offset, string(order.Value))
	}
}

func ExampleClient_Consume() {
	for order, err := range client.Consume("orders", synod.ConsumeOptions{Group: "audit"}).Records(ctx) {
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(string(order.Value))
	}
}

func ExampleClient_Work() {
	options := synod.WorkOptions{Group: "shipping", Mode: synod.Queue, Concurrency: 8}
	err := client.Work(ctx, "orders", options, func(ctx context.Context, order *synod.GroupRecord) error {
		fmt.Println(string(order.Value))
		return nil
	})
	if err != nil {
		log.Fatal(err)
	}
}

func ExampleClient_Transact() {
	bill := func(ctx context.Context, order *synod.GroupRecord) error {
		outputs := []synod.TopicRecord{synod.Text("Please pay").To("invoices"), synod.Text("Thanks").To("mail")}
		_, err := client.Transact(ctx, outputs, synod.TransactOptions{Done: []*synod.GroupRecord{order}})
		return err
	}
	if err := client.Work(ctx, "orders", synod.WorkOptions{Group: "billing"}, bill); err != nil {
		log.Fatal(err)
	}
}
