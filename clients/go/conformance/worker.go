package main

import (
	"bufio"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"synod.dev/client"
)

var errBoom = errors.New("boom")

type boomError struct{}

func (*boomError) Error() string { return "" }

// worker is controlled by the runner in the group cases. See "The worker" in clients/CONFORMANCE.md.
type worker struct {
	client *synod.Client
	topic  string
	// commands maps the id of a record to the channel of its latest handler.
	commands sync.Map
	// losses maps the context of each record to a function that reports its end once.
	losses sync.Map
}

// runWorker takes URLS TOPIC MODE STYLE [MEMBER].
func runWorker(args []string) {
	logger := synod.WithLogger(slog.New(warningPrinter{slog.DiscardHandler}))
	w := &worker{client: must(synod.New(strings.Split(args[0], ","), logger)), topic: args[1]}
	ctx, stop := context.WithCancel(context.Background())
	go w.readCommands(stop)
	err := w.run(ctx, synod.GroupMode(args[2]), args[3], strings.Join(args[4:], ""))
	// The process could exit before the goroutine of a context has run.
	for ctx, report := range w.losses.Range {
		if ctx.(context.Context).Err() != nil {
			report.(func())()
		}
	}
	sayEnd(err)
}

// warningPrinter prints messages without their attributes.
type warningPrinter struct{ slog.Handler }

func (p warningPrinter) Enabled(context.Context, slog.Level) bool { return true }
func (p warningPrinter) WithAttrs([]slog.Attr) slog.Handler       { return p }

func (p warningPrinter) Handle(_ context.Context, record slog.Record) error {
	_, err := fmt.Println("warning", record.Message)
	return err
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
		if words := append(strings.Fields(lines.Text()), ""); words[0] == "stop" {
			stop()
		} else if commands, isKnown := w.commands.Load(words[1]); isKnown {
			commands.(chan []string) <- words
		}
	}
}

func (w *worker) run(ctx context.Context, mode synod.GroupMode, style, member string) error {
	from, stopTimeout := os.Getenv("FROM"), milliseconds(os.Getenv("STOP_MS"))
	concurrency := must(strconv.Atoi(cmp.Or(os.Getenv("CONCURRENCY"), "4")))
	switch style {
	case "work":
		options := synod.WorkOptions{Group: "g", Mode: mode, From: from, Member: member, StopTimeout: stopTimeout, Concurrency: concurrency}
		return w.client.Work(ctx, w.topic, options, func(_ context.Context, record *synod.GroupRecord) error {
			return w.handle(false, record)
		})
	case "work-batch":
		options := synod.WorkBatchOptions{
			Group: "g", Mode: mode, From: from, Member: member, StopTimeout: stopTimeout, Concurrency: concurrency, Limit: 5, Wait: time.Second,
		}
		return w.client.WorkBatch(ctx, w.topic, options, func(_ context.Context, records []*synod.GroupRecord) error {
			return w.handle(true, records...)
		})
	case "loop-batch":
		options := synod.ConsumeBatchesOptions{
			Group: "g", Mode: mode, From: from, Member: member, StopTimeout: stopTimeout, Limit: 5, Wait: time.Second,
		}
		for records, err := range w.client.ConsumeBatches(ctx, w.topic, options) {
			if err == nil {
				err = w.handle(true, records...)
			}
			if err != nil {
				return err
			}
		}
		return nil
	}
	options := synod.ConsumeOptions{Group: "g", Mode: mode, From: from, Member: member, StopTimeout: stopTimeout, ManualAck: style == "manual"}
	for record, err := range w.client.Consume(w.topic, options).Records(ctx) {
		if err != nil {
			return err
		}
		if options.ManualAck {
			go w.handle(false, record)
		} else if err := w.handle(false, record); err != nil {
			return err
		}
	}
	return nil
}

func (w *worker) handle(isBatch bool, records ...*synod.GroupRecord) error {
	commands, byID, attempts := make(chan []string, 16), map[string]*synod.GroupRecord{}, ""
	for _, record := range records {
		id := fmt.Sprintf("%d@%d", record.Partition, record.Offset)
		byID[id], attempts = record, fmt.Sprintf("%s %s:%d", attempts, id, record.Attempt)
		w.commands.Store(id, commands)
		report := sync.OnceFunc(func() { fmt.Println("lost", id) })
		w.losses.Store(record.Context(), report)
		context.AfterFunc(record.Context(), report)
	}
	time.Sleep(milliseconds(os.Getenv("BLOCK_MS")))
	if isBatch {
		fmt.Println("batch" + attempts)
	} else {
		fmt.Println("start" + strings.Replace(attempts, ":", " ", 1))
	}
	for {
		words := <-commands
		switch command, id, argument := words[0], words[1], words[2]; command {
		case "return":
			return nil
		case "throw":
			return throw(argument)
		case "block":
			time.Sleep(milliseconds(argument))
		case "produce":
			fmt.Println("output", id, w.produce(byID[id], id))
		case "transact":
			done := slices.DeleteFunc(slices.Clone(records), func(each *synod.GroupRecord) bool { return each.Offset < byID[id].Offset })
			fmt.Println("output", id, w.transact(done))
		default:
			if err := settle(byID[id], command, argument); err != nil || !isBatch {
				return err
			}
		}
	}
}

func settle(record *synod.GroupRecord, command, argument string) error {
	switch {
	case command == "done":
		return record.Done()
	case command == "report":
		record.Fail(throw(argument))
	case command == "park":
		record.Fail(synod.Permanent(errBoom))
	case command == "fail":
		record.FailWithDelay(errBoom, milliseconds(argument))
	case argument == "":
		record.Release()
	default:
		record.ReleaseWithDelay(milliseconds(argument))
	}
	return nil
}

func throw(kind string) error {
	switch kind {
	case "permanent":
		return synod.Permanent(errBoom)
	case "cause":
		return fmt.Errorf("outer %s: %w", strings.Repeat("x", 300), errBoom)
	case "several":
		return errors.Join(errBoom, errors.New("bang"))
	case "empty":
		return &boomError{}
	case "odd":
		panic(struct{ what string }{"boom"})
	case "null":
		return (*boomError)(nil)
	}
	return errBoom
}

// milliseconds is 0 for an empty text.
func milliseconds(text string) time.Duration {
	return time.Duration(must(strconv.Atoi(cmp.Or(text, "0")))) * time.Millisecond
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

func (w *worker) transact(done []*synod.GroupRecord) string {
	var outputs []synod.TopicRecord
	for _, each := range done {
		outputs = append(outputs, synod.Text(rand.Text()).WithKey(fmt.Sprintf("%d@%d", each.Partition, each.Offset)).To(w.topic+"-out"))
	}
	_, err := w.client.Transact(context.Background(), outputs, synod.TransactOptions{Done: done})
	if err == nil {
		return "stored"
	}
	log.Print(err)
	if problem := (*synod.Problem)(nil); errors.As(err, &problem) {
		return string(problem.Code)
	}
	return "refused"
}
