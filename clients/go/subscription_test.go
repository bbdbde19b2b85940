package synod

import (
	"context"
	"maps"
	"math"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"
)

const today = "2026-01-31T12:00:00Z"

// recording starts a broker that sends each subscription one record per given time, at the offsets 0, 2, 4 and so on.
func recording(t *testing.T, timestamps ...string) string {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(writer http.ResponseWriter, request *http.Request) {
		socket, err := websocket.Accept(writer, request, &websocket.AcceptOptions{Subprotocols: []string{subprotocol}})
		if err != nil {
			return
		}
		defer socket.CloseNow()
		if _, _, err := socket.Read(request.Context()); err != nil {
			return
		}
		records := []map[string]any{}
		for index, timestamp := range timestamps {
			record := map[string]any{"topic": "t", "partition": 0, "offset": 2 * index, "timestamp": timestamp}
			records = append(records, record)
		}
		frame, _ := encodeFrame(map[string]any{"type": "records", "cursor": "c", "records": records})
		_ = socket.Write(request.Context(), websocket.MessageBinary, frame)
		_, _, _ = socket.Read(request.Context())
	}))
	t.Cleanup(server.Close)
	return server.URL
}

func TestAConsumerThatNeverWaitsForLongGetsToABrokerThatIsSlowToGreet(t *testing.T) {
	target, err := url.Parse(recording(t, today))
	if err != nil {
		t.Fatal(err)
	}
	proxy := httputil.NewSingleHostReverseProxy(target)
	slow := httptest.NewServer(http.HandlerFunc(func(writer http.ResponseWriter, request *http.Request) {
		time.Sleep(300 * time.Millisecond)
		proxy.ServeHTTP(writer, request)
	}))
	defer slow.Close()
	subscription := clientOf(t, slow.URL).Subscribe("t", SubscribeOptions{})
	defer subscription.Close()
	for range 80 {
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		_, err = subscription.Next(ctx)
		cancel()
		if err == nil {
			return
		}
	}
	t.Fatal(err)
}

func TestASubscriptionThatNeverBeganHasThePositionsThatItWasGiven(t *testing.T) {
	given := map[int]int64{0: 17, 1: 12}
	subscription := clientOf(t, "http://127.0.0.1:1").Subscribe("t", SubscribeOptions{Positions: given})
	if !maps.Equal(subscription.Positions(), given) {
		t.Fatal(subscription.Positions())
	}
}

func TestASubscriptionReadsAcrossAGap(t *testing.T) {
	subscription := clientOf(t, recording(t, today, today)).Subscribe("t", SubscribeOptions{})
	defer subscription.Close()
	for _, offset := range []int64{0, 2} {
		if record, err := subscription.Next(t.Context()); err != nil || record.Offset != offset {
			t.Fatal(record, err)
		}
	}
}

func TestCreditMayBeForAnyNumberOfRecords(t *testing.T) {
	subscription := clientOf(t, recording(t, today)).Subscribe("t", SubscribeOptions{Credit: Credit{Records: math.MaxInt}})
	defer subscription.Close()
	if _, err := subscription.Next(t.Context()); err != nil {
		t.Fatal(err)
	}
}

func TestASubscriptionEndsWithThePlaceOfARecordThatGoDoesNotTake(t *testing.T) {
	url := recording(t, today, "+010000-01-01T04:59:59.000Z")
	subscription := clientOf(t, url).Subscribe("t", SubscribeOptions{})
	defer subscription.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Second)
	defer cancel()
	if _, err := subscription.Next(ctx); err != nil {
		t.Fatal(err)
	}
	if _, err := subscription.Next(ctx); err == nil || !strings.Contains(err.Error(), "record 2 of partition 0") {
		t.Fatal(err)
	}
}

func TestARecordThatIsKeptKeepsNothingElseOfItsFrame(t *testing.T) {
	record := map[string]any{"topic": "t", "offset": 0, "timestamp": today, "size": 1}
	message, err := encodeFrame(map[string]any{"type": "records", "records": []any{record}})
	if err != nil {
		t.Fatal(err)
	}
	message = append(message, 'a')
	frame, err := decodeFrame(message)
	if err != nil {
		t.Fatal(err)
	}
	message[len(message)-1] = 'b'
	if value := string(frame.records[0].record.Value); value != "a" {
		t.Fatalf("the value is a part of the frame: %s", value)
	}
}
