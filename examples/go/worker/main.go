package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"

	synod "synod.dev/client"
	"synod.dev/client/generated"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM) // finishes the records in progress
	defer stop()
	client, err := synod.New([]string{"http://localhost:8080", "http://localhost:8081"})
	check(err)
	check(client.CreateTopic(ctx, "invoices", generated.TopicSpec{}))

	options := synod.WorkOptions{Group: "billing", Mode: synod.Queue, Concurrency: 8, StopTimeout: 25 * time.Second}
	check(client.Work(ctx, "purchases", options, func(ctx context.Context, record *synod.GroupRecord) error {
		var purchase struct{ Amount int }
		if err := record.Decode(&purchase); err != nil {
			return synod.Permanent(err)
		}
		invoice := fmt.Sprintf("%s owes %d", *record.Key, purchase.Amount)
		once := synod.ProduceOptions{From: record} // stored once, even if the record comes twice
		if _, err := client.Produce(ctx, "invoices", []synod.NewRecord{synod.Text(invoice)}, once); err != nil {
			return err
		}
		fmt.Println(invoice)
		return nil
	}))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
