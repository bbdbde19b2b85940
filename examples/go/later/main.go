package main

import (
	"context"
	"fmt"
	"log"
	"time"

	synod "synod.dev/client"
	"synod.dev/client/generated"
)

func main() {
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	client, err := synod.New([]string{"http://localhost:8080", "http://localhost:8081"})
	check(err)
	check(client.CreateTopic(ctx, "reminders", generated.TopicSpec{}))

	receipt, err := client.ProduceLater(ctx, "reminders", synod.Text("your tea is ready"), synod.After(2*time.Second))
	check(err)
	fmt.Println("due at", receipt.At) // the cluster keeps the record until then, even if this program ends

	check(client.Work(ctx, "reminders", synod.WorkOptions{Group: "mailer"}, func(_ context.Context, reminder *synod.GroupRecord) error {
		fmt.Println(string(reminder.Value))
		stop()
		return nil
	}))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
