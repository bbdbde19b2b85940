package main

import (
	"context"
	"fmt"
	"time"

	"synod.dev/client"
)

// farCount is more than a page.
const farCount = 101

func schedules(ctx context.Context, client *synod.Client) {
	check(client.CreateTopic(ctx, "later", partitions(1)))
	later := client.Schedules("later")
	records := client.Subscribe("later", synod.SubscribeOptions{})
	defer records.Close()

	soon := must(client.ProduceLater(ctx, "later", synod.Text("soon").WithKey("ada"), synod.After(200500*time.Microsecond)))
	record := must(records.Next(ctx))
	same([]any{*record.Key, string(record.Value), record.Timestamp.Before(soon.At)}, []any{"ada", "soon", false})
	same(must(later.Cancel(ctx, soon.Schedule)), false)

	once := synod.ScheduleOptions{IdempotencyKey: "once"}
	for _, isDuplicate := range []bool{false, true} {
		same(must(later.Put(ctx, "a:yearly@b", synod.JSON(7), synod.Cron("0 9 1 1 *", "Asia/Tokyo"), once)).Duplicate, isDuplicate)
	}
	yearly := must(later.Get(ctx, "a:yearly@b"))
	same([]any{*yearly.Cron, *yearly.TimeZone, yearly.Value, yearly.At.Hour()}, []any{"0 9 1 1 *", "Asia/Tokyo", 7.0, 0})

	far := time.Date(time.Now().Year()+2, 1, 31, 9, 0, 0, 1, time.UTC)
	for range farCount {
		same(must(client.ProduceLater(ctx, "later", synod.Text("far"), synod.At(far))).At.Unix(), far.Unix())
	}
	places := map[string]int{}
	for schedule, err := range later.List(ctx) {
		check(err)
		places[schedule.Name] = len(places) + 1
	}
	same([]int{places["a:yearly@b"], len(places)}, []int{1, farCount + 1})

	must(later.Run(ctx, "a:yearly@b"))
	same(string(must(records.Next(ctx)).Value), "7")
	same(must(later.Cancel(ctx, "a:yearly@b")), true)
	same(must(later.Get(ctx, "a:yearly@b")) == nil, true)
	_, err := later.Cancel(ctx, "unknown")
	contains(fmt.Sprint(err), "schedule-not-found")
	_, err = later.Cancel(ctx, "..")
	contains(fmt.Sprint(err), "not the name of a schedule")
}

func lostResponse(ctx context.Context, stub *synod.Client) {
	same(must(stub.ProduceLater(ctx, "lossy", synod.Text("a"), synod.After(time.Second))).Duplicate, true)
	same(must(stub.Schedules("lossy").Cancel(ctx, "a")), true)
	_, err := stub.Schedules("lossy").Run(ctx, "a")
	same(fmt.Sprintf("%T", err), "*synod.NoResponse")
}
