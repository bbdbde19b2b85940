package synod

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	sharedRecordsMax = 1_000
	// sharedBytesMax keeps a request within the 256 KiB of a broker's fast path.
	sharedBytesMax = 200_000
	// partsAtOnce bounds the parts of one split request that are in flight. Each needs a connection.
	partsAtOnce = 16
)

// errSendAlone tells a call that no other has joined its request. It never reaches the program.
var errSendAlone = errors.New("the call needs a request of its own")

// sharedRequests lets concurrent Produce calls share a request. See "Shared requests" in clients/DESIGN.md.
type sharedRequests struct {
	client *Client
	// yield lets the goroutines that are ready to run join a request.
	yield func()

	mutex sync.Mutex
	open  map[requestKind]*sharedRequest
}

// requestKind is what the calls of one request have in common.
type requestKind struct {
	topic    string
	acksAll  bool
	maxTries int
	// timeout is rounded to seconds, because no two calls have exactly the same deadline.
	timeout     time.Duration
	hasDeadline bool
	// isTraced separates calls because a request carries its first call's trace, which records without a trace would inherit.
	isTraced bool
	// onlyDeletes separates calls because a full topic accepts tombstones only in a batch without values.
	onlyDeletes bool
}

type sharedRequest struct {
	calls                  []*sharedCall
	recordCount, byteCount int
	// closed is done once it is decided which calls the request includes.
	closed sync.WaitGroup
	// waiting counts the calls that have not returned. The last of them calls stop.
	waiting atomic.Int32
	stop    context.CancelFunc
}

type sharedCall struct {
	ctx         context.Context
	body        []byte
	recordCount int
	outcome     chan callOutcome
}

type callOutcome struct {
	receipts []Receipt
	err      error
	// isUnstored means that the last attempt has certainly stored none of the call's records.
	isUnstored bool
}

// settle ignores all outcomes but the first.
func (c *sharedCall) settle(receipts []Receipt, err error) {
	select {
	case c.outcome <- callOutcome{receipts: receipts, err: err}:
	default:
	}
}

// mayShare is false for a call that names its request or puts a condition on it.
func mayShare(records []NewRecord, options ProduceOptions) bool {
	hasCondition := func(record NewRecord) bool { return record.head.ExpectedKeyOffset != nil }
	return options == ProduceOptions{AcksAll: options.AcksAll} && len(records) > 0 && !slices.ContainsFunc(records, hasCondition)
}

// newSharedRequests returns nil for a program's own RoundTripper, which may take credentials from the context of each call.
func newSharedRequests(client *Client) *sharedRequests {
	if _, isPlain := cmp.Or(client.http.Transport, http.DefaultTransport).(*http.Transport); !isPlain {
		return nil
	}
	return &sharedRequests{client: client, yield: runtime.Gosched, open: map[requestKind]*sharedRequest{}}
}

func (s *sharedRequests) produce(ctx context.Context, topic string, records []NewRecord, acksAll bool) ([]Receipt, error) {
	records, isTraced := withTrace(ctx, records)
	body, err := batchBody(records)
	if err != nil {
		return nil, err
	}
	kind := requestKind{topic: topic, acksAll: acksAll, isTraced: isTraced}
	kind.onlyDeletes = !slices.ContainsFunc(records, func(record NewRecord) bool { return record.form != Tombstone().form })
	kind.maxTries, _ = ctx.Value(triesMaxKey{}).(int)
	if deadline, has := ctx.Deadline(); has {
		kind.timeout, kind.hasDeadline = time.Until(deadline).Round(time.Second), true
	}
	ctx = context.WithValue(ctx, startKey{}, time.Now())
	outcome := s.share(kind, &sharedCall{ctx, body, len(records), make(chan callOutcome, 1)})
	if outcome.err == errSendAlone {
		return s.send(ctx, kind, body, len(records))
	}
	return outcome.receipts, outcome.err
}

func (s *sharedRequests) share(kind requestKind, call *sharedCall) callOutcome {
	request, isFirst := s.join(kind, call)
	defer func() {
		if request.waiting.Add(-1) == 0 && request.stop != nil {
			request.stop()
		}
	}()
	if isFirst {
		s.yield()
		s.close(kind, request)
	}
	select {
	case outcome := <-call.outcome:
		return outcome
	case <-call.ctx.Done():
		request.closed.Wait()
		call.settle(nil, &NoResponse{Detail: "The call ended before the response.", WasSent: true, Cause: call.ctx.Err()})
		return <-call.outcome
	}
}

func (s *sharedRequests) join(kind requestKind, call *sharedCall) (request *sharedRequest, isFirst bool) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	request = s.open[kind]
	isFirst = request == nil || request.recordCount+call.recordCount > sharedRecordsMax ||
		request.byteCount+len(call.body) > sharedBytesMax
	if isFirst {
		request = &sharedRequest{}
		request.closed.Add(1)
		s.open[kind] = request
	}
	request.calls = append(request.calls, call)
	request.recordCount += call.recordCount
	request.byteCount += len(call.body)
	request.waiting.Add(1)
	return request, isFirst
}

// close sends the request from a goroutine of its own, so that each call can return without ending it.
func (s *sharedRequests) close(kind requestKind, request *sharedRequest) {
	defer request.closed.Done()
	s.mutex.Lock()
	if s.open[kind] == request {
		delete(s.open, kind)
	}
	s.mutex.Unlock()
	var calls []*sharedCall
	for _, call := range request.calls {
		if call.ctx.Err() == nil {
			calls = append(calls, call)
		} else {
			call.settle(nil, &NoResponse{Detail: "The call ended before it was sent.", Cause: call.ctx.Err()})
		}
	}
	if len(calls) == 1 {
		calls[0].settle(nil, errSendAlone)
	} else if len(calls) > 1 {
		var ctx context.Context
		ctx, request.stop = contextFor(calls)
		go s.store(ctx, kind, calls, make(chan struct{}, partsAtOnce))
	}
}

// contextFor has the values of the first call and the latest deadline of all.
func contextFor(calls []*sharedCall) (context.Context, context.CancelFunc) {
	var latest time.Time
	for _, call := range calls {
		if deadline, _ := call.ctx.Deadline(); deadline.After(latest) {
			latest = deadline
		}
	}
	if latest.IsZero() {
		return context.WithCancel(context.WithoutCancel(calls[0].ctx))
	}
	return context.WithDeadline(context.WithoutCancel(calls[0].ctx), latest)
}

// store settles all calls, or passes them on to further requests.
func (s *sharedRequests) store(ctx context.Context, kind requestKind, calls []*sharedCall, inFlight chan struct{}) {
	inFlight <- struct{}{}
	defer func() { <-inFlight }()
	parts, recordCount := make([][]byte, len(calls)), 0
	for index, call := range calls {
		parts[index] = call.body[len(batchStart) : len(call.body)-len(batchEnd)]
		recordCount += call.recordCount
	}
	body := slices.Concat([]byte(batchStart), bytes.Join(parts, []byte(",")), []byte(batchEnd))
	retryCount, wasUnclear, isSplit := 0, false, false
	ctx = context.WithValue(ctx, shouldRetryKey{}, func(err error) bool {
		retryCount++
		isSplit = !wasUnclear && isSeparable(splitFailure(err, calls, recordCount))
		wasUnclear = wasUnclear || isUnclear(err)
		return !isSplit
	})
	receipts, err := s.send(ctx, kind, body, recordCount)
	if len(calls) == 1 {
		calls[0].settle(receipts, err)
		return
	}
	if err != nil {
		var unstored []*sharedCall
		problem, _ := err.(*Problem)
		isPermanent := problem != nil && !problem.Retryable
		for index, outcome := range splitFailure(err, calls, recordCount) {
			if outcome.err != nil && (isSplit || isPermanent && !problem.SideEffectsPossible()) {
				if calls[index].ctx.Err() == nil {
					unstored = append(unstored, calls[index])
				}
				continue
			}
			if isPermanent && wasUnclear && problem.AdditionalProperties["results"] == nil {
				const detail = "The records may be stored. They shared a request whose retry was refused, perhaps because of another call:"
				// Not as the Cause, in which errors.As would find a problem that may not be this call's.
				outcome.err = &NoResponse{Detail: detail + " " + err.Error(), WasSent: true}
			}
			calls[index].settle(outcome.receipts, outcome.err)
		}
		// These calls have stored nothing, so they can go on with new keys. Halving finds the ones that are refused.
		size := len(unstored)
		if !isSplit {
			size = (size + 1) / 2
		}
		kind.maxTries = max(0, kind.maxTries-retryCount)
		for part := range slices.Chunk(unstored, max(1, size)) {
			go s.store(WithMaxTries(ctx, kind.maxTries), kind, part, inFlight)
		}
		return
	}
	for _, call := range calls {
		call.settle(slices.Clip(receipts[:call.recordCount]), nil)
		receipts = receipts[call.recordCount:]
	}
}

func (s *sharedRequests) send(ctx context.Context, kind requestKind, body []byte, recordCount int) ([]Receipt, error) {
	return s.client.produceBody(ctx, kind.topic, body, recordCount, ProduceOptions{AcksAll: kind.acksAll})
}

// isSeparable reports whether some calls are stored, and the others have certainly stored nothing. Only then does the request end
// early, because the unstored calls can safely go on with a new key.
func isSeparable(outcomes []callOutcome) bool {
	isStored := func(outcome callOutcome) bool { return outcome.err == nil }
	isUndecided := func(outcome callOutcome) bool { return outcome.err != nil && !outcome.isUnstored }
	return slices.ContainsFunc(outcomes, isStored) && !slices.ContainsFunc(outcomes, isUndecided)
}

// splitFailure gives each call its receipts, or an error of its own that speaks only of its records.
func splitFailure(err error, calls []*sharedCall, recordCount int) []callOutcome {
	outcomes, start := make([]callOutcome, len(calls)), 0
	for index, call := range calls {
		outcomes[index].err = err
		switch err := err.(type) {
		case *NoResponse:
			own := *err
			outcomes[index].err = &own
		case *Problem:
			own := *err
			own.AdditionalProperties = maps.Clone(err.AdditionalProperties)
			outcomes[index].err = &own
			// A problem has a result for each record if the request went to several partitions.
			if results, _ := err.AdditionalProperties["results"].([]any); len(results) == recordCount {
				outcomes[index] = outcomeOf(&own, slices.Clip(results[start:start+call.recordCount]))
			}
		}
		start += call.recordCount
	}
	return outcomes
}

// outcomeOf narrows a call's copy of the request's problem to the results of that call.
func outcomeOf(problem *Problem, results []any) callOutcome {
	problem.Set("results", results)
	var parsed []struct {
		Receipt
		Problem *Problem `json:"problem"`
	}
	if text, err := json.Marshal(results); err != nil || json.Unmarshal(text, &parsed) != nil {
		return callOutcome{err: problem}
	}
	var receipts []Receipt
	isUnstored := true
	for _, result := range parsed {
		if result.Problem == nil {
			receipts = append(receipts, result.Receipt)
		}
		isUnstored = isUnstored && result.Problem != nil && !result.Problem.SideEffectsPossible()
	}
	if len(receipts) == len(results) {
		return callOutcome{receipts: receipts}
	}
	if len(receipts) == 0 {
		// Keep the request's side effects, because an earlier attempt may have stored what the last one did not.
		parsed[0].Problem.SideEffects = problem.SideEffects
		problem = parsed[0].Problem
		problem.Set("results", results)
	}
	return callOutcome{err: problem, isUnstored: isUnstored}
}
