package synod

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

const passing = `{"code":"no-leader","status":503,"retryable":true,"sideEffects":"none","retryAfterMs":1}`

// answering starts a broker with a scripted response to its nth request (from 1). A nil response breaks the connection.
func answering(t *testing.T, answer func(count int64, keys string) (int, string)) (string, *atomic.Int64) {
	t.Helper()
	var count atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(writer http.ResponseWriter, request *http.Request) {
		_, _ = io.ReadAll(request.Body)
		status, body := answer(count.Add(1), request.Header.Get("Idempotency-Key"))
		if status == 0 {
			panic(http.ErrAbortHandler)
		}
		writer.Header().Set("Content-Type", "application/json")
		writer.WriteHeader(status)
		_, _ = io.WriteString(writer, body)
	}))
	t.Cleanup(server.Close)
	return server.URL, &count
}

func clientOf(t *testing.T, urls ...string) *Client {
	t.Helper()
	client, err := New(urls)
	if err != nil {
		t.Fatal(err)
	}
	return client
}

func TestAProduceIsSentAgainWithTheSameKeyAfterAConnectionThatBroke(t *testing.T) {
	var keys []string
	url, _ := answering(t, func(count int64, key string) (int, string) {
		keys = append(keys, key)
		if count == 1 {
			return 0, ""
		}
		return 201, `{"results":[{"topic":"t","partition":0,"offset":7,"timestamp":"2026-01-31T12:00:00Z","duplicate":true}]}`
	})
	receipts, err := clientOf(t, url).Produce(t.Context(), "t", []NewRecord{Text("x")}, ProduceOptions{})
	if err != nil || *receipts[0].Offset != 7 {
		t.Fatalf("%v %v", receipts, err)
	}
	if len(keys) < 2 || keys[0] == "" || keys[0] != keys[len(keys)-1] {
		t.Fatalf("keys %v", keys)
	}
}

func TestACallThatMayNotBeSentTwiceIsNotSentAgainAfterAConnectionThatBroke(t *testing.T) {
	url, count := answering(t, func(int64, string) (int, string) { return 0, "" })
	_, err := clientOf(t, url).API().DrainBrokerWithResponse(t.Context(), "a")
	var noResponse *NoResponse
	if !errors.As(err, &noResponse) || !noResponse.WasSent || count.Load() != 1 {
		t.Fatalf("%v after %d", err, count.Load())
	}
}

func TestNothingIsSentAgainBehindTheBackOfTheClient(t *testing.T) {
	// On a reused connection, net/http would retry by itself when the second response breaks off.
	url, count := answering(t, func(count int64, _ string) (int, string) {
		return []int{201, 0, 503}[min(count, 3)-1], []string{`{"results":[{}]}`, "", passing}[min(count, 3)-1]
	})
	client := clientOf(t, url)
	records := []NewRecord{Text("a")}
	if _, err := client.Produce(t.Context(), "t", records, ProduceOptions{}); err != nil {
		t.Fatal(err)
	}
	_, err := client.Produce(WithMaxTries(t.Context(), 1), "t", records, ProduceOptions{})
	var silence *NoResponse
	if !errors.As(err, &silence) || !silence.WasSent || count.Load() != 2 {
		t.Fatalf("%v %d", err, count.Load())
	}
}

func TestACallThatMayNotBeSentTwiceIsNotSentAgainWhenAProxyGaveUp(t *testing.T) {
	first, firstCount := answering(t, func(int64, string) (int, string) { return 504, "<h1>Gateway timeout</h1>" })
	second, secondCount := answering(t, func(int64, string) (int, string) { return 202, `{}` })
	client := clientOf(t, first, second)
	_, err := client.API().DrainBrokerWithResponse(t.Context(), "a")
	if err == nil || firstCount.Load() != 1 || secondCount.Load() != 0 {
		t.Fatalf("%v %d %d", err, firstCount.Load(), secondCount.Load())
	}
	// The next call must not start at the broker that failed.
	if _, err := client.API().DrainBrokerWithResponse(t.Context(), "a"); err != nil || firstCount.Load() != 1 {
		t.Fatalf("%v %d", err, firstCount.Load())
	}
}

func TestACallGoesOnAtTheNextBrokerWhenTheProblemSaysThatItIsSafe(t *testing.T) {
	first, firstCount := answering(t, func(int64, string) (int, string) { return 503, passing })
	second, secondCount := answering(t, func(int64, string) (int, string) { return 202, `{}` })
	_, err := clientOf(t, first, second).API().DrainBrokerWithResponse(t.Context(), "a")
	if err != nil || firstCount.Load() != 1 || secondCount.Load() != 1 {
		t.Fatalf("%v %d %d", err, firstCount.Load(), secondCount.Load())
	}
}

func TestAProblemThatIsNotRetryableIsNotSentAgain(t *testing.T) {
	url, count := answering(t, func(int64, string) (int, string) {
		return 404, `{"code":"topic-not-found","status":404,"hint":"Create it.","sideEffects":"none","retryable":false}`
	})
	_, err := clientOf(t, url).API().GetTopicWithResponse(t.Context(), "t", nil)
	var problem *Problem
	if !errors.As(err, &problem) || problem.Hint != "Create it." || count.Load() != 1 {
		t.Fatalf("%v after %d", err, count.Load())
	}
}

func TestTheLastProblemSaysThatSideEffectsArePossibleWhenATryBeforeItWasUnclear(t *testing.T) {
	url, _ := answering(t, func(count int64, _ string) (int, string) {
		if count == 1 {
			return 504, `{"code":"outcome-unknown","status":504,"sideEffects":"possible","retryable":false}`
		}
		return 503, passing
	})
	ctx := WithMaxTries(context.Background(), 2)
	_, err := clientOf(t, url).Produce(ctx, "t", []NewRecord{Text("x")}, ProduceOptions{})
	var problem *Problem
	if !errors.As(err, &problem) || problem.Code != "no-leader" || !problem.SideEffectsPossible() {
		t.Fatal(err)
	}
}

func TestAPageOfAProxyIsAProblemWithItsStatus(t *testing.T) {
	url, _ := answering(t, func(int64, string) (int, string) { return 502, "<h1>Bad gateway</h1>" })
	_, err := clientOf(t, url).API().GetClusterWithResponse(WithMaxTries(t.Context(), 1))
	var problem *Problem
	if !errors.As(err, &problem) || problem.Status != 502 || problem.Code != CodeUnexpectedResponse {
		t.Fatal(err)
	}
}

func TestStreamsTakeNoRoom(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(writer http.ResponseWriter, request *http.Request) {
		if !strings.HasSuffix(request.URL.Path, "/stream") {
			return
		}
		writer.Header().Set("Content-Type", "application/x-ndjson")
		writer.WriteHeader(http.StatusOK)
		_ = http.NewResponseController(writer).Flush()
		<-request.Context().Done()
	}))
	defer server.Close()
	client := clientOf(t, server.URL)
	for range callsMax {
		response, err := client.API().StreamTopic(t.Context(), "t", nil)
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
	}
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Second)
	defer cancel()
	if _, err := client.API().GetTopic(ctx, "t", nil); err != nil {
		t.Fatal(err)
	}
}

func TestJSONIsSentByteForByte(t *testing.T) {
	raw := `{"b": 1,  "a": "<é>"}`
	body, err := batchBody([]NewRecord{JSON(json.RawMessage(raw))})
	if err != nil || !strings.Contains(string(body), raw) {
		t.Fatalf("%s %v", body, err)
	}
}

func TestWhatIsNoUTF8IsRefused(t *testing.T) {
	for _, record := range []NewRecord{
		Text("\xff"),
	} {
		if _, err := batchBody([]NewRecord{record}); err == nil {
			t.Errorf("%+v", record)
		}
	}
}

func TestTheTimeThatABrokerIsAskedToWaitIsKnown(t *testing.T) {
	for query, wanted := range map[string]time.Duration{
		"":                      0,
		"?wait=20s":             20 * time.Second,
		"?limit=1&wait=500ms":   500 * time.Millisecond,
		"?wait=0m7s":            7 * time.Second,
		"?wait=3600s&from=late": waitMax,
		"?wait=soon":            0,
	} {
		asked, err := url.Parse("http://broker/v1/topics/t/records" + query)
		if err != nil || waitOf(asked) != wanted {
			t.Errorf("%s: %v %v", query, waitOf(asked), err)
		}
	}
}
