package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log"
	"os"
	"strings"
	"sync"

	"synod.dev/client"
)

var errBoom = errors.New("boom")

// worker is controlled by the runner in the group cases. See "The worker" in clients/CONFORMANCE.md.
type worker struct {
	client *synod.Client
	topic  string
	// commands maps the id of a record to the channel of its handler.
	commands sync.Map
}

// runWorker takes URLS TOPIC MODE STYLE [MEMBER].
func runWorker(args []string) {
	w := &worker{client: must(synod.New(strings.Split(args[0], ","))), topic: args[1]}
	ctx, stop := context.WithCancel(context.Background())
	go w.readCommands(stop)
	sayEnd(w.run(ctx, synod.GroupMode(args[2]), args[3], strings.Join(args[4:], "")))
}

func sayEnd(err error) {
	var problem *synod.Problem
	switch {
	case err == nil:
		fmt.Println("end")
	case errors.As(err, &problem):
		log.Print(err)
		fmt.Println("end", problem.Code)
	default:
		log.Print(err)
		fmt.Println("end error")
	}
}

func (w *worker) readCommands(stop func()) {
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		if command, id, _ := strings.Cut(lines.Text(), " "); command == "stop" {
			stop()
		} else if commands, isKnown := w.commands.Load(id); isKnown {
			commands.(chan string) <- command
		}
	}
}

func (w *worker) run(ctx context.Context, mode synod.GroupMode, style, member string) error {
	if style == "work" {
		return w.client.Work(ctx, w.topic, synod.WorkOptions{Group: "g", Mode: mode, Member: member, Concurrency: 4}, w.handle)
	}
	options := synod.ConsumeOptions{Group: "g", Mode: mode, Member: member, ManualAck: style == "manual"}
	for record, err := range w.client.Consume(w.topic, options).Records(ctx) {
		if err != nil {
			return err
		}
		if options.ManualAck {
			go w.handle(record.Context(), record)
		} else if err := w.handle(record.Context(), record); err != nil {
			return err
		}
	}
	return nil
}

func (w *worker) handle(ctx context.Context, record *synod.GroupRecord) error {
	id := fmt.Sprintf("%d@%d", record.Partition, record.Offset)
	commands := make(chan string, 1)
	w.commands.Store(id, commands)
	fmt.Println("start", id, record.Attempt)
	defer context.AfterFunc(ctx, func() { fmt.Println("lost", id) })()
	for {
		switch <-commands {
		case "produce":
			fmt.Println("output", id, w.produce(record, id))
			continue
		case "throw":
			return errBoom
		case "done":
			return record.Done()
		case "fail":
			record.FailWithDelay(errBoom, 0)
		case "release":
			record.Release()
		}
		return nil
	}
}

// produce ignores the record's context, so that the output of a lost lease reaches the broker.
func (w *worker) produce(record *synod.GroupRecord, id string) string {
	output := []synod.NewRecord{synod.Text(rand.Text()).WithKey(id)}
	receipts, err := w.client.Produce(context.Background(), w.topic+"-out", output, synod.ProduceOptions{From: record})
	if err != nil {
		log.Print(err)
		return "refused"
	}
	if receipts[0].Duplicate {
		return "duplicate"
	}
	return "stored"
}
