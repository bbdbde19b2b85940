package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"

	synod "synod.dev/client"
)

type part struct {
	Offset int64
	Source string
	Totals map[string]int
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	client, err := synod.New([]string{"http://localhost:8080", "http://localhost:8081"})
	check(err)
	parts := map[string]part{}
	if saved, err := os.ReadFile("go-totals.json"); !os.IsNotExist(err) {
		check(err)
		check(json.Unmarshal(saved, &parts))
	}

	for record, err := range client.Consume("purchases", synod.ConsumeOptions{Group: "totals", Member: "main"}).Records(ctx) {
		check(err)
		name := fmt.Sprintf("%s/%d", record.TopicID, record.Partition)
		last, isKnown := parts[name]
		switch {
		case isKnown && record.Offset > last.Offset: // a new record
		case isKnown && record.Source == last.Source:
			continue // saved before a crash, but not acknowledged
		case isKnown && record.Offset > 0:
			log.Fatalf("A seek repeats %d@%d. Keep go-totals.json, and seek forward to %d@%d.", record.Partition, record.Offset, record.Partition, last.Offset+1)
		default:
			last.Totals = map[string]int{} // the first record, or a seek to the beginning: count again
		}
		var purchase struct{ Amount int }
		check(record.Decode(&purchase))
		last.Totals[*record.Key] += purchase.Amount
		parts[name] = part{record.Offset, record.Source, last.Totals}
		saved, err := json.Marshal(parts)
		check(err)
		check(os.WriteFile("go-totals.tmp", saved, 0o600))
		check(os.Rename("go-totals.tmp", "go-totals.json")) // to survive a power cut too, use a database transaction
		total := 0
		for _, each := range parts {
			total += each.Totals[*record.Key]
		}
		fmt.Println(*record.Key, total)
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
