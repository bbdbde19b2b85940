package synod

import (
	"context"
	"math/rand/v2"
	"net/http"
	"regexp"
	"strings"
	"time"

	"synod.dev/client/generated"
)

const (
	backoffFirst = 100 * time.Millisecond
	backoffMax   = 5 * time.Second
)

var schedulePath = regexp.MustCompile(`/v1/topics/[^/]+/schedules/[^/]+$`)

func isUnclear(err error) bool {
	switch err := err.(type) {
	case *Problem:
		return err.SideEffectsPossible()
	case *NoResponse:
		return err.WasSent
	}
	return true
}

func isReplayable(request *http.Request) bool {
	return request.Body == nil || request.Body == http.NoBody || request.GetBody != nil
}

func canBeSentAgain(request *http.Request, err error) bool {
	if !isReplayable(request) {
		return false
	}
	switch err := err.(type) {
	case *Problem:
		isWorthAnother := err.Retryable || err.Code == generated.ErrorCodeOutcomeUnknown
		return isWorthAnother && (!err.SideEffectsPossible() || isHarmlessTwice(request))
	case *NoResponse:
		return !err.WasSent || isHarmlessTwice(request)
	}
	return false
}

// isHarmlessTwice reports whether the request is idempotent.
func isHarmlessTwice(request *http.Request) bool {
	switch request.Method {
	case http.MethodGet, http.MethodHead, http.MethodPut:
		return true
	}
	// Brokers do not store tokens.
	if strings.HasSuffix(request.URL.Path, "/v1/tokens") {
		return true
	}
	// A second erasure of the same keys removes what the first one would.
	if request.Method == http.MethodPost && strings.HasSuffix(request.URL.Path, "/erase") {
		return true
	}
	// Brokers remember how a schedule has ended.
	if request.Method == http.MethodDelete && schedulePath.MatchString(request.URL.Path) {
		return true
	}
	return request.Header.Get("Idempotency-Key") != "" || request.Header.Get("Producer-Id") != ""
}

// asUnclear marks side effects as possible, because an earlier attempt may have succeeded.
func asUnclear(err error) error {
	switch err := err.(type) {
	case *Problem:
		err.SideEffects = "possible"
	case *NoResponse:
		err.WasSent = true
	}
	return err
}

func retryAfter(err error) time.Duration {
	if problem, ok := err.(*Problem); ok {
		return problem.RetryAfter()
	}
	return 0
}

// limitedFor is how long a caller over its limit must wait, or 0 for other errors.
func limitedFor(err error) time.Duration {
	if problem, ok := err.(*Problem); ok && problem.Status == http.StatusTooManyRequests {
		return problem.RetryAfter()
	}
	return 0
}

// backoff returns the delay after the nth consecutive failure (from 1): exponential, with jitter.
func backoff(failures int) time.Duration {
	full := min(backoffMax, backoffFirst<<min(failures-1, 10))
	return full/2 + rand.N(full/2)
}

// sleep returns false if the context ends first.
func sleep(ctx context.Context, duration time.Duration) bool {
	timer := time.NewTimer(duration)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}
