package main

import (
	"context"
	"fmt"
	"sync"

	"synod.dev/client"
)

func sharedCalls(ctx context.Context, client *synod.Client) {
	const topic, callCount, invalid = "shared", 64, 64 + 20
	check(client.CreateTopic(ctx, topic, partitions(3)))
	textOf := func(call, index int) string { return fmt.Sprintf("%d.%d", call, index) }
	var receipts [2 * callCount][]synod.Receipt
	var errs [2 * callCount]error
	for round := range 2 {
		var calls sync.WaitGroup
		for call := round * callCount; call < (round+1)*callCount; call++ {
			records := []synod.NewRecord{synod.Text(textOf(call, 0)).WithKey(fmt.Sprint(call)), synod.Text(textOf(call, 1))}
			if call == invalid {
				records[1] = records[1].OnPartition(99)
			}
			calls.Go(func() { receipts[call], errs[call] = client.Produce(ctx, topic, records, synod.ProduceOptions{}) })
		}
		calls.Wait()
	}

	expected := map[[2]int64]string{}
	options := synod.PageOptions{}
	for call, own := range receipts {
		if call == invalid {
			same(problemOf(errs[call]).SideEffectsPossible(), false)
			continue
		}
		check(errs[call])
		same(len(own), 2)
		for index, receipt := range own {
			expected[[2]int64{receipt.Partition, *receipt.Offset}] = textOf(call, index)
		}
		options.ReadAfter = append(options.ReadAfter, own...)
	}
	stored := map[[2]int64]string{}
	for isUpToDate := false; !isUpToDate; {
		page := must(client.ReadPage(ctx, topic, options))
		for _, record := range page.Records {
			stored[[2]int64{int64(record.Partition), record.Offset}] = string(record.Value)
		}
		options.Cursor, isUpToDate = page.Cursor, page.UpToDate
	}
	same(len(stored), 2*(2*callCount-1))
	same(stored, expected)
}
