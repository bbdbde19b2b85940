package synod

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"synod.dev/client/generated"
)

// Problem is an error response from a broker (RFC 9457). Find it with errors.As.
//
// AdditionalProperties has the facts that go with some codes, like highWatermark.
type Problem struct {
	generated.Problem
}

func (p *Problem) Error() string {
	return strings.TrimSpace(fmt.Sprintf("%s: %s %s", p.Code, p.Detail, p.Hint))
}

// SideEffectsPossible reports whether the call may have stored or changed something although it failed.
func (p *Problem) SideEffectsPossible() bool {
	return p.SideEffects != "none"
}

// RetryAfter is the delay that the broker suggests, or 0.
func (p *Problem) RetryAfter() time.Duration {
	if p.RetryAfterMs == nil {
		return 0
	}
	return time.Duration(*p.RetryAfterMs) * time.Millisecond
}

// codeOf is empty unless the error is a *Problem.
func codeOf(err error) generated.ErrorCode {
	var problem *Problem
	if errors.As(err, &problem) {
		return problem.Code
	}
	return ""
}

// NoResponse means that no broker responded, or that the connection broke first.
type NoResponse struct {
	Detail string
	// WasSent reports whether the request may have reached a broker and been executed.
	WasSent bool
	Cause   error
}

func (n *NoResponse) Error() string {
	if n.Cause == nil {
		return n.Detail
	}
	return fmt.Sprintf("%s %v", n.Detail, n.Cause)
}

func (n *NoResponse) Unwrap() error {
	return n.Cause
}

// CodeUnexpectedResponse marks a response that did not come from a broker.
const CodeUnexpectedResponse generated.ErrorCode = "unexpected-response"

// problemOf parses an error response from a broker or a proxy.
func problemOf(status int, body []byte, address string) *Problem {
	var said Problem
	if json.Unmarshal(body, &said.Problem) == nil && said.Code != "" {
		return &said
	}
	// A proxy's error page is not a problem document, so only its status is used.
	isPassing := status == http.StatusBadGateway || status == http.StatusServiceUnavailable ||
		status == http.StatusGatewayTimeout
	return &Problem{generated.Problem{
		Code:        CodeUnexpectedResponse,
		Status:      status,
		Title:       "The response is not from a broker",
		Detail:      fmt.Sprintf("%s answered %d.", address, status),
		Hint:        "Check the address of the broker.",
		Retryable:   isPassing,
		SideEffects: "possible",
	}}
}
