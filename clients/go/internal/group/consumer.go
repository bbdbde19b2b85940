// Package group tracks the leases, credit and acks of one consumer of a group. It does no I/O.
// See "How consumers work" in clients/CONFORMANCE.md.
package group

import (
	"context"
	"slices"
	"sync"
	"time"
)

const (
	tickInterval = 200 * time.Millisecond
	// closeTimeout is how long the last acks may take. It covers a failover.
	closeTimeout = 10 * time.Second
)

// mode is the part of a consumer that differs between ordered and queue mode.
type mode interface {
	receive(frame *Frame)
	// disconnected gets the time until which no other member can own this member's partitions.
	disconnected(safeUntil time.Time)
	// tick extends and expires leases.
	tick()
	// creditFor returns the record credit that the broker should have while this many handlers are idle.
	creditFor(idleCount int) int
	// take returns the next record that may be worked on, or nil.
	take() *Lease
	// finish notes that the application has stopped working on a record from take.
	finish(lease *Lease)
	// releaseIdle gives back what is not being worked on. It is called repeatedly while the consumer stops.
	releaseIdle()
	// isFlushed is false while an outcome cannot be sent yet.
	isFlushed() bool
}

// waiter is a call of Next.
type waiter struct {
	ctx   context.Context
	lease chan *Lease
}

// Consumer hands the records of a group to any number of handlers. It is safe for concurrent use.
type Consumer struct {
	// life ends when the broker confirms the unsubscribe, when the subscription fails, or when Close gives up.
	life context.Context
	end  context.CancelFunc

	// mutex also guards the mode and all leases. Exported methods lock it, and the others expect it to be locked.
	mutex sync.Mutex
	link  link
	// mode is nil until a broker has answered.
	mode       mode
	idle       []*waiter
	running    map[*Lease]bool
	tickedAt   time.Time
	isStopping bool
	isClosing  bool
	err        error
}

// NewConsumer starts a timer that runs until Close.
func NewConsumer() *Consumer {
	c := &Consumer{running: map[*Lease]bool{}}
	c.life, c.end = context.WithCancel(context.Background())
	go func() {
		for ticks := time.Tick(tickInterval); ; {
			select {
			case <-ticks:
				c.update(c.tick)
			case <-c.life.Done():
				return
			}
		}
	}()
	return c
}

// Connect starts to use a connection. The previous one must be disconnected.
func (c *Consumer) Connect(connection Connection) {
	c.update(func() { c.link = link{connection: connection, heardAt: time.Now()} })
}

// Receive handles a frame of the current connection.
func (c *Consumer) Receive(frame *Frame) {
	c.update(func() {
		// If this process was frozen, the frames that have waited in the socket are out of date.
		if c.dropIfSilent(); c.link.connection == nil {
			return
		}
		c.link.receive(frame)
		switch {
		case frame.Type == "end" && c.link.hasUnsubscribed:
			c.end()
		case c.mode != nil:
			c.mode.receive(frame)
		case frame.Mode == "queue":
			c.mode = newQueue(c.link.send)
		case frame.Mode == "ordered":
			c.mode = newOrdered(c.link.send)
		}
	})
}

// Disconnect notes that the current connection has ended.
func (c *Consumer) Disconnect() {
	c.update(c.disconnect)
}

// Fail stops the consumer, because reconnecting cannot help.
func (c *Consumer) Fail(err error) {
	c.update(func() {
		c.err = err
		c.abandon("the subscription failed")
		c.end()
	})
}

// Next waits for a record. It returns nil if the context has ended or the consumer is stopping.
func (c *Consumer) Next(ctx context.Context) *Lease {
	if ctx.Err() != nil {
		return nil
	}
	call := &waiter{ctx, make(chan *Lease, 1)}
	c.update(func() { c.idle = append(c.idle, call) })
	select {
	case lease := <-call.lease:
		return lease
	case <-ctx.Done():
	}
	c.update(func() {
		if index := slices.Index(c.idle, call); index >= 0 {
			c.idle = slices.Delete(c.idle, index, index+1)
			close(call.lease)
		}
	})
	return <-call.lease
}

// Stop hands out no more records. The leases of running ones are still extended.
func (c *Consumer) Stop() {
	c.update(func() { c.isStopping = true })
}

// Err returns the error that was passed to Fail, if any.
func (c *Consumer) Err() error {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return c.err
}

// Close waits until the acks are durable, and leaves the group. It returns false if that takes too long.
func (c *Consumer) Close() bool {
	c.update(func() {
		c.abandon("the consumer was closed")
		if c.mode == nil {
			c.end()
		}
	})
	timeout := time.AfterFunc(closeTimeout, c.end)
	<-c.life.Done()
	return timeout.Stop()
}

// update makes a change under the lock, and then does what the change has made possible.
func (c *Consumer) update(change func()) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	// After a freeze the leases may be over, and any goroutine may wake up before the timer's.
	if time.Since(c.tickedAt) > 2*tickInterval {
		c.tick()
	}
	change()
	if c.isStopping {
		c.windDown()
	} else if c.mode != nil {
		c.handOut()
	}
}

func (c *Consumer) handOut() {
	for ; len(c.idle) > 0; c.idle = c.idle[1:] {
		lease := c.mode.take()
		if lease == nil {
			c.link.topUp(c.mode.creditFor(len(c.idle)))
			return
		}
		lease.start(c.idle[0].ctx, c)
		c.running[lease] = true
		c.idle[0].lease <- lease
	}
}

func (c *Consumer) windDown() {
	for _, call := range c.idle {
		close(call.lease)
	}
	c.idle = nil
	if !c.link.isSubscribed || c.link.hasUnsubscribed {
		return
	}
	c.mode.releaseIdle()
	if !c.isClosing || !c.mode.isFlushed() {
		return
	}
	unsubscribe := request{Type: "unsubscribe", ID: "end", Rest: "released"}
	for lease := range c.running {
		// A record that made its loop end must count as an attempt, or it would never be parked.
		if !lease.isSettled {
			unsubscribe.Rest = ""
		}
	}
	c.link.send(unsubscribe)
	c.link.hasUnsubscribed = true
}

func (c *Consumer) tick() {
	c.tickedAt = time.Now()
	c.dropIfSilent()
	if c.mode != nil {
		c.mode.tick()
	}
}

func (c *Consumer) dropIfSilent() {
	if c.link.connection != nil && isDue(c.link.deadline()) {
		c.link.connection.Drop()
		c.disconnect()
	}
}

func (c *Consumer) disconnect() {
	if c.link.isSubscribed {
		c.mode.disconnected(c.link.deadline())
	}
	c.link = link{}
}

func (c *Consumer) abandon(why string) {
	c.isStopping, c.isClosing = true, true
	for lease := range c.running {
		lease.lose(why)
	}
}

func isDue(deadline time.Time) bool {
	return time.Until(deadline) <= 0
}
