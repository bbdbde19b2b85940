// The cases of clients/CONFORMANCE.md, for the Go client. Arguments: the brokers' URLs, with commas, and the stub's.
package main

import (
	"context"
	"log"
	"os"
	"strings"

	"synod.dev/client"
)

func main() {
	if len(os.Args) >= 6 && os.Args[1] == "worker" {
		runWorker(os.Args[2:])
		return
	}
	if len(os.Args) == 5 && os.Args[1] == "caller" {
		runCaller(os.Args[2:])
		return
	}
	if len(os.Args) != 3 {
		log.Fatal("Arguments: the brokers' URLs, with commas, and the stub's.")
	}
	urls := strings.Split(os.Args[1], ",")
	client, err := synod.New(urls)
	if err != nil {
		log.Fatal(err)
	}
	stub := must(synod.New(os.Args[2:]))
	ctx := context.Background()
	records := &recordCases{client: client, urls: urls}
	report("create", func() { records.create(ctx) })
	report("raw-bytes", func() { records.rawBytes(ctx) })
	report("batch", func() { records.batch(ctx) })
	report("shared-requests", func() { sharedCalls(ctx, client) })
	report("page", func() { records.page(ctx) })
	report("stream", func() { records.stream(ctx) })
	report("subscribe", func() { records.subscribe(ctx) })
	report("hard-json", func() { hardJSON(ctx, client) })
	report("binary-keys", func() { binaryKeys(ctx, client) })
	report("keys", func() { keys(ctx, client) })
	report("traces", func() { traces(ctx, client) })
	report("schedules", func() { schedules(ctx, client) })
	report("generated", func() { generatedAPI(ctx, client, os.Args[2]) })
	report("table", func() { table(ctx, must(synod.New(urls))) })
	report("ends", func() { ends(ctx, client) })
	report("resume", func() { resume(ctx, client) })
	ask(deed{Event: "start-all"})
	report("not-found", func() { notFound(ctx, client) })
	report("conflict", func() { conflict(ctx, client) })
	report("too-large", func() { tooLarge(ctx, client) })
	report("unavailable", func() { unavailable(ctx, urls) })
	report("odd-text", func() { oddText(ctx, client) })
	report("page-wait", func() { pageWait(ctx, client) })
	report("batches", func() { batches(ctx, client) })
	report("ingest", func() { ingest(ctx, must(synod.New(urls))) })
	report("wrong-port", func() { wrongPort(ctx, urls) })
	report("broken-stream", func() { brokenStream(ctx, stub) })
	report("large-frame", func() { largeFrame(ctx, stub) })
	report("lost-response", func() { lostResponse(ctx, stub) })
}
