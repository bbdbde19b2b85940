package synod

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"runtime"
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

func TestEveryOddEndOfAHandlerFailsItsRecord(t *testing.T) {
	for expected, end := range map[string]func() error{
		`panic at group_test.go:\d+: boom"`:      func() error { panic("boom") },
		`panic at group_test.go:\d+ .* nil map"`: func() error { map[int]int(nil)[0]++; return nil },
		`runtime.Goexit at group_test.go:\d+"`:   func() error { runtime.Goexit(); return nil },
		`A nil \*synod.Panic was returned`:       func() error { return (*Panic)(nil) },
		`mail .* boom","park":true`:              func() error { return fmt.Errorf("mail: %w", Permanent(errors.New("boom"))) },
	} {
		ack := firstAck(t, today, func(context.Context, *GroupRecord) error { return end() })
		if !regexp.MustCompile(`"failed":\[{"record":"0@7","reason":"` + expected).MatchString(ack) {
			t.Error(expected, ack)
		}
	}
}

type cyclicError struct{}

func (cyclicError) Error() string   { return "again" }
func (e cyclicError) Unwrap() error { return e }

type brokenError struct{ error }

func TestAReasonDescribesAnyError(t *testing.T) {
	boom := errors.New("boom")
	deep := boom
	for depth := range 9 {
		deep = fmt.Errorf("step %d: %w", depth, deep)
	}
	for expected, err := range map[string]error{
		"load <- *fs.PathError: open a <- boom": fmt.Errorf("load: %w", &fs.PathError{Op: "open", Path: "a", Err: boom}),
		strings.Repeat("€", 64) + " <- boom":    fmt.Errorf("%s: %w", strings.Repeat("€", 100), boom),
		"step 8 <- step 7 <- step 6 <- boom":    deep,
		"boom <- two lines?":                    errors.Join(boom, errors.New("two\n\tlines\xff")),
		"The error has no message.":             errors.New(""),
		"synod.cyclicError":                     cyclicError{},
		"synod.brokenError (its methods panic)": brokenError{},
		"permanent failure":                     Permanent(nil),
	} {
		if reason, _ := explain(err); !strings.HasPrefix(reason, expected) || len(reason) > reasonBytesMax {
			t.Errorf("got %q, want %q", reason, expected)
		}
	}
}

func TestWrongOptionsFailBeforeTheClientConnects(t *testing.T) {
	client := clientOf(t, "http://127.0.0.1:1")
	handler := func(context.Context, []*GroupRecord) error { return nil }
	for name, options := range map[string]WorkBatchOptions{
		"Group":       {},
		"Concurrency": {Group: "g", Concurrency: 1_001},
		"Limit":       {Group: "g", Limit: -1},
		"Wait":        {Group: "g", Wait: time.Hour},
		"StopTimeout": {Group: "g", StopTimeout: -1},
	} {
		if err := client.WorkBatch(t.Context(), "t", options, handler); !strings.Contains(fmt.Sprint(err), name) {
			t.Error(name, err)
		}
	}
	if client.Work(t.Context(), "t", WorkOptions{Group: "g"}, nil) == nil {
		t.Error("a nil handler was accepted")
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
