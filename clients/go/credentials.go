package synod

import (
	"context"
	"errors"
	"net/http"
	"regexp"
	"strings"
	"sync/atomic"
	"time"

	"synod.dev/client/generated"
)

const tokenTimeout = 10 * time.Second

var (
	oneWord          = regexp.MustCompile(`^[!-~]+$`)
	errBadCredential = errors.New("an API key or token must be one word of visible ASCII characters")
)

// credential is an API key or a token. It is zero for an anonymous client.
type credential struct {
	text string
	// number says which call of the token function returned it, counting from 1.
	number int64
}

// credentials holds the API key or the latest token, and replaces a token that a broker has refused.
type credentials struct {
	ask     func(context.Context) (string, error)
	current atomic.Pointer[credential]
	// askCount counts the calls of the function that have begun. accepted is the number of the last token that a broker knew.
	askCount, accepted atomic.Int64
	// asking is a lock that a caller can stop waiting for. It guards the end and the error of the function's last call.
	asking     chan struct{}
	answeredAt time.Time
	failure    error
}

func (c *credentials) set(text string, number int64) error {
	text = strings.TrimSpace(text)
	if !oneWord.MatchString(text) {
		return errBadCredential
	}
	c.current.Store(&credential{text, number})
	return nil
}

// newerThan returns the API key, or a token with a higher number, for which it asks if necessary. Errors are *NoResponse.
func (c *credentials) newerThan(ctx context.Context, stale int64) (*credential, error) {
	for {
		if current := c.current.Load(); current != nil && (c.ask == nil || current.number > stale) {
			return current, nil
		}
		if c.ask == nil {
			return &credential{}, nil
		}
		if err := c.replace(ctx, stale); err != nil {
			return nil, &NoResponse{Detail: "The token function failed.", Cause: err}
		}
	}
}

// replace calls the token function. Callers that arrive meanwhile share its token or its error.
func (c *credentials) replace(ctx context.Context, stale int64) error {
	arrivedAt := time.Now()
	select {
	case c.asking <- struct{}{}:
		defer func() { <-c.asking }()
	case <-time.After(backoffMax + tokenTimeout):
		return context.DeadlineExceeded
	case <-ctx.Done():
		return ctx.Err()
	}
	if current := c.current.Load(); current != nil && current.number > stale {
		return nil
	}
	if c.failure != nil && c.answeredAt.After(arrivedAt) {
		return c.failure
	}
	// The backoff is here, so that a failing backend gets no more requests from many subscriptions than from one.
	useless := int(c.askCount.Load() - c.accepted.Load())
	if useless > 1 && !sleep(ctx, backoff(useless-1)-time.Since(c.answeredAt)) {
		return ctx.Err()
	}
	limited, cancel := context.WithTimeout(ctx, tokenTimeout)
	defer cancel()
	number := c.askCount.Add(1)
	text, err := c.ask(limited)
	if err == nil {
		err = c.set(text, number)
	}
	// If this caller was cancelled, the waiting callers ask for a token themselves.
	if ctx.Err() == nil {
		c.answeredAt, c.failure = time.Now(), err
	}
	return err
}

// authorized calls send with the credential, and once more with a new token if a broker has refused that one.
func (c *credentials) authorized(ctx context.Context, isRepeatable bool, send func(*credential) error) error {
	for stale := int64(0); ; {
		sent, err := c.newerThan(ctx, stale)
		if err != nil {
			return err
		}
		err = send(sent)
		if !isUnreachable(err) && !c.isInvalidToken(err) {
			c.accepted.Store(sent.number)
		}
		if !c.isInvalidToken(err) && !c.isInsufficientToken(err) {
			return err
		}
		canRepeat := isRepeatable && !isUnclear(err)
		// A token that only lacks a grant serves the other calls until this one has fetched the next.
		if c.isInvalidToken(err) || !canRepeat {
			c.current.CompareAndSwap(sent, nil)
		}
		if stale > 0 || !canRepeat {
			return err
		}
		stale = sent.number
	}
}

// isInvalidToken reports whether a broker has refused a token of the token function altogether.
func (c *credentials) isInvalidToken(err error) bool {
	problem, isProblem := err.(*Problem)
	return c.ask != nil && isProblem &&
		(problem.Code == generated.ErrorCodeUnauthenticated || problem.Code == generated.ErrorCodeTokenExpired)
}

// isInsufficientToken reports whether a token of the token function lacks a grant, which the next one may have.
func (c *credentials) isInsufficientToken(err error) bool {
	problem, isProblem := err.(*Problem)
	return c.ask != nil && isProblem && problem.Code == generated.ErrorCodeForbidden
}

func authorize(header http.Header, credential *credential) http.Header {
	if credential.text != "" {
		header.Set("Authorization", "Bearer "+credential.text)
	}
	return header
}
