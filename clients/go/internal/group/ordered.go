package group

import (
	"errors"
	"fmt"
	"slices"
	"time"
)

const (
	// grantRecords is small, which spreads the buffer over the partitions: they take turns at the broker.
	grantRecords     = 50
	bufferRecordsMax = 2_000
	bufferBytesMax   = 8 << 20
	// returnTimeout is how long a working broker may take to assign a suspended partition again. Then it has another owner.
	returnTimeout = 5 * time.Second
)

var (
	errMoved  = errors.New("its partition went to another worker")
	errSeek   = errors.New("a seek moved the group")
	errBehind = errors.New("an earlier record of its partition comes again")
)

type ownership int

const (
	gone ownership = iota
	owned
	revoking
	// ending means that a frame is on its way that will end the fence. If the connection breaks, its commit may be lost.
	ending
	// suspended means that the connection or the member's lease has ended, but the partition may come back.
	suspended
)

type partition struct {
	// All records below NextOffset are done. That offset outlives the fence, but not the source.
	position
	source                  string
	state                   ownership
	isPaused                bool
	suspendedAt, advancedAt time.Time
	// open has the records that the application has got, from NextOffset on. They outlive a suspension.
	open []*Lease
	// buffer has the records after those.
	buffer []*Lease
	// handlerCount outlives the fence too, so that two handlers never work on one partition.
	handlerCount int
}

func (p *partition) isHeld() bool {
	return p.state == owned || p.state == revoking
}

// ordered is ordered mode. The broker renews the member's lease while the connection is alive.
type ordered struct {
	link       *link
	warnings   *warnings
	options    Options
	partitions map[int]*partition
	// turns has the partitions with buffered records, the longest waiting first.
	turns                 []*partition
	buffered              credit
	resumedAt, extendedAt time.Time
}

func newOrdered(link *link, warnings *warnings, options Options) *ordered {
	return &ordered{link: link, warnings: warnings, options: options, partitions: map[int]*partition{}}
}

func (o *ordered) receive(frame *Frame) {
	if frame.Type == "revoked" && frame.Reason == "unconfirmed" {
		o.link.drop()
		return
	}
	for _, item := range frame.Items {
		o.add(frame, item)
	}
	for _, named := range frame.Partitions {
		switch p := o.partitions[named.Partition]; {
		case frame.Type == "assigned":
			o.assign(named)
		case p == nil || p.Fence != named.Fence || p.state == gone:
		case frame.Type == "revoking":
			o.revoke(p)
		case frame.Type != "revoked":
		case frame.Reason == "lease":
			o.suspend(p)
		case frame.Reason == "seek":
			o.end(p, errSeek)
		default:
			o.end(p, fmt.Errorf("its partition was revoked (%s)", frame.Reason))
		}
	}
}

func (o *ordered) disconnected() {
	for _, p := range o.partitions {
		o.suspend(p)
	}
}

func (o *ordered) resume() {
	o.resumedAt = time.Now()
}

func (o *ordered) tick() {
	if time.Since(o.extendedAt) >= o.link.lease/3 && o.some(func(p *partition) bool { return p.state == revoking }) {
		o.extendedAt = time.Now()
		o.link.send(request{Type: "ack", Extend: true})
	}
	if !o.link.isCurrent() || time.Since(o.resumedAt) < returnTimeout {
		return
	}
	for _, p := range o.partitions {
		if p.state == suspended && time.Since(p.suspendedAt) >= returnTimeout {
			o.loseToOther(p)
		}
	}
}

func (o *ordered) creditFor(int) int {
	if o.isFull() {
		// All buffered records wait for busy handlers. They must not keep the records of other partitions out.
		if !o.some(func(p *partition) bool { return p.state == owned && len(p.buffer)+p.handlerCount == 0 }) {
			return 0
		}
		if slices.ContainsFunc(o.turns, func(p *partition) bool { return !p.isPaused }) {
			for _, p := range o.turns {
				p.isPaused = true
			}
			o.sendPaused()
		}
	}
	return max(grantRecords, o.options.Limit)
}

func (o *ordered) take(due time.Time) []*Lease {
	for index, p := range o.turns {
		if p.state != owned || (p.handlerCount > 0 && !o.options.IsManual) {
			continue
		}
		count := o.options.Limit
		// The failure of a batch counts for its first record. Alone, that record cannot be parked for the fault of another.
		if p.buffer[0].Attempt > 1 {
			count = 1
		}
		if len(p.buffer) < count && p.buffer[0].receivedAt.After(due) && !o.isFull() {
			continue
		}
		o.turns = append(slices.Delete(o.turns, index, index+1), p)
		leases := o.unbuffer(p, count)
		for _, lease := range leases {
			if len(p.open) > 0 {
				lease.previous = p.open[len(p.open)-1]
			}
			p.open = append(p.open, lease)
		}
		p.handlerCount++
		return leases
	}
	return nil
}

func (o *ordered) report(leases []*Lease) {
	first := leases[0]
	p := o.partitions[first.Partition]
	if first.Source != p.source {
		return
	}
	committed, isDone := p.NextOffset, first.outcome.verdict == done
	if isDone {
		p.advancedAt = time.Now()
		// A record that was lost is no longer open, but its work is still worth an ack.
		if first.previous == nil {
			p.NextOffset = max(p.NextOffset, first.Offset+1)
		}
	}
	o.flush(p, committed)
	if isDone && first.previous == nil && first.isAborted && p.state == gone {
		o.warnings.late(idsOf(leases), errMoved)
	}
}

func (o *ordered) finish(leases []*Lease) {
	p := o.partitions[leases[0].Partition]
	if p.handlerCount--; p.state == revoking {
		o.revoke(p)
	}
}

// releaseIdle does nothing: after a drain frame, the broker revokes all partitions.
func (o *ordered) releaseIdle() {}

func (o *ordered) isFlushed() bool {
	return !o.some(func(p *partition) bool { return p.state == suspended })
}

// waitingSince is zero, because commits get no replies. The broker reports an outage with a revoked frame.
func (o *ordered) waitingSince() time.Time { return time.Time{} }

func (o *ordered) assign(next assignment) {
	p := o.partitions[next.Partition]
	if p == nil {
		o.partitions[next.Partition] = &partition{position: next.position, source: next.Source, state: owned}
		return
	}
	if p.Fence == next.Fence && p.source == next.Source && p.state != suspended {
		// The broker has cancelled its request. After a release or a failure, that comes too late.
		if p.state == revoking {
			p.state = owned
		}
		return
	}
	offset, isCounted := p.NextOffset, false
	if len(p.open) > 0 {
		first := p.open[0]
		offset = first.Offset
		isCounted = first.isSettled() && (next.NextOffset > offset || (next.NextOffset == offset && next.Attempt > first.Attempt))
	}
	switch {
	case p.source != next.Source:
		o.end(p, errSeek)
		p.NextOffset = next.NextOffset
	case isCounted:
		o.end(p, errBehind)
	case p.state == suspended && next.NextOffset > offset:
		o.loseToOther(p)
	}
	p.state, p.Fence, p.source, p.NextOffset = owned, next.Fence, next.Source, max(p.NextOffset, next.NextOffset)
	for _, lease := range p.open {
		lease.currentFence = next.Fence
	}
	o.flush(p, next.NextOffset)
}

func (o *ordered) add(frame *Frame, item Item) {
	p := o.partitions[item.Partition]
	if p == nil || !p.isHeld() || p.Fence != frame.Fence {
		return
	}
	if item.Offset < p.NextOffset || (len(p.open) > 0 && item.Offset <= p.open[len(p.open)-1].Offset) {
		return
	}
	if len(p.buffer) == 0 {
		o.turns = append(o.turns, p)
	}
	p.buffer = append(p.buffer, newLease(frame, item))
	o.buffered.Records++
	o.buffered.Bytes += item.Size
}

// flush moves the position over the records that are done, and tells the broker what it does not know yet.
func (o *ordered) flush(p *partition, committed int64) {
	for len(p.open) > 0 && (p.open[0].outcome.verdict == done || p.open[0].Offset < p.NextOffset) {
		p.NextOffset = max(p.NextOffset, shift(&p.open, 1)[0].Offset+1)
	}
	for len(p.buffer) > 0 && p.buffer[0].Offset < p.NextOffset {
		o.unbuffer(p, 1)
	}
	if len(p.open) > 0 {
		p.open[0].previous = nil
	}
	switch {
	case !p.isHeld():
	case len(p.open) > 0 && p.open[0].isSettled():
		o.giveBack(p, p.open[0])
	case p.NextOffset > committed:
		o.link.send(request{Type: "ack", Positions: []position{p.position}})
	}
}

// giveBack sends a failure or release. The record stays open until a revoked frame confirms it, and is otherwise sent again.
func (o *ordered) giveBack(p *partition, first *Lease) {
	if first.outcome.verdict == failed {
		o.link.send(request{Type: "ack", Failed: []failure{first.outcome.failure(first, p.Fence)}})
	} else {
		o.link.send(request{Type: "ack", Released: []string{first.ID}, Fence: p.Fence, DelayMs: first.outcome.delayMs})
	}
	p.state = ending
	o.unbuffer(p, len(p.buffer))
	for _, lease := range p.open[1:] {
		if !lease.isSettled() {
			lease.abort(errBehind)
		}
	}
	p.open = []*Lease{first}
}

// revoke releases the partition, or waits for its handlers first.
func (o *ordered) revoke(p *partition) {
	if !p.isHeld() {
		return
	}
	if p.state = revoking; p.handlerCount == 0 {
		o.link.send(request{Type: "release", Partitions: []claim{p.claim}})
		p.state = ending
		o.unbuffer(p, len(p.buffer))
	}
}

func (o *ordered) suspend(p *partition) {
	if p.state != gone && p.state != suspended {
		p.state, p.suspendedAt = suspended, time.Now()
		o.unbuffer(p, len(p.buffer))
	}
}

func (o *ordered) loseToOther(p *partition) {
	if len(p.open) == 0 && p.advancedAt.After(p.suspendedAt.Add(-o.link.lease)) {
		o.warnings.late([]string{idOf(p.Partition, p.NextOffset-1)}, errMoved)
	}
	o.end(p, errMoved)
}

func (o *ordered) end(p *partition, why error) {
	p.state = gone
	o.unbuffer(p, len(p.buffer))
	o.warnings.lose(shift(&p.open, len(p.open)), why)
}

func (o *ordered) unbuffer(p *partition, count int) []*Lease {
	leases := shift(&p.buffer, count)
	for _, lease := range leases {
		o.buffered.Records--
		o.buffered.Bytes -= lease.Size
	}
	if len(p.buffer) == 0 {
		o.turns = slices.DeleteFunc(o.turns, func(each *partition) bool { return each == p })
		if p.isPaused {
			p.isPaused = false
			o.sendPaused()
		}
	}
	return leases
}

func (o *ordered) sendPaused() {
	paused := []int{}
	for _, p := range o.turns {
		if p.isPaused {
			paused = append(paused, p.Partition)
		}
	}
	o.link.send(request{Type: "pause", Partitions: paused})
}

func (o *ordered) isFull() bool {
	return o.buffered.Records >= bufferRecordsMax || o.buffered.Bytes >= bufferBytesMax
}

func (o *ordered) some(isMatch func(*partition) bool) bool {
	for _, p := range o.partitions {
		if isMatch(p) {
			return true
		}
	}
	return false
}
