package main

import (
	"context"
	"strings"

	"synod.dev/client"
	"synod.dev/client/generated"
)

// generatedAPI calls the operations that only the generated API has, and whose bodies are not plain JSON.
func generatedAPI(ctx context.Context, client *synod.Client, stubURL string) {
	api := client.API()
	host, hour := "/host", "1h"
	check(client.CreateTopic(ctx, "logs", partitions(1)))

	body := strings.NewReader("{\"host\":\"a\"}\n{\"host\":\"é\"}\n")
	lines := must(api.ProduceLinesWithBodyWithResponse(ctx, "logs", &generated.ProduceLinesParams{Key: &host}, "application/x-ndjson", body))
	same(int(lines.JSON201.Stored), 2)
	now := must(api.ProduceRecordWithBodyWithResponse(ctx, "logs", nil, "text/plain", strings.NewReader("a")))
	same(*now.JSON201.Offset, int64(2))
	delayed := &generated.ProduceRecordParams{Delay: &hour}
	later := must(api.ProduceRecordWithBodyWithResponse(ctx, "logs", delayed, "text/plain", strings.NewReader("a")))
	assert(later.JSON202.Schedule != "", "The schedule has no name.")

	webhook := must(api.PutWebhookWithResponse(ctx, "logs", "shop", generated.WebhookSpec{Url: stubURL + "/hook"}))
	contains(*webhook.JSON201.Secret, "whsec_")
	same(must(api.TestWebhookWithResponse(ctx, "logs", "shop")).JSON200.Delivered, true)
	must(api.DeleteWebhookWithResponse(ctx, "logs", "shop"))
}
