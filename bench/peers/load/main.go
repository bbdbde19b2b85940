// A load generator for NATS JetStream, the counterpart of wrk in bench/compare. At a fixed rate it also drives Synod over HTTP, so
// that the same code measures the latencies of both. Prints lines of JSON.
package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"net/url"
	"os"
	"sort"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

const (
	stream          = "bench"
	subject         = "bench.0"
	connectionCount = 4
	answerTime      = 5 * time.Second
)

var (
	address  = flag.String("url", "nats://127.0.0.1:4222", "any server of the cluster, or an HTTP URL that takes a record")
	inFlight = flag.Int("in-flight", 64, "workers, each of which waits for its answers before it goes on")
	records  = flag.Int("records", 1, "messages that a worker sends before it waits")
	file     = flag.String("file", "", "the messages, one per line")
	rate     = flag.Float64("rate", 0, "messages per second, if they are sent at a fixed rate")
	seconds  = flag.Float64("seconds", 4, "how long")

	subscribers = flag.Int("subscribers", 100, "that read along")
)

var (
	messages  [][]byte
	sentCount atomic.Int64
)

func nextRecord() []byte {
	return messages[int(sentCount.Add(1))%len(messages)]
}

func main() {
	flag.Parse()
	if *file != "" {
		text, err := os.ReadFile(*file)
		must(err)
		messages = bytes.Split(text, []byte("\n"))
	}
	target, err := url.Parse(*address)
	must(err)
	if target.Scheme == "http" {
		pool := &poster{target: target}
		pool.connect(*inFlight)
		atFixedRate(pool.post)
		return
	}
	connections := make([]*nats.Conn, connectionCount)
	contexts := make([]jetstream.JetStream, connectionCount)
	for i := range contexts {
		connections[i], err = nats.Connect(*address)
		must(err)
		contexts[i], err = jetstream.New(connections[i], jetstream.WithPublishAsyncMaxPending(1<<16))
		must(err)
	}
	if flag.Arg(0) == "create" {
		leader, err := create(contexts[0])
		must(err)
		say(map[string]any{"leader": leader})
		return
	}
	switch flag.Arg(0) {
	case "follow":
		follow(connections)
	case "deliver":
		deliver(contexts[0], contexts[1])
	default:
		if *rate > 0 {
			atFixedRate(func() bool { return send(contexts[0]) })
		} else {
			publish(contexts)
		}
	}
}

// create creates a file-backed stream with three replicas and reports its leader.
func create(js jetstream.JetStream) (string, error) {
	ctx, stop := context.WithTimeout(context.Background(), 2*time.Second)
	defer stop()
	made, err := js.CreateOrUpdateStream(ctx, jetstream.StreamConfig{
		Name: stream, Subjects: []string{subject}, Replicas: 3, Storage: jetstream.FileStorage,
	})
	if err != nil {
		return "", err
	}
	info, err := made.Info(ctx)
	if err != nil {
		return "", err
	}
	return info.Cluster.Leader, nil
}

func publish(contexts []jetstream.JetStream) {
	var mutex sync.Mutex
	var latencies []float64
	failed := 0
	start := time.Now()
	end := start.Add(time.Duration(*seconds * float64(time.Second)))
	var workers sync.WaitGroup
	for worker := range *inFlight {
		workers.Go(func() {
			own, ownFailed := work(contexts[worker%len(contexts)], end)
			mutex.Lock()
			defer mutex.Unlock()
			latencies = append(latencies, own...)
			failed += ownFailed
		})
	}
	workers.Wait()
	report(latencies, failed, time.Since(start))
}

// work repeatedly sends messages and waits for their acknowledgements. Latencies are in milliseconds.
func work(js jetstream.JetStream, end time.Time) (latencies []float64, failed int) {
	for time.Now().Before(end) {
		began := time.Now()
		if send(js) {
			latencies = append(latencies, milliseconds(time.Since(began)))
		} else {
			failed++
		}
	}
	return latencies, failed
}

func send(js jetstream.JetStream) bool {
	if *records == 1 {
		ctx, stop := context.WithTimeout(context.Background(), answerTime)
		defer stop()
		_, err := js.Publish(ctx, subject, nextRecord())
		return err == nil
	}
	answers := make([]jetstream.PubAckFuture, 0, *records)
	for range *records {
		answer, err := js.PublishAsync(subject, nextRecord())
		if err != nil {
			return false
		}
		answers = append(answers, answer)
	}
	late := time.After(answerTime)
	for _, answer := range answers {
		select {
		case <-answer.Ok():
		case <-answer.Err():
			return false
		case <-late:
			return false
		}
	}
	return true
}

func hasArrived(arrived <-chan time.Time) bool {
	select {
	case <-arrived:
		return true
	case <-time.After(100 * time.Millisecond):
		return false
	}
}

// subscribe delivers all new messages. An ordered consumer keeps its position in the client, like a log reader.
func subscribe(js jetstream.JetStream, take func()) {
	ctx, stop := context.WithTimeout(context.Background(), answerTime)
	defer stop()
	consumer, err := js.OrderedConsumer(ctx, stream, jetstream.OrderedConsumerConfig{
		DeliverPolicy: jetstream.DeliverNewPolicy,
	})
	must(err)
	_, err = consumer.Consume(func(jetstream.Msg) { take() })
	must(err)
}

// follow runs many subscribers on the subject, which is cheaper than reading the stream. It prints the total deliveries
// for each line of input.
func follow(connections []*nats.Conn) {
	var delivered atomic.Int64
	for i := range *subscribers {
		connection := connections[i%len(connections)]
		_, err := connection.Subscribe(subject, func(*nats.Msg) { delivered.Add(1) })
		must(err)
		must(connection.Flush())
	}
	say(map[string]any{"delivered": 0})
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		say(map[string]any{"delivered": delivered.Load()})
	}
}

// deliver sends one message at a time and measures until it arrives at a subscriber.
func deliver(producer, consumer jetstream.JetStream) {
	arrived := make(chan time.Time, 1)
	subscribe(consumer, func() { arrived <- time.Now() })
	// A new consumer sometimes misses the first message, so the clock starts only after one has arrived and no more follow.
	for isLive, began := false, time.Now(); !isLive; {
		if time.Since(began) > answerTime {
			must(fmt.Errorf("the consumer of NATS has received nothing for %s", answerTime))
		}
		send(producer)
		for hasArrived(arrived) {
			isLive = true
		}
	}
	var latencies []float64
	failed := 0
	start := time.Now()
	for time.Since(start).Seconds() < *seconds {
		began := time.Now()
		if !send(producer) {
			failed++
			continue
		}
		select {
		case at := <-arrived:
			latencies = append(latencies, milliseconds(at.Sub(began)))
		case <-time.After(answerTime):
			must(fmt.Errorf("NATS has stored record %d, but has not delivered it", len(latencies)))
		}
	}
	report(latencies, failed, time.Since(start))
}

func report(latencies []float64, failed int, took time.Duration) {
	sort.Float64s(latencies)
	say(map[string]any{
		"ok": len(latencies), "failed": failed, "seconds": took.Seconds(),
		"p50Ms": quantile(latencies, 0.5), "p99Ms": quantile(latencies, 0.99), "p999Ms": quantile(latencies, 0.999),
	})
}

func milliseconds(took time.Duration) float64 {
	return float64(took.Microseconds()) / 1000
}

func quantile(sorted []float64, share float64) float64 {
	if len(sorted) == 0 {
		return 0
	}
	return sorted[min(len(sorted)-1, int(share*float64(len(sorted))))]
}

func say(what map[string]any) {
	text, err := json.Marshal(what)
	must(err)
	fmt.Println(string(text))
}

func must(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
