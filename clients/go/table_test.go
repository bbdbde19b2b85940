package synod

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coder/websocket"
)

// A real broker cannot be made to trim ahead of a table on demand.
func TestATableLoadsAllPagesAndLoadsAgainAfterATrim(t *testing.T) {
	var hasTrimmed atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(writer http.ResponseWriter, request *http.Request) {
		if request.URL.Path != "/v1/ws" {
			key, more := "b", ""
			if !request.URL.Query().Has("pageToken") && !hasTrimmed.Load() {
				key, more = "a", `,"nextPageToken":"more"`
			}
			fmt.Fprintf(writer, `{"records":[{"offset":0,"timestamp":%q,"key":%q,"text":""}],"cursor":"c"%s}`, today, key, more)
			return
		}
		socket, err := websocket.Accept(writer, request, &websocket.AcceptOptions{Subprotocols: []string{subprotocol}})
		if err != nil {
			return
		}
		defer socket.CloseNow()
		_, _, _ = socket.Read(request.Context())
		if !hasTrimmed.Swap(true) {
			frame, _ := encodeFrame(map[string]any{"type": "reset", "lost": 1})
			_ = socket.Write(request.Context(), websocket.MessageBinary, frame)
		}
		_, _, _ = socket.Read(request.Context())
	}))
	defer server.Close()
	changes := make(chan string, 10)
	table, err := clientOf(t, server.URL).Table(t.Context(), "t", TableOptions{OnChange: func(key string, record *Record) {
		changes <- fmt.Sprint(key, " ", record)
	}})
	if err != nil {
		t.Fatal(err)
	}
	defer table.Close()
	select {
	case change := <-changes:
		if records, err := table.Snapshot(); change != "a <nil>" || len(records) != 1 || records["b"].Key == nil {
			t.Fatal(change, records, err)
		}
	case <-time.After(30 * time.Second):
		t.Fatal("The table did not change.")
	}
}
