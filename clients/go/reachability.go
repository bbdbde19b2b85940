package synod

import (
	"cmp"
	"log/slog"
	"maps"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	warningInterval = 30 * time.Second
	// With backoff, trying more brokers than this would delay the first warning beyond two seconds.
	failedBrokersMax = 5
)

// reachability warns when no broker can be reached. A failover stays quiet, because the next broker answers.
type reachability struct {
	logger    *slog.Logger
	threshold int

	mutex sync.Mutex
	// failures holds the last failure of each URL since any broker answered.
	failures                       map[*url.URL]string
	quietUntil, quietOfTokensUntil time.Time
}

func newReachability(brokerCount int, logger *slog.Logger) *reachability {
	return &reachability{logger: logger, threshold: min(brokerCount, failedBrokersMax), failures: map[*url.URL]string{}}
}

func (r *reachability) reached() {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	clear(r.failures)
}

// failed notes a failure that will be retried.
func (r *reachability) failed(broker *url.URL, err error) {
	if isUnreachable(err) {
		r.unavailable(broker, err)
	}
}

// unavailable is like failed, but also counts an error that the broker itself reported.
func (r *reachability) unavailable(broker *url.URL, err error) {
	r.mutex.Lock()
	r.failures[broker] = err.Error()
	var reasons []string
	if len(r.failures) >= r.threshold && time.Now().After(r.quietUntil) {
		r.quietUntil = time.Now().Add(warningInterval)
		reasons = slices.Sorted(maps.Values(r.failures))
	}
	r.mutex.Unlock()
	if reasons != nil {
		r.log().Warn("Cannot reach Synod, still trying.", "reason", strings.Join(reasons, "; "))
	}
}

// lacksToken warns that a subscription waits for a token that brokers accept.
func (r *reachability) lacksToken(err error) {
	r.mutex.Lock()
	isDue := time.Now().After(r.quietOfTokensUntil)
	if isDue {
		r.quietOfTokensUntil = time.Now().Add(warningInterval)
	}
	r.mutex.Unlock()
	if isDue {
		r.log().Warn("Cannot get a valid token, still trying.", "reason", err)
	}
}

func (r *reachability) log() *slog.Logger {
	return cmp.Or(r.logger, slog.Default())
}

// isUnreachable reports whether nothing answered, or only a proxy in front of the broker did.
func isUnreachable(err error) bool {
	if problem, ok := err.(*Problem); ok {
		return problem.Code == CodeUnexpectedResponse
	}
	return err != nil
}
