package main

import (
	"bytes"
	"context"
	"strings"

	"synod.dev/client"
	"synod.dev/client/generated"
)

// generatedAPI calls the operations that only the generated API has, and whose bodies are not plain JSON.
func generatedAPI(ctx context.Context, client *synod.Client, stubURL string) {
	api := client.API()
	origin, host, hour := "a test", "/host", "1h"
	spec := partitions(1)
	check(client.CreateTopic(ctx, "logs", spec))
	spec.Config = &generated.TopicConfigChange{Origin: &origin}
	check(client.CreateTopic(ctx, "logs-copy", spec))

	body := strings.NewReader("{\"host\":\"a\"}\n{\"host\":\"é\"}\n")
	lines := must(api.ProduceLinesWithBodyWithResponse(ctx, "logs", &generated.ProduceLinesParams{Key: &host}, "application/x-ndjson", body))
	same(int(lines.JSON201.Stored), 2)
	now := must(api.ProduceRecordWithBodyWithResponse(ctx, "logs", nil, "text/plain", strings.NewReader("a")))
	same(*now.JSON201.Offset, int64(2))
	delayed := &generated.ProduceRecordParams{Delay: &hour}
	later := must(api.ProduceRecordWithBodyWithResponse(ctx, "logs", delayed, "text/plain", strings.NewReader("a")))
	assert(later.JSON202.Schedule != "", "The schedule has no name.")

	segments := bytes.NewReader(must(api.ReadCopyWithResponse(ctx, "logs", 0, nil)).Body)
	copied := must(api.AppendCopyWithBodyWithResponse(ctx, "logs-copy", 0, nil, "application/vnd.synod.copy", segments))
	same(copied.JSON200.NextOffset, int64(3))

	webhook := must(api.PutWebhookWithResponse(ctx, "logs", "shop", generated.WebhookSpec{Url: stubURL + "/hook"}))
	contains(*webhook.JSON201.Secret, "whsec_")
	same(must(api.TestWebhookWithResponse(ctx, "logs", "shop")).JSON200.Delivered, true)
	must(api.DeleteWebhookWithResponse(ctx, "logs", "shop"))
}
