package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"synod.dev/client"
)

// runCaller takes URLS TOPIC ACTION. See "The caller" in clients/CONFORMANCE-ACCESS.md.
func runCaller(args []string) {
	sayEnd(call(context.Background(), args[0], args[1], args[2]))
}

func call(ctx context.Context, urls, topic, action string) error {
	options := []synod.Option{synod.WithAPIKey(os.Getenv("KEY")), synod.WithCAFile(os.Getenv("CA_FILE"))}
	options = append(options, synod.WithCertificate(os.Getenv("CERT_FILE"), os.Getenv("KEY_FILE")))
	if os.Getenv("TOKENS") != "" {
		options = append(options, synod.WithToken(tokensOf(bufio.NewScanner(os.Stdin))))
	}
	client, err := synod.New(strings.Split(urls, ","), options...)
	if err != nil {
		return err
	}
	log.Printf("%+v %#v", client, client)
	record, selection := synod.Text("a"), synod.Selection{}
	if key := os.Getenv("RECORD_KEY"); key != "" {
		record, selection.Keys = record.WithKey(key), []string{key}
	}
	switch action {
	case "work":
		return client.Work(ctx, topic, synod.WorkOptions{Group: "g"}, func(_ context.Context, record *synod.GroupRecord) error {
			fmt.Println("record", record.Offset)
			return nil
		})
	case "feed":
		for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
			receipts, err := client.Produce(ctx, topic, []synod.NewRecord{synod.Text(lines.Text())}, synod.ProduceOptions{})
			if err != nil {
				return err
			}
			fmt.Println("record", *receipts[0].Offset)
		}
		return nil
	case "token":
		token, err := client.CreateToken(ctx, synod.TokenSpec{Grants: []string{"read:" + topic}, Subject: "ada", ExpiresIn: 10 * time.Minute})
		if err == nil {
			fmt.Println("created", token.Token, token.ExpiresAt.Format(time.RFC3339))
		}
		return err
	case "follow":
		var readers sync.WaitGroup
		for part := range strings.SplitSeq(os.Getenv("FEEDS"), ",") {
			readers.Go(func() { followFeed(ctx, client, part) })
		}
		readers.Wait()
		return nil
	case "subscribe":
		for record, err := range client.Subscribe(topic, synod.SubscribeOptions{Selection: selection}).Records(ctx) {
			if err != nil {
				return err
			}
			fmt.Println("record", record.Offset)
		}
		return errors.New("the subscription ended")
	}
	count, _ := strconv.Atoi(os.Getenv("COUNT"))
	for range max(count, 1) {
		records := []synod.NewRecord{record}
		if _, err := client.Produce(synod.WithMaxTries(ctx, 3), topic, records, synod.ProduceOptions{}); err != nil {
			return err
		}
	}
	return nil
}

func followFeed(ctx context.Context, client *synod.Client, feed string) {
	topic, key, _ := strings.Cut(feed, "/")
	for record, err := range client.Subscribe(topic, synod.SubscribeOptions{Selection: synod.Selection{Keys: []string{key}}}).Records(ctx) {
		var problem *synod.Problem
		if errors.As(err, &problem) {
			fmt.Println("failed", key, problem.Code)
			return
		}
		check(err)
		fmt.Println("record", record.Offset)
	}
}

func tokensOf(lines *bufio.Scanner) func(context.Context) (string, error) {
	return func(context.Context) (string, error) {
		fmt.Println("token")
		if !lines.Scan() || lines.Text() == "throw" {
			return "", errBoom
		}
		return lines.Text(), nil
	}
}
