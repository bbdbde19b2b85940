package main

import (
	"context"
	"fmt"
	"log"

	synod "synod.dev/client"
	"synod.dev/client/generated"
)

func main() {
	ctx := context.Background()
	client, err := synod.New([]string{"http://localhost:8080", "http://localhost:8081"})
	check(err)
	partitions := int64(3)
	check(client.CreateTopic(ctx, "purchases", generated.TopicSpec{Partitions: &partitions}))
	receipts, err := client.Produce(ctx, "purchases", []synod.NewRecord{
		synod.JSON(map[string]int{"amount": 12}).WithKey("ada"),
		synod.JSON(map[string]int{"amount": 30}).WithKey("ada"),
	}, synod.ProduceOptions{})
	check(err)
	for _, receipt := range receipts {
		fmt.Printf("stored at %d@%d\n", receipt.Partition, *receipt.Offset)
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
