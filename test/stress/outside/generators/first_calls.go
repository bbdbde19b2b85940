package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"

	api "github.com/GIT_USER_ID/GIT_REPO_ID"
)

const topic, key, group = "orders", "ada", "billing"

func main() {
	ctx := context.Background()
	configuration := api.NewConfiguration()
	configuration.Servers[0].URL = os.Args[1]
	client := api.NewAPIClient(configuration)
	topics, records, values, groups := client.TopicsAPI, client.RecordsAPI, client.ValuesAPI, client.GroupsAPI

	spec := api.TopicSpec{Partitions: api.PtrInt64(1), Config: &api.TopicConfigChange{}}
	spec.Config.SetKeyIndex(true)
	fmt.Println("created", len(must(topics.CreateTopic(ctx, topic).TopicSpec(spec).Execute()).Partitions))
	change := api.TopicChange{Config: &api.TopicConfigChange{}}
	change.Config.SetRetentionMs(3_600_000)
	fmt.Println("changed", must(topics.UpdateTopic(ctx, topic).TopicChange(change).Execute()).Config.GetRetentionMs())

	fmt.Println("produced", *must(records.ProduceRecord(ctx, topic).Body(order(1)).Execute()).Offset)
	fmt.Println("scheduled", *must(records.ProduceRecord(ctx, topic).Body(order(9)).Delay("1h").Execute()).Schedule)
	fmt.Println("lines", must(records.ProduceLines(ctx, topic).RequestBody([]any{order(2), order(3)}).Execute()).Accepted)
	file, writer, _ := os.Pipe()
	fmt.Fprintln(writer, `{"value":{"amount":4}}`)
	writer.Close()
	fmt.Println("ingested", textOf(must(records.IngestRecords(ctx, topic).Body(file).Receipts("false").Execute())))
	fmt.Println("put", *must(values.PutValue(ctx, topic, key).Body(order(5)).Execute()).Offset)
	fmt.Println("got", textOf(must(values.GetValue(ctx, topic, key).Execute())))

	fmt.Print("read")
	for _, record := range must(records.ReadTopic(ctx, topic).From("earliest").Execute()).Records {
		fmt.Print(" ", record.Value.(map[string]any)["amount"])
	}
	fmt.Println()

	fetched := must(groups.FetchRecords(ctx, topic, group).Mode("queue").Wait("30s").Execute())
	fmt.Println("fetched", len(fetched.Records))
	settlement := api.Settlement{Delivery: *fetched.Delivery, Rest: api.PtrString("done")}
	fmt.Println("acknowledged", must(groups.SettleDelivery(ctx, topic, group).Settlement(settlement).Execute()).Settled)
	fmt.Println("fetched", len(must(groups.FetchRecords(ctx, topic, group).Wait("0s").Execute()).Records))

	var failure *api.GenericOpenAPIError
	if _, _, err := topics.GetTopic(ctx, "missing").Execute(); errors.As(err, &failure) {
		fmt.Println("problem", failure.Model().(api.Problem).Code)
	}
}

func order(amount int) map[string]int {
	return map[string]int{"amount": amount}
}

func textOf(file *os.File) string {
	defer os.Remove(file.Name())
	bytes, _ := io.ReadAll(file)
	return strings.TrimSpace(string(bytes))
}

func must[T any](result T, _ *http.Response, err error) T {
	if err != nil {
		panic(err)
	}
	return result
}
