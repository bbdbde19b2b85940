package group

import (
	"math"
	"slices"
	"time"
)

const (
	// grantRecords is small, which spreads the buffer over the partitions: they take turns at the broker.
	grantRecords     = 50
	bufferRecordsMax = 2_000
	bufferBytesMax   = 8 << 20
)

type ownership int

const (
	gone ownership = iota
	owned
	revoking
	// suspended means that the connection broke, and the next one may get the partition back.
	suspended
)

type partition struct {
	// All records below NextOffset are done. That offset outlives the fence, but not the source.
	assignment
	state          ownership
	suspendedUntil time.Time
	// buffer keeps a record until it is done.
	buffer []Item
	// running outlives the fence too, so that two handlers never work on one partition.
	running *Lease
}

func (p *partition) isHeld() bool {
	return p.state == owned || p.state == revoking
}

// ordered is ordered mode. The broker renews the member's lease while the connection is alive.
type ordered struct {
	send       func(request)
	partitions map[int]*partition
	// turns has the partitions with buffered records, the longest waiting first.
	turns    []*partition
	buffered credit
}

func newOrdered(send func(request)) *ordered {
	return &ordered{send: send, partitions: map[int]*partition{}}
}

func (o *ordered) receive(frame *Frame) {
	for _, item := range frame.Items {
		o.add(item, frame.Fence)
	}
	for _, named := range frame.Partitions {
		switch p := o.held(named.claim); {
		case frame.Type == "assigned":
			o.assign(named)
		case frame.Type == "revoked" && p != nil:
			o.end(p, "its partition was revoked ("+frame.Reason+")")
		case frame.Type == "revoking" && p != nil:
			p.state = revoking
			o.handOver(p)
		}
	}
}

func (o *ordered) disconnected(safeUntil time.Time) {
	for _, p := range o.partitions {
		if p.isHeld() {
			p.state, p.suspendedUntil = suspended, safeUntil
			o.discard(p, math.MaxInt64)
		}
	}
}

func (o *ordered) tick() {
	for _, p := range o.partitions {
		if p.state == suspended && isDue(p.suspendedUntil) {
			o.end(p, "no broker confirmed its partition for half a lease")
		}
	}
}

func (o *ordered) creditFor(int) int {
	if o.buffered.Records >= bufferRecordsMax || o.buffered.Bytes >= bufferBytesMax {
		return 0
	}
	return grantRecords
}

func (o *ordered) take() *Lease {
	index := slices.IndexFunc(o.turns, func(p *partition) bool { return p.running == nil })
	if index < 0 {
		return nil
	}
	p := o.turns[index]
	o.turns = append(slices.Delete(o.turns, index, index+1), p)
	lease := &Lease{Item: p.buffer[0], Source: p.Source, Fence: p.Fence}
	lease.report = func(result outcome) { o.settle(p, lease, result) }
	p.running = lease
	return lease
}

func (o *ordered) finish(lease *Lease) {
	if p := o.partitions[lease.Partition]; p.running == lease {
		p.running = nil
		o.handOver(p)
	}
}

// releaseIdle does nothing: a released partition would only be assigned to this member again. They all move when it leaves.
func (o *ordered) releaseIdle() {}

func (o *ordered) isFlushed() bool {
	for _, p := range o.partitions {
		if p.state == suspended {
			return false
		}
	}
	return true
}

func (o *ordered) assign(next assignment) {
	switch p := o.partitions[next.Partition]; {
	case p == nil:
		o.partitions[next.Partition] = &partition{assignment: next, state: owned}
	case p.Source != next.Source:
		o.end(p, "a seek moved the group")
		p.assignment, p.state = next, owned
	case p.Fence != next.Fence:
		p.Fence, p.NextOffset, p.state = next.Fence, max(p.NextOffset, next.NextOffset), owned
		if p.NextOffset > next.NextOffset {
			o.commit(p)
		}
	case p.state == revoking:
		// The broker has cancelled its request. After a release or a failure, that comes too late.
		p.state = owned
	}
}

func (o *ordered) add(item Item, fence int64) {
	p := o.held(claim{item.Partition, fence})
	if p == nil || item.Offset < p.NextOffset {
		return
	}
	if len(p.buffer) == 0 {
		o.turns = append(o.turns, p)
	}
	p.buffer = append(p.buffer, item)
	o.buffered.Records++
	o.buffered.Bytes += item.Size
}

// settle leaves a released record in the buffer. One that fails without a connection arrives again after the reconnect.
func (o *ordered) settle(p *partition, lease *Lease, result outcome) {
	if lease.Source != p.Source || lease.Offset < p.NextOffset {
		return
	}
	if result.isDone {
		p.NextOffset = lease.Offset + 1
		o.discard(p, p.NextOffset)
		o.commit(p)
	} else if result.failure != nil && p.isHeld() {
		result.failure.Fence = p.Fence
		o.send(request{Type: "ack", Failed: []failure{*result.failure}})
		o.end(p, "it failed")
	} else if len(lease.outputs) > 0 && p.isHeld() {
		// The broker rejects a different output under the same fence, so the next attempt needs a new one.
		p.state = revoking
	}
}

func (o *ordered) commit(p *partition) {
	if p.isHeld() {
		o.send(request{Type: "ack", Positions: []position{p.position}})
	}
}

// handOver releases the partition if the broker has asked for it and no handler is working on it.
func (o *ordered) handOver(p *partition) {
	if p.state == revoking && p.running == nil {
		o.send(request{Type: "release", Partitions: []claim{p.claim}})
		o.end(p, "its partition was released")
	}
}

func (o *ordered) end(p *partition, why string) {
	p.state = gone
	o.discard(p, math.MaxInt64)
	if p.running != nil {
		p.running.lose(why)
	}
}

func (o *ordered) discard(p *partition, belowOffset int64) {
	for len(p.buffer) > 0 && p.buffer[0].Offset < belowOffset {
		o.buffered.Records--
		o.buffered.Bytes -= p.buffer[0].Size
		p.buffer[0], p.buffer = Item{}, p.buffer[1:]
	}
	if len(p.buffer) == 0 {
		o.turns = slices.DeleteFunc(o.turns, func(each *partition) bool { return each == p })
	}
}

func (o *ordered) held(named claim) *partition {
	if p := o.partitions[named.Partition]; p != nil && p.isHeld() && p.claim == named {
		return p
	}
	return nil
}
