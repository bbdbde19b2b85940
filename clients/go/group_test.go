package synod

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"
)

// firstAck runs a worker against a broker that reports a trim and then leases one record.
func firstAck(t *testing.T, timestamp string, handler Handler) string {
	t.Helper()
	ctx, stop := context.WithTimeout(t.Context(), 30*time.Second)
	defer stop()
	acks := make(chan string, 1)
	server := httptest.NewServer(http.HandlerFunc(func(writer http.ResponseWriter, request *http.Request) {
		socket, err := websocket.Accept(writer, request, &websocket.AcceptOptions{Subprotocols: []string{subprotocol}})
		if err != nil {
			return
		}
		defer socket.CloseNow()
		send := func(text string) {
			frame, _ := encodeFrame(json.RawMessage(text))
			_ = socket.Write(t.Context(), websocket.MessageBinary, frame)
		}
		send(`{"type":"subscribed","mode":"queue","leaseMs":90000}`)
		send(`{"type":"reset","lost":7}`)
		send(`{"type":"records","delivery":"D","leaseMs":90000,"records":[{"offset":7,"timestamp":"` + timestamp + `"}]}`)
		for {
			switch _, frame, err := socket.Read(t.Context()); {
			case err != nil:
				return
			case strings.Contains(string(frame), `"ack"`):
				acks <- string(frame)
				stop()
			case strings.Contains(string(frame), `"unsubscribe"`):
				send(`{"type":"end"}`)
			}
		}
	}))
	defer server.Close()
	client, _ := New([]string{server.URL}, WithLogger(slog.New(slog.DiscardHandler)))
	if err := client.Work(ctx, "t", WorkOptions{Group: "g"}, handler); err != nil || len(acks) == 0 {
		t.Fatal("the worker ended without an ack:", err)
	}
	return <-acks
}

func TestAPanicFailsItsRecord(t *testing.T) {
	ack := firstAck(t, today, func(context.Context, *GroupRecord) error { panic("boom") })
	if !strings.Contains(ack, `"failed":[{"record":"0@7","reason":"panic: boom`) {
		t.Fatal(ack)
	}
}

func TestAnUndecodableRecordFailsWithoutItsHandler(t *testing.T) {
	ack := firstAck(t, "+010000-01-01T04:59:59.000Z", func(context.Context, *GroupRecord) error { return nil })
	if !strings.Contains(ack, "record 7 of partition 0 cannot be decoded") {
		t.Fatal(ack)
	}
}

func TestOnlyAReusedKeyCountsAsADuplicateOutput(t *testing.T) {
	const reused = `{"code":"idempotency-key-reused","partition":2}`
	for body, isAccepted := range map[string]bool{
		reused: true,
		`{"code":"partial-append","results":[{"problem":` + reused + `},{"partition":1}]}`:                  true,
		`{"code":"partial-append","results":[{"problem":` + reused + `},{"problem":{"code":"no-quorum"}}]}`: false,
		`{"code":"producer-fenced"}`: false,
	} {
		url, _ := answering(t, func(int64, string) (int, string) { return http.StatusUnprocessableEntity, body })
		client := clientOf(t, url)
		ack := firstAck(t, today, func(ctx context.Context, record *GroupRecord) error {
			receipt, err := client.ProduceBytes(ctx, "out", nil, BytesOptions{ProduceOptions: ProduceOptions{From: record}})
			if err == nil && (!receipt.Duplicate || receipt.Partition != 2) {
				t.Error(body, receipt)
			}
			return err
		})
		if strings.Contains(ack, `"done"`) != isAccepted {
			t.Error(body, ack)
		}
	}
}
