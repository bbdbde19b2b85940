package synod

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coder/websocket"
)

func TestSubscriptionsThatNobodyReadsShareSocketsWhichCloseWithTheLastOne(t *testing.T) {
	var socketCount atomic.Int64
	closed := make(chan struct{}, 100)
	server := httptest.NewServer(http.HandlerFunc(func(writer http.ResponseWriter, request *http.Request) {
		conn, err := websocket.Accept(writer, request, &websocket.AcceptOptions{Subprotocols: []string{subprotocol}})
		if err != nil {
			return
		}
		defer conn.CloseNow()
		socketCount.Add(1)
		for {
			_, message, err := conn.Read(t.Context())
			if err != nil {
				closed <- struct{}{}
				return
			}
			asked, _ := decodeFrame(message)
			for offset := 0; asked.Type == "subscribe" && offset < 5; offset++ {
				record := map[string]any{"offset": offset, "timestamp": today}
				frame, _ := encodeFrame(map[string]any{"type": "records", "sid": asked.SID, "records": []any{record}})
				_ = conn.Write(t.Context(), websocket.MessageBinary, frame)
			}
		}
	}))
	defer server.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	client := clientOf(t, server.URL)
	subscriptions := make([]*Subscription, subscriptionsMax+1)
	for index := range subscriptions {
		subscriptions[index] = client.Subscribe("t", SubscribeOptions{})
		if record, err := subscriptions[index].Next(ctx); err != nil || record.Offset != 0 {
			t.Fatal(record, err)
		}
	}
	if socketCount.Load() != 2 {
		t.Fatal(socketCount.Load(), "sockets")
	}
	for _, each := range subscriptions {
		each.Close()
	}
	for range 2 {
		select {
		case <-closed:
		case <-ctx.Done():
			t.Fatal("A socket stayed open.")
		}
	}
}

func TestManyCallersShareTheCallsAndTheBackoffOfAFailingTokenFunction(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		access := newAccess()
		access.ask = func(context.Context) (string, error) { return "", errors.New("boom") }
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		var callers sync.WaitGroup
		for range 50 {
			callers.Go(func() {
				for sleep(ctx, backoffFirst) {
					_, _ = access.newerThan(ctx, 0)
				}
			})
		}
		callers.Wait()
		if count := access.askCount.Load(); count < 10 || count > 35 {
			t.Fatal(count, "calls in a minute")
		}
	})
}
