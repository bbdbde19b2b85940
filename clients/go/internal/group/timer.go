package group

import (
	"fmt"
	"slices"
	"time"
)

// What a consumer does as time passes. The library's own clock ends no lease: only the two deadlines abort a handler.

func (c *Consumer) onTimer() {
	c.tick()
	c.checkDeadlines()
	c.warnOfWaits()
}

// tick keeps the leases alive.
func (c *Consumer) tick() {
	gap := time.Since(c.tickedAt)
	c.tickedAt = time.Now()
	c.link.dropIfSilent(max(0, gap-tickInterval))
	if c.mode == nil {
		return
	}
	if gap >= c.link.lease/3 {
		c.warnings.stalled(filter(c.leases(), func(lease *Lease) bool { return !lease.isAborted }), gap, c.link.lease)
		c.link.doubt()
	}
	// The broker's replies may be waiting unread.
	if gap >= 5*tickInterval {
		c.wokeAt = time.Now()
	}
	if len(c.running) > 0 {
		c.link.showLife()
	}
	c.mode.tick()
}

func (c *Consumer) checkDeadlines() {
	for _, job := range slices.Clone(c.running) {
		if c.link.timeLimit > 0 && time.Since(job.since) >= c.link.timeLimit {
			c.timeOut(job)
		} else if c.options.IsManual {
			c.checkManual(job)
		}
	}
	if timeout := c.options.StopTimeout; timeout > 0 && c.isStopping() && time.Since(c.stoppedAt) >= timeout {
		if running := filter(c.leases(), (*Lease).isRunning); len(running) > 0 {
			c.warnings.stopped(running, timeout)
		}
		c.abandon(givenBack, ErrStopping)
	}
	if !c.closeBy.IsZero() && time.Until(c.closeBy) <= 0 {
		c.warnings.unconfirmed()
		c.end()
	}
}

func (c *Consumer) checkManual(job *Job) {
	if last := job.Leases[0].uncommitted; last != nil && !last.endedAt.IsZero() && time.Since(last.endedAt) >= repeatTimeout {
		c.settle(job.running(), acknowledged)
	}
	if !job.Leases[0].isRunning() {
		c.finish(job)
	}
}

func (c *Consumer) timeOut(job *Job) {
	reason := fmt.Sprintf("The handler exceeded the time limit of the group (timeoutMs: %d).", c.link.timeLimit.Milliseconds())
	if running := job.running(); len(running) > 0 {
		c.warnings.add(c.warnings.failure(running, reason, false))
	}
	c.cut(job, outcome{verdict: failed, reason: reason}, ErrTimeLimit)
}

func (c *Consumer) warnOfWaits() {
	if c.mode == nil || c.err != nil {
		return
	}
	silentSince := c.link.silentSince
	if silentSince.IsZero() {
		silentSince = c.mode.waitingSince()
	}
	if silentSince.IsZero() || min(time.Since(silentSince), time.Since(c.wokeAt)) < outageAfter {
		c.hasWarnedOfOutage = false
	} else if !c.hasWarnedOfOutage && len(c.running) > 0 {
		c.hasWarnedOfOutage = true
		c.warnings.outage(c.leases())
	}
	isWaiting := c.options.IsManual && c.taker != nil && len(c.running) > 0
	if isWaiting && !c.hasWarnedOfAcks && time.Since(c.running[0].since) >= c.link.lease {
		c.hasWarnedOfAcks = true
		c.warnings.unacknowledged(c.leases())
	}
}
