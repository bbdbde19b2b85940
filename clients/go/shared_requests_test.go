package synod

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptrace"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

const refusal = `{"code":"invalid-request","status":400,"retryable":false,"sideEffects":"none"}`

type roundTripper func(*http.Request) (*http.Response, error)

func (r roundTripper) RoundTrip(request *http.Request) (*http.Response, error) { return r(request) }

// heldRequest waits for the test to respond. An empty response breaks the connection.
type heldRequest struct {
	*http.Request
	Records []struct {
		Text    string
		Headers map[string]string
	}
	respond chan string
}

// sharingTest runs a client on a fake clock, and fails if one of its goroutines is left at the end.
type sharingTest struct {
	*testing.T
	client   *Client
	requests chan *heldRequest
}

func testSharing(t *testing.T, run func(*sharingTest)) {
	synctest.Test(t, func(t *testing.T) {
		s := &sharingTest{T: t, requests: make(chan *heldRequest, 100)}
		transport := &http.Transport{}
		transport.RegisterProtocol("http", roundTripper(s.hold))
		s.client, _ = New([]string{"http://a"}, WithHTTPClient(&http.Client{Transport: transport}), WithLogger(slog.New(slog.DiscardHandler)))
		// The fake clock does not advance until the test waits for a request, so all calls before that can join.
		s.client.shared.yield = func() { time.Sleep(time.Nanosecond) }
		run(s)
		time.Sleep(time.Minute)
		s.same(len(s.requests), 0)
	})
}

func (s *sharingTest) hold(request *http.Request) (*http.Response, error) {
	httptrace.ContextClientTrace(request.Context()).GotConn(httptrace.GotConnInfo{})
	held := &heldRequest{Request: request, respond: make(chan string, 1)}
	if err := json.NewDecoder(request.Body).Decode(held); err != nil {
		s.Error(err)
	}
	s.requests <- held
	select {
	case body := <-held.respond:
		said := struct{ Status int }{http.StatusCreated}
		if err := json.Unmarshal([]byte(body), &said); err != nil {
			return nil, err
		}
		return &http.Response{StatusCode: said.Status, Body: io.NopCloser(strings.NewReader(body))}, nil
	case <-request.Context().Done():
		return nil, request.Context().Err()
	}
}

func (s *sharingTest) start(ctx context.Context, topic string, options ProduceOptions, records ...NewRecord) chan callOutcome {
	outcome := make(chan callOutcome, 1)
	go func() {
		receipts, err := s.client.Produce(ctx, topic, records, options)
		outcome <- callOutcome{receipts: receipts, err: err}
	}()
	synctest.Wait()
	return outcome
}

// produce starts a call with one record per letter.
func (s *sharingTest) produce(ctx context.Context, letters string) chan callOutcome {
	var records []NewRecord
	for _, letter := range letters {
		records = append(records, Text(string(letter)))
	}
	return s.start(ctx, "t", ProduceOptions{}, records...)
}

func (h *heldRequest) letters() (letters string) {
	for _, record := range h.Records {
		letters += record.Text
	}
	return letters
}

func (s *sharingTest) expect(letters string) *heldRequest {
	s.Helper()
	request := <-s.requests
	s.same(request.letters(), letters)
	return request
}

func (s *sharingTest) same(actual, expected any) {
	s.Helper()
	if !reflect.DeepEqual(actual, expected) {
		s.Fatalf("%#v is not %#v", actual, expected)
	}
}

func (s *sharingTest) stored(call chan callOutcome, expected ...int64) {
	s.Helper()
	outcome := <-call
	s.same(outcome.err, nil)
	var offsets []int64
	for _, receipt := range outcome.receipts {
		offsets = append(offsets, *receipt.Offset)
	}
	s.same(offsets, expected)
}

func (s *sharingTest) ended(call chan callOutcome, cause error, wasSent bool) *NoResponse {
	s.Helper()
	err := (<-call).err.(*NoResponse)
	s.same([]any{err.Cause, err.WasSent}, []any{cause, wasSent})
	return err
}

func receiptsUpTo(count int) string {
	results := make([]string, count)
	for offset := range results {
		results[offset] = fmt.Sprintf(`{"offset":%d}`, offset)
	}
	return `{"results":[` + strings.Join(results, ",") + `]}`
}

func TestCallsShareARequestThatIsRepeatedUnchangedAfterALostResponse(t *testing.T) {
	testSharing(t, func(s *sharingTest) {
		first, second := s.produce(s.Context(), "ab"), s.produce(s.Context(), "c")
		unencodable := s.start(s.Context(), "t", ProduceOptions{}, Text("x"), JSON(func() {}))
		lost := s.expect("abc")
		lost.respond <- ""
		again := s.expect("abc")
		s.same(again.Header["idempotency-key"][0], lost.Header["idempotency-key"][0])
		// A later call does not wait for the response to an earlier one.
		later := s.produce(s.Context(), "d")
		s.expect("d").respond <- receiptsUpTo(1)
		s.stored(later, 0)
		again.respond <- receiptsUpTo(3)
		s.stored(first, 0, 1)
		s.stored(second, 2)
		s.same(errors.As((<-unencodable).err, new(*json.UnsupportedTypeError)), true)
	})
}

func TestCallsShareWithTheRealScheduler(t *testing.T) {
	// With one processor, a goroutine that yields lets others run.
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	var count atomic.Int64
	transport := &http.Transport{}
	transport.RegisterProtocol("http", roundTripper(func(*http.Request) (*http.Response, error) {
		count.Add(1)
		return nil, io.EOF
	}))
	requestsThrough := func(transport http.RoundTripper) int64 {
		client, _ := New([]string{"http://a"}, WithHTTPClient(&http.Client{Transport: transport}))
		var calls sync.WaitGroup
		for range 64 {
			calls.Go(func() {
				_, _ = client.Produce(WithMaxTries(t.Context(), 1), "t", []NewRecord{Text("a")}, ProduceOptions{})
			})
		}
		calls.Wait()
		return count.Swap(0)
	}
	if plain, own := requestsThrough(transport), requestsThrough(roundTripper(transport.RoundTrip)); plain >= 64 || own != 64 {
		t.Fatalf("%d requests, and %d with the program's own RoundTripper", plain, own)
	}
}

func TestWhichCallsShare(t *testing.T) {
	type call struct {
		topic    string
		options  ProduceOptions
		records  []NewRecord
		timeout  time.Duration
		maxTries int
	}
	one := []NewRecord{Text("a")}
	twice := func(c call) [2]call { return [2]call{c, c} }
	for name, c := range map[string]struct {
		calls        [2]call
		requestCount int
	}{
		"similar timeouts": {[2]call{{records: one, timeout: 5 * time.Second}, {records: one, timeout: 4990 * time.Millisecond}}, 1},
		"other timeouts":   {[2]call{{records: one, timeout: 5 * time.Second}, {records: one, timeout: time.Second}}, 2},
		"one timeout":      {[2]call{{records: one, timeout: time.Millisecond}, {records: one}}, 2},
		"other tries":      {[2]call{{records: one, maxTries: 1}, {records: one}}, 2},
		"other topics":     {[2]call{{records: one, topic: "2"}, {records: one}}, 2},
		"other acks":       {[2]call{{records: one, options: ProduceOptions{AcksAll: true}}, {records: one}}, 2},
		"same acks":        {twice(call{records: one, options: ProduceOptions{AcksAll: true}}), 1},
		"key":              {twice(call{records: one, options: ProduceOptions{IdempotencyKey: "k"}}), 2},
		"expected offset":  {twice(call{records: one, options: ProduceOptions{ExpectedOffset: new(int64)}}), 2},
		"condition":        {twice(call{records: []NewRecord{Text("a").IfKeyAt(-1)}}), 2},
		"tombstone":        {[2]call{{records: one}, {records: []NewRecord{Tombstone()}}}, 2},
		"no records":       {twice(call{}), 2},
		"1,000 records":    {twice(call{records: slices.Repeat(one, 500)}), 1},
		"more records":     {twice(call{records: slices.Repeat(one, 501)}), 2},
		"too many bytes":   {twice(call{records: []NewRecord{Text(strings.Repeat("x", 100_000))}}), 2},
	} {
		t.Run(name, func(t *testing.T) {
			testSharing(t, func(s *sharingTest) {
				for _, call := range c.calls {
					ctx := WithMaxTries(s.Context(), call.maxTries)
					if call.timeout > 0 {
						var cancel context.CancelFunc
						ctx, cancel = context.WithTimeout(ctx, call.timeout)
						defer cancel()
					}
					s.start(ctx, "t"+call.topic, call.options, call.records...)
				}
				for range c.requestCount {
					request := <-s.requests
					if c.requestCount == 1 {
						s.same(request.URL.Query().Has("acks"), c.calls[0].options.AcksAll)
					}
					request.respond <- receiptsUpTo(len(request.Records))
				}
			})
		})
	}
}

func TestACallThatEndsDoesNotHarmTheOthers(t *testing.T) {
	testSharing(t, func(s *sharingTest) {
		early, cancelEarly := context.WithTimeout(s.Context(), 5*time.Second)
		short, cancelShort := context.WithTimeout(s.Context(), 4900*time.Millisecond)
		defer cancelShort()
		late, cancelLate := context.WithTimeout(s.Context(), 5*time.Second)
		long, cancelLong := context.WithTimeout(s.Context(), 5*time.Second)
		defer cancelLong()
		a, b, c, d := s.produce(early, "a"), s.produce(short, "b"), s.produce(late, "c"), s.produce(long, "d")
		cancelEarly()
		request := s.expect("bcd")
		s.ended(a, context.Canceled, false)
		cancelLate()
		s.ended(c, context.Canceled, true)
		s.ended(b, context.DeadlineExceeded, true)
		synctest.Wait()
		request.respond <- receiptsUpTo(3)
		s.stored(d, 2)
	})
}

func TestARequestStopsWhenAllItsCallsHaveEnded(t *testing.T) {
	testSharing(t, func(s *sharingTest) {
		ctx, cancel := context.WithCancel(s.Context())
		a, b := s.produce(ctx, "a"), s.produce(ctx, "b")
		request := s.expect("ab")
		cancel()
		s.ended(a, context.Canceled, true)
		s.ended(b, context.Canceled, true)
		s.same(request.Context().Err(), context.Canceled)
	})
}

func TestAfterARefusalEachCallIsSentAlone(t *testing.T) {
	testSharing(t, func(s *sharingTest) {
		valid, invalid := s.produce(s.Context(), "a"), s.produce(s.Context(), "b")
		s.expect("ab").respond <- refusal
		for range 2 {
			request := <-s.requests
			request.respond <- map[string]string{"a": receiptsUpTo(1), "b": refusal}[request.letters()]
		}
		s.stored(valid, 0)
		s.same((<-invalid).err.(*Problem).Status, 400)
	})
}

func TestARefusedRequestIsSentAgainInHalves(t *testing.T) {
	testSharing(t, func(s *sharingTest) {
		a, b := s.produce(s.Context(), "a"), s.produce(s.Context(), "b")
		c, d := s.produce(s.Context(), "c"), s.produce(s.Context(), "d")
		s.expect("abcd").respond <- refusal
		for range 4 {
			request := <-s.requests
			request.respond <- map[string]string{"ab": receiptsUpTo(2), "cd": refusal, "c": receiptsUpTo(1), "d": refusal}[request.letters()]
		}
		s.stored(a, 0)
		s.stored(b, 1)
		s.stored(c, 0)
		s.same((<-d).err.(*Problem).Status, 400)
	})
}

func TestARefusalDoesNotExtendTheTimeOfACall(t *testing.T) {
	testSharing(t, func(s *sharingTest) {
		start := time.Now()
		a, b := s.produce(s.Context(), "a"), s.produce(s.Context(), "b")
		request := s.expect("ab")
		time.Sleep(9 * time.Second)
		request.respond <- refusal
		_, _ = <-a, <-b
		s.same(time.Since(start) <= callTimeout, true)
		for len(s.requests) > 0 {
			<-s.requests
		}
	})
}

func TestAfterAnUnknownOutcomeNoCallGetsTheRefusal(t *testing.T) {
	testSharing(t, func(s *sharingTest) {
		a, b := s.produce(s.Context(), "a"), s.produce(s.Context(), "b")
		s.expect("ab").respond <- ""
		s.expect("ab").respond <- refusal
		s.same(s.ended(a, nil, true) == s.ended(b, nil, true), false)
	})
}

const secondFailed = `{"code":"partial-append","status":503,"retryable":true,"sideEffects":"possible",` +
	`"results":[{"offset":7},{"problem":` + passing + `}]}`

func TestAStoredCallIsNeverSentAgainAndAnUnstoredOneGoesOnAlone(t *testing.T) {
	testSharing(t, func(s *sharingTest) {
		ctx := WithMaxTries(s.Context(), 2)
		healthy, failing := s.produce(ctx, "a"), s.produce(ctx, "b")
		s.expect("ab").respond <- secondFailed
		s.stored(healthy, 7)
		s.expect("b").respond <- passing
		s.same((<-failing).err.(*Problem).SideEffectsPossible(), false)
	})
}

func TestAfterAnUnknownOutcomeTheRequestStaysTogether(t *testing.T) {
	testSharing(t, func(s *sharingTest) {
		a, b := s.produce(s.Context(), "a"), s.produce(s.Context(), "b")
		for _, response := range []string{"", secondFailed, receiptsUpTo(2)} {
			s.expect("ab").respond <- response
		}
		s.stored(a, 0)
		s.stored(b, 1)
	})
}

func TestAPartlyStoredCallKeepsTheRequestTogetherAndResultsGoToTheirOwnCalls(t *testing.T) {
	const failed = `{"problem":` + passing + `}`
	const partial = `{"code":"partial-append","status":503,"retryable":true,"sideEffects":"possible",` +
		`"results":[` + failed + `,{"offset":7},{"offset":8},` + failed + `]}`
	testSharing(t, func(s *sharingTest) {
		ctx := WithMaxTries(s.Context(), 2)
		failing, healthy, mixed := s.produce(ctx, "a"), s.produce(ctx, "b"), s.produce(ctx, "cd")
		s.expect("abcd").respond <- partial
		retry := s.expect("abcd")
		s.same(len(healthy), 0)
		retry.respond <- partial
		s.stored(healthy, 7)
		describe := func(call chan callOutcome) string {
			problem := (<-call).err.(*Problem)
			return fmt.Sprintf("%s %s %d", problem.Code, problem.SideEffects, len(problem.AdditionalProperties["results"].([]any)))
		}
		s.same([]string{describe(failing), describe(mixed)}, []string{"no-leader possible 1", "partial-append possible 2"})
	})
}

func TestTheWrongNumberOfReceiptsFailsAllCalls(t *testing.T) {
	for _, count := range []int{1, 3} {
		testSharing(t, func(s *sharingTest) {
			a, b := s.produce(s.Context(), "a"), s.produce(s.Context(), "b")
			s.expect("ab").respond <- receiptsUpTo(count)
			s.same(s.ended(a, nil, true) == s.ended(b, nil, true), false)
		})
	}
}

func TestEachRecordOfASharedRequestHasTheTraceOfItsCall(t *testing.T) {
	testSharing(t, func(s *sharingTest) {
		parent := func(id int) string { return fmt.Sprintf("00-%032d-%016d-01", id, id) }
		traced := func(id int) context.Context {
			return InTraceOf(s.Context(), &Record{Headers: map[string]string{"traceparent": parent(id), "tracestate": "call=1"}})
		}
		state, own := map[string]string{"Tracestate": "own=1"}, map[string]string{"Traceparent": parent(3)}
		s.produce(traced(1), "a")
		s.produce(s.Context(), "x")
		s.start(traced(2), "t", ProduceOptions{}, Text("b").WithHeaders(state), Text("c").WithHeaders(own))
		headers := map[string]map[string]string{}
		for range 2 {
			request := <-s.requests
			s.same(request.Header.Get("Traceparent") == "", request.letters() == "x")
			for _, record := range request.Records {
				headers[record.Text] = record.Headers
			}
			request.respond <- receiptsUpTo(len(request.Records))
		}
		s.same(headers, map[string]map[string]string{
			"a": {"traceparent": parent(1), "tracestate": "call=1"},
			"b": {"traceparent": parent(2), "Tracestate": "own=1"},
			"c": {"Traceparent": parent(3)},
			"x": nil,
		})
		s.same(len(state), 1)
	})
}
