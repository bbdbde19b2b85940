package synod

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"sync"
	"time"
)

const (
	// Silence is counted in ticks, so that the time in which this process was frozen does not count against a broker.
	livenessTick = 500 * time.Millisecond
	pingTicks    = 5
	probeTicks   = 7
	// answerTicksMin is the least time for the answer to a probe, before the other brokers are asked.
	answerTicksMin = 4
	probeTimeout   = 10 * time.Second
	// slownessLasts is how long a slow answer to a probe earns the broker more time.
	slownessLasts = time.Minute
)

// waiter is a request, a stream or a socket that waits for a broker.
type waiter struct {
	// ping asks the broker for a sign of life. Only a socket has it, and it costs less than a probe.
	ping func()
	// abandon ends the wait, because the broker is gone.
	abandon context.CancelFunc
}

// liveness notices that a broker's host has vanished without closing its connections. The broker counts as gone if it is silent,
// and does not answer on a second connection either, while another broker does. See "Silence" in clients/DESIGN.md.
type liveness struct {
	brokers *brokers
	index   int

	mutex       sync.Mutex
	waiters     map[*waiter]struct{}
	isTicking   bool
	silentTicks int
	// These two are about the present silence.
	hasAskedOthers, hasOtherAnswered bool
	probeTook                        time.Duration
	probeAnsweredAt                  time.Time
}

// watch returns the function to call when the wait is over.
func (l *liveness) watch(waiting waiter) (unwatch func()) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.waiters[&waiting] = struct{}{}
	if !l.isTicking && len(l.brokers.urls) > 1 {
		l.isTicking = true
		time.AfterFunc(livenessTick, l.tick)
	}
	return func() {
		l.mutex.Lock()
		defer l.mutex.Unlock()
		delete(l.waiters, &waiting)
	}
}

// heard is called when anything arrives from the broker.
func (l *liveness) heard() {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.endSilence()
}

func (l *liveness) endSilence() {
	l.silentTicks, l.hasAskedOthers, l.hasOtherAnswered = 0, false, false
}

func (l *liveness) tick() {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if l.isTicking = len(l.waiters) > 0; !l.isTicking {
		l.endSilence()
		return
	}
	time.AfterFunc(livenessTick, l.tick)
	l.silentTicks++
	switch {
	case l.hasOtherAnswered:
		l.endSilence()
		l.brokers.moveOn(int64(l.index))
		for waiting := range l.waiters {
			waiting.abandon()
		}
	case l.silentTicks == pingTicks:
		for waiting := range l.waiters {
			if waiting.ping != nil {
				go waiting.ping()
				break
			}
		}
	case l.silentTicks >= probeTicks && (l.silentTicks-probeTicks)%l.answerTicks() == 0:
		l.hasAskedOthers = l.silentTicks > probeTicks
		for index, broker := range l.brokers.urls {
			if index == l.index {
				go l.probeBroker(broker)
			} else if l.hasAskedOthers {
				go l.compareWith(broker)
			}
		}
	}
}

func (l *liveness) answerTicks() int {
	if time.Since(l.probeAnsweredAt) >= slownessLasts {
		return answerTicksMin
	}
	return max(answerTicksMin, int(2*l.probeTook/livenessTick))
}

func (l *liveness) probeBroker(broker *url.URL) {
	startedAt := time.Now()
	if !l.answers(broker) {
		return
	}
	l.mutex.Lock()
	defer l.mutex.Unlock()
	// Of two probes that have overlapped, the slower one counts.
	if took := time.Since(startedAt); startedAt.After(l.probeAnsweredAt) || took > l.probeTook {
		l.probeTook, l.probeAnsweredAt = took, time.Now()
	}
	l.endSilence()
}

func (l *liveness) compareWith(other *url.URL) {
	if l.answers(other) {
		l.mutex.Lock()
		defer l.mutex.Unlock()
		l.hasOtherAnswered = l.hasAskedOthers
	}
}

func (l *liveness) answers(broker *url.URL) bool {
	ctx, cancel := context.WithTimeout(context.Background(), probeTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, broker.String()+"/livez", nil)
	if err != nil {
		return false
	}
	response, err := l.brokers.http.Do(request)
	if err != nil {
		return false
	}
	defer response.Body.Close()
	// Reading the body lets the next probe use the same connection.
	_, _ = io.CopyN(io.Discard, response.Body, problemBytesMax)
	// A server error comes from a proxy that has lost the broker.
	return response.StatusCode < http.StatusInternalServerError
}
