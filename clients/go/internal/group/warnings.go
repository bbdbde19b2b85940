package group

import (
	"fmt"
	"strings"
	"time"
)

const (
	namedMax = 5
	// stallMemory is the time after a stall within which a loss is probably its result.
	stallMemory = 30 * time.Second
	// backlogMax bounds the warnings that wait for a logger. Further ones are dropped.
	backlogMax = 1_000
)

// warnings is everything that a consumer tells the person who runs it. The texts are those of the TypeScript client.
type warnings struct {
	topic, group string
	// backlog is nil once the consumer has ended.
	backlog chan string
	// logged is closed after the last warning.
	logged    chan struct{}
	stall     time.Duration
	stalledAt time.Time
}

// newWarnings logs on a goroutine of its own, so that a logger that blocks cannot cost a lease.
func newWarnings(options Options) *warnings {
	backlog, logged := make(chan string, backlogMax), make(chan struct{})
	go func() {
		defer close(logged)
		for text := range backlog {
			options.Warn(text)
		}
	}()
	return &warnings{topic: options.Topic, group: options.Group, backlog: backlog, logged: logged}
}

func (w *warnings) add(text string) {
	select {
	case w.backlog <- text:
	default:
	}
}

func (w *warnings) close() {
	close(w.backlog)
	w.backlog = nil
}

// lose aborts the leases, and warns of those that a handler was working on.
func (w *warnings) lose(leases []*Lease, why error) {
	running := filter(leases, (*Lease).isRunning)
	for _, lease := range leases {
		if !lease.isSettled() {
			lease.abort(why)
		}
	}
	if len(running) > 0 {
		w.add(fmt.Sprintf("Lost the lease of %s: %v.%s Another worker may repeat the work.", w.name(idsOf(running)), why, w.recentStall()))
	}
}

func (w *warnings) late(ids []string, why error) {
	w.add(fmt.Sprintf("The ack of %s may have come too late: %v.%s Another worker may repeat the work.", w.name(ids), why, w.recentStall()))
}

func (w *warnings) stalled(running []*Lease, stall, lease time.Duration) {
	w.stall, w.stalledAt = stall, time.Now()
	if len(running) > 0 {
		w.add(fmt.Sprintf("This process was blocked for %s while it worked on %s, and a lease lasts %s. "+
			"The process was paused, or got no CPU time. Lower the Concurrency of long computations, or raise the leaseMs of the group.",
			seconds(stall), w.name(idsOf(running)), seconds(lease)))
	}
}

func (w *warnings) outage(running []*Lease) {
	w.add(fmt.Sprintf("No broker answers for group '%s'. The work on %s goes on, and is acknowledged when a broker is back. "+
		"No new work starts until then.", w.group, w.name(idsOf(running))))
}

// failure only returns the text. A handler logs its own error, which slows it down to the pace of the logger.
func (w *warnings) failure(leases []*Lease, reason string, isParked bool) string {
	how := ""
	if isParked {
		how = " permanently"
	} else if len(leases) == 1 {
		how = fmt.Sprintf(" on attempt %d", leases[0].Attempt)
	}
	return fmt.Sprintf("The work on %s failed%s: %s", w.name(idsOf(leases)), how, reason)
}

func (w *warnings) uncommitted(leases []*Lease) {
	w.add(fmt.Sprintf("No transaction has committed %s, so the work is not acknowledged and comes again.", w.name(idsOf(leases))))
}

func (w *warnings) stopped(leases []*Lease, timeout time.Duration) {
	w.add(fmt.Sprintf("The work on %s did not end within StopTimeout (%s). It was aborted and released.",
		w.name(idsOf(leases)), seconds(timeout)))
}

func (w *warnings) unacknowledged(leases []*Lease) {
	w.add(fmt.Sprintf("The loop waits for another record, and has not acknowledged %s for a whole lease. "+
		"The next record may only come after that. To collect records, use ConsumeBatches.", w.name(idsOf(leases))))
}

func (w *warnings) trimmed(count int64) {
	w.add(fmt.Sprintf("%d records of '%s' were trimmed before group '%s' read them.", count, w.topic, w.group))
}

func (w *warnings) unconfirmed() {
	w.add(fmt.Sprintf("No broker confirmed the last acks of group '%s'. Some records may be delivered again.", w.group))
}

func (w *warnings) name(ids []string) string {
	noun, more := "records", ""
	if len(ids) == 1 {
		noun = "record"
	} else if len(ids) > namedMax {
		ids, more = ids[:namedMax], fmt.Sprintf(" and %d more", len(ids)-namedMax)
	}
	return fmt.Sprintf("%s %s%s of '%s'", noun, strings.Join(ids, ", "), more, w.topic)
}

func (w *warnings) recentStall() string {
	if time.Since(w.stalledAt) >= stallMemory {
		return ""
	}
	return fmt.Sprintf(" This process was blocked for %s before that.", seconds(w.stall))
}

func seconds(duration time.Duration) string {
	return strings.TrimSuffix(fmt.Sprintf("%.1f", duration.Seconds()), ".0") + " s"
}
