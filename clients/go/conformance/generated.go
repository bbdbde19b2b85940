package main

import (
	"context"

	"synod.dev/client"
	"synod.dev/client/generated"
)

// generatedAPI calls the operations that only the generated API has.
func generatedAPI(ctx context.Context, client *synod.Client, stubURL string) {
	api := client.API()
	host, hour := "/host", "1h"
	check(client.CreateTopic(ctx, "logs", partitions(1)))

	body := []any{map[string]string{"host": "a"}, map[string]string{"host": "é"}}
	lines := must(api.ProduceLinesWithResponse(ctx, "logs", &generated.ProduceLinesParams{Key: &host}, body))
	same(int(lines.JSON201.Accepted), 2)
	now := must(api.ProduceRecordWithResponse(ctx, "logs", nil, "a"))
	same(*now.JSON201.Offset, int64(2))
	delayed := &generated.ProduceRecordParams{Delay: &hour}
	later := must(api.ProduceRecordWithResponse(ctx, "logs", delayed, "a"))
	assert(later.JSON202.Schedule != nil, "The schedule has no name.")

	webhook := must(api.PutWebhookWithResponse(ctx, "logs", "shop", nil, generated.WebhookSpec{Url: stubURL + "/hook"}))
	contains(*webhook.JSON201.Secret, "whsec_")
	same(must(api.TestWebhookWithResponse(ctx, "logs", "shop")).JSON200.Delivered, true)
	must(api.DeleteWebhookWithResponse(ctx, "logs", "shop"))
}
