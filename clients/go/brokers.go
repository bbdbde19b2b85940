package synod

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strings"
	"sync/atomic"
	"time"
)

const (
	// callTimeout covers all attempts of a call whose context has no deadline.
	callTimeout = 30 * time.Second
	// tryTimeout covers one attempt. It is longer than a broker needs to report outcome-unknown.
	tryTimeout = 10 * time.Second
	// waitMax limits a long poll. The wait of a call is added to its timeouts.
	waitMax         = time.Minute
	problemBytesMax = 1 << 20
	// callsMax limits concurrent calls. A stream counts only until its response starts.
	callsMax         = 100
	placeholderOfURL = "http://broker"
)

type (
	triesMaxKey struct{}
	// startKey holds the time from which callTimeout counts, so that a call with two requests does not get it twice.
	startKey struct{}
	// shouldRetryKey holds a func(error) bool that is asked before each retry, and can prevent it.
	shouldRetryKey struct{}
)

// WithMaxTries limits the attempts of calls with this context. 1 disables retries.
func WithMaxTries(ctx context.Context, maxTries int) context.Context {
	return context.WithValue(ctx, triesMaxKey{}, maxTries)
}

// brokers is the transport of the generated client. Any broker accepts any request, so it uses one and fails over to
// the next.
type brokers struct {
	urls         []*url.URL
	http         *http.Client
	access       *access
	at           atomic.Int64
	room         chan struct{}
	reachability *reachability
	liveness     map[*url.URL]*liveness
	sockets      sharedSockets
}

func newBrokers(addresses []string, httpClient *http.Client, access *access, logger *slog.Logger) (*brokers, error) {
	if len(addresses) == 0 {
		return nil, errors.New("a client needs the URL of at least one broker")
	}
	made := &brokers{http: httpClient, access: access, room: make(chan struct{}, callsMax)}
	made.reachability = newReachability(len(addresses), logger)
	made.liveness = map[*url.URL]*liveness{}
	for index, address := range addresses {
		parsed, err := url.Parse(strings.TrimRight(address, "/"))
		if err != nil {
			return nil, err
		}
		if (parsed.Scheme != "http" && parsed.Scheme != "https") || parsed.Host == "" {
			return nil, fmt.Errorf("'%s' is not the URL of a broker, like http://localhost:8080", address)
		}
		made.urls = append(made.urls, parsed)
		made.liveness[parsed] = &liveness{brokers: made, index: index, waiters: map[*waiter]struct{}{}}
	}
	return made, nil
}

func (b *brokers) current() (int64, *url.URL) {
	at := b.at.Load()
	return at, b.urls[at]
}

// moveOn switches to the next broker, unless another call has already done so.
func (b *brokers) moveOn(from int64) {
	b.at.CompareAndSwap(from, (from+1)%int64(len(b.urls)))
}

// Do returns a response that is neither an error nor a redirect. Its body is buffered unless it is a stream. Errors are *Problem or
// *NoResponse. It retries if the broker marks the error as retryable, or if there was no response and the request is
// idempotent.
func (b *brokers) Do(request *http.Request) (*http.Response, error) {
	ctx := request.Context()
	asked := waitOf(request.URL)
	giveUpAt, hasDeadline := ctx.Deadline()
	if !hasDeadline {
		start, _ := ctx.Value(startKey{}).(time.Time)
		giveUpAt = cmp.Or(start, time.Now()).Add(callTimeout + asked)
	}
	maxTries, _ := ctx.Value(triesMaxKey{}).(int)
	mayHaveHappened := false
	for failures := 1; ; failures++ {
		at, target := b.current()
		var response *http.Response
		err := b.access.authorized(ctx, isReplayable(request), func(credential *credential) (err error) {
			response, err = b.try(request, credential, target, min(tryTimeout+asked, time.Until(giveUpAt)))
			return err
		})
		if !isUnreachable(err) {
			b.reachability.reached()
		}
		if err == nil {
			return response, nil
		}
		mayHaveHappened = mayHaveHappened || isUnclear(err)
		isWorthAnother := canBeSentAgain(request, err)
		// Also when giving up, so that the next call starts at another broker.
		if (isWorthAnother && limitedFor(err) == 0) || isUnclear(err) {
			b.moveOn(at)
		}
		wait := max(backoff(failures), min(retryAfter(err), backoffMax), limitedFor(err))
		isOver := failures == maxTries || time.Now().Add(wait).After(giveUpAt)
		willRetry := !isOver && isWorthAnother && ctx.Err() == nil
		if shouldRetry, has := ctx.Value(shouldRetryKey{}).(func(error) bool); has && willRetry {
			willRetry = shouldRetry(err)
		}
		if willRetry {
			b.reachability.failed(target, err)
		}
		if !willRetry || !sleep(ctx, wait) {
			if mayHaveHappened {
				return nil, asUnclear(err)
			}
			return nil, err
		}
	}
}

// waitOf parses the long poll time of a request: a duration such as wait=20s or wait=1m.
func waitOf(asked *url.URL) time.Duration {
	wait, err := time.ParseDuration(asked.Query().Get("wait"))
	if err != nil {
		return 0
	}
	return min(max(wait, 0), waitMax)
}

func (b *brokers) try(request *http.Request, credential *credential, target *url.URL, timeout time.Duration) (*http.Response, error) {
	// Not a context with a timeout: that would end streams, whose bodies are read long after this.
	ctx, cancel := context.WithCancel(request.Context())
	timer := time.AfterFunc(timeout, cancel)
	defer timer.Stop()
	liveness := b.liveness[target]
	// A request that cannot be sent again gains nothing from ending early.
	if canBeSentAgain(request, &NoResponse{WasSent: true}) {
		defer liveness.watch(waiter{abandon: cancel})()
	}
	select {
	case b.room <- struct{}{}:
		defer func() { <-b.room }()
	case <-ctx.Done():
		return nil, noResponse(request, target, false, ctx.Err())
	}
	var isConnected atomic.Bool
	trace := &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { isConnected.Store(true) }}
	attempt := request.Clone(httptrace.WithClientTrace(ctx, trace))
	attempt.URL = addressedTo(target, request.URL)
	attempt.Host = ""
	authorize(attempt.Header, credential)
	addTrace(attempt)
	if request.GetBody != nil {
		body, err := request.GetBody()
		if err != nil {
			cancel()
			return nil, err
		}
		attempt.Body = body
	}
	if key, has := attempt.Header["Idempotency-Key"]; has {
		// net/http silently retries requests with this header, which hides the first outcome. It recognizes only the
		// canonical spelling.
		delete(attempt.Header, "Idempotency-Key")
		attempt.Header["idempotency-key"] = key
	}
	response, err := b.http.Do(attempt)
	if err != nil {
		cancel()
		return nil, noResponse(request, target, isConnected.Load(), err)
	}
	liveness.heard()
	if !isFailure(response) && isStream(response) {
		response.Body = &stream{response.Body, cancel, liveness}
		return response, nil
	}
	defer cancel()
	defer response.Body.Close()
	if isFailure(response) {
		body, err := io.ReadAll(io.LimitReader(response.Body, problemBytesMax))
		if err != nil {
			return nil, noResponse(request, target, true, err)
		}
		return nil, problemOf(response.StatusCode, body, attempt.URL.Redacted())
	}
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return nil, noResponse(request, target, true, err)
	}
	response.Body = io.NopCloser(bytes.NewReader(body))
	return response, nil
}

// stream is a body of unknown length. Closing it ends the request.
type stream struct {
	io.ReadCloser
	cancel   context.CancelFunc
	liveness *liveness
}

func (s *stream) Read(into []byte) (int, error) {
	defer s.liveness.watch(waiter{abandon: s.cancel})()
	count, err := s.ReadCloser.Read(into)
	if count > 0 {
		s.liveness.heard()
	}
	return count, err
}

func (s *stream) Close() error {
	s.cancel()
	return s.ReadCloser.Close()
}

func isFailure(response *http.Response) bool {
	return response.StatusCode >= http.StatusMultipleChoices && response.StatusCode != http.StatusNotModified
}

func isStream(response *http.Response) bool {
	contentType := response.Header.Get("Content-Type")
	return strings.HasPrefix(contentType, "application/x-ndjson") || strings.HasPrefix(contentType, "text/event-stream")
}

func addressedTo(target, asked *url.URL) *url.URL {
	addressed := *asked
	addressed.Scheme, addressed.Host, addressed.User = target.Scheme, target.Host, target.User
	if target.Path != "" {
		addressed.RawPath = target.EscapedPath() + asked.EscapedPath()
		addressed.Path = target.Path + asked.Path
	}
	return &addressed
}

func noResponse(request *http.Request, target *url.URL, wasSent bool, cause error) *NoResponse {
	// The caller's cancellation is more informative than the connection error.
	if err := request.Context().Err(); err != nil {
		cause = err
	} else if errors.Is(cause, context.Canceled) {
		cause = errors.New("timed out")
	}
	if wasSent {
		return &NoResponse{Detail: fmt.Sprintf("%s did not answer.", target.Redacted()), WasSent: true, Cause: cause}
	}
	return &NoResponse{Detail: fmt.Sprintf("%s cannot be reached.", target.Redacted()), Cause: cause}
}
