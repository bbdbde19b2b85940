// Package group tracks the leases, credit and acks of one consumer of a group. It does no I/O.
// See "How consumers work" in clients/DESIGN.md.
package group

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"
)

const (
	tickInterval = 200 * time.Millisecond
	// closeTimeout is how long the last acks may take. It covers a failover.
	closeTimeout = 10 * time.Second
	// outageAfter is longer than a failover, which stays quiet.
	outageAfter = 5 * time.Second
	// jobsMax bounds the memory of a loop with manual acks. A broker has the same bound for a queue.
	jobsMax = 5_000
	// repeatTimeout is how long a loop with manual acks has to repeat a transaction. No handler's end shows that it has given up.
	repeatTimeout = 5 * time.Second
)

var (
	errFailed    = errors.New("the subscription failed")
	errLoopEnded = fmt.Errorf("%w: the loop has ended", ErrStopping)
)

// Options say how the application takes its records.
type Options struct {
	Topic, Group string
	// Limit is the most records that one handler gets.
	Limit int
	// Wait is how long a record waits for its batch to fill.
	Wait time.Duration
	// IsManual means that a job ends with the outcome of its record, and that later ones do not wait for it.
	IsManual bool
	// StopTimeout is 0 if a stop waits for all handlers.
	StopTimeout time.Duration
	Warn        func(text string)
}

// mode is the part of a consumer that differs between ordered and queue mode.
type mode interface {
	receive(frame *Frame)
	disconnected()
	// resume notes that the link is current again, after a reconnect or after this process was blocked.
	resume()
	// tick sends the extensions that are due.
	tick()
	// creditFor returns the record credit that the broker should have while this many handlers are idle and take has nothing.
	creditFor(idleCount int) int
	// take returns the records for one handler: a full batch, or a smaller one whose first record arrived by that time.
	take(due time.Time) []*Lease
	// report sends the outcome that these leases have just got: now, with the next ack, or after the reconnect.
	report(leases []*Lease)
	// finish notes that the handler of these records from take has ended.
	finish(leases []*Lease)
	// releaseIdle gives back the records that no handler has got, and sends the outcomes that wait. It is called repeatedly
	// while the consumer stops.
	releaseIdle()
	// isFlushed is false while an outcome cannot be sent yet.
	isFlushed() bool
	// waitingSince is when the oldest request without a reply was sent, or zero.
	waitingSince() time.Time
}

// taker is a pool of handlers, or a call of Next.
type taker struct {
	ctx       context.Context
	idleCount func() int
	start     func(*Job)
}

// Consumer hands the records of a group to handlers, and keeps the time: extensions, time limits and the end.
type Consumer struct {
	// Life ends when the consumer has stopped and left the group.
	Life    context.Context
	endLife context.CancelFunc
	options Options
	// stopping is closed when no more jobs follow.
	stopping chan struct{}

	// mutex also guards the mode, the jobs and the leases. Exported methods lock it, and the others expect it to be locked.
	mutex    sync.Mutex
	link     link
	warnings *warnings
	// mode is nil until a broker has answered.
	mode  mode
	taker *taker
	// running has the oldest job first.
	running    []*Job
	stopSignal context.Context
	tickedAt   time.Time
	// wokeAt is when this process last went on after it was blocked.
	wokeAt time.Time
	// stoppedAt and closeBy are zero before the stop, and before the last handler has ended.
	stoppedAt, closeBy time.Time
	err                error
	hasWarnedOfOutage  bool
	hasWarnedOfAcks    bool
}

// NewConsumer starts a timer that runs until the consumer has ended.
func NewConsumer(options Options) *Consumer {
	c := &Consumer{
		options: options, stopping: make(chan struct{}), warnings: newWarnings(options),
		stopSignal: context.Background(), tickedAt: time.Now(),
	}
	c.Life, c.endLife = context.WithCancel(context.Background())
	c.link.onDisconnected = func() { c.mode.disconnected() }
	interval := tickInterval
	// The same timer ends the wait for a batch.
	if options.Wait > 0 {
		interval = min(max(options.Wait/2, tickInterval/10), tickInterval)
	}
	go func() {
		for ticks := time.Tick(interval); ; {
			select {
			case <-ticks:
				c.update(c.onTimer)
			case <-c.Life.Done():
				return
			}
		}
	}()
	return c
}

// Connect starts to use a connection. The previous one must be disconnected.
func (c *Consumer) Connect(connection Connection) {
	c.update(func() { c.link.socket = socket{connection: connection, heardAt: time.Now()} })
}

// Receive handles a frame of the current connection.
func (c *Consumer) Receive(frame *Frame) {
	c.update(func() {
		if c.link.connection == nil {
			return
		}
		wasCurrent := c.link.isCurrent()
		c.link.receive(frame)
		switch {
		case frame.Type == "end" && c.link.hasLeft:
			c.end()
		case frame.Type == "reset":
			c.warnings.trimmed(frame.LostCount)
		case c.mode != nil:
			c.mode.receive(frame)
		case frame.Mode == "queue":
			c.mode = newQueue(&c.link, c.warnings, c.options)
		case frame.Mode == "ordered":
			c.mode = newOrdered(&c.link, c.warnings, c.options)
		}
		if !wasCurrent && c.link.isCurrent() {
			c.mode.resume()
		}
	})
}

// Disconnect notes that the current connection has ended.
func (c *Consumer) Disconnect() {
	c.update(c.link.disconnect)
}

// Fail aborts the handlers and stops the consumer, because reconnecting cannot help.
func (c *Consumer) Fail(err error) {
	c.update(func() {
		c.err = err
		for _, lease := range filter(c.leases(), (*Lease).isRunning) {
			lease.abort(errFailed)
		}
		c.stop()
	})
}

// Work runs each job on a goroutine of its own, which must call Finish. The jobs have the values of the context.
func (c *Consumer) Work(ctx context.Context, concurrency int, run func(*Job)) {
	c.update(func() {
		c.taker = &taker{ctx, func() int { return concurrency - len(c.running) }, func(job *Job) { go run(job) }}
	})
}

// Next waits for a job. It returns nil if the context has ended or the consumer is stopping. Calls must not overlap.
func (c *Consumer) Next(ctx context.Context) (job *Job) {
	if ctx.Err() != nil {
		return nil
	}
	started := make(chan struct{})
	c.update(func() {
		c.taker = &taker{ctx, func() int { return 1 }, func(next *Job) {
			job, c.taker = next, nil
			close(started)
		}}
	})
	select {
	case <-started:
		return job
	case <-ctx.Done():
	case <-c.stopping:
	}
	// A job can still start until this call has the lock.
	c.update(func() { c.taker = nil })
	return job
}

// Stop starts no more jobs. The running ones keep their leases, until StopTimeout.
func (c *Consumer) Stop() {
	c.update(c.stop)
}

// StopAfter is Stop at the end of the context.
func (c *Consumer) StopAfter(ctx context.Context) {
	forget := context.AfterFunc(ctx, c.Stop)
	context.AfterFunc(c.Life, func() { forget() })
	c.update(func() { c.stopSignal = ctx })
}

// Abandon stops the consumer of a loop that has ended, without waiting for its open records.
func (c *Consumer) Abandon() {
	c.update(func() {
		// A record that makes its loop end must count as an attempt, or it would never be parked.
		result := outcome{failed, new(int64), "The loop ended with an error or a break before the record was done.", false}
		if c.options.IsManual && c.isStopping() {
			result = givenBack
		}
		c.abandon(result, errLoopEnded)
	})
}

// Wait returns when the consumer has ended and logged its warnings.
func (c *Consumer) Wait() {
	<-c.warnings.logged
}

// Err returns the error that was passed to Fail, if any.
func (c *Consumer) Err() error {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return c.err
}

// update makes a change under the lock, and then does what the change has made possible.
func (c *Consumer) update(change func()) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	// After a stall, and among busy handlers, any goroutine may run before the timer's.
	if time.Since(c.tickedAt) > tickInterval && c.Life.Err() == nil {
		c.tick()
	}
	// The same holds for the goroutine of StopAfter.
	if c.stopSignal.Err() != nil {
		c.stop()
	}
	change()
	if c.isStopping() {
		c.windDown()
	} else {
		c.startJobs()
	}
}

func (c *Consumer) isStopping() bool {
	return !c.stoppedAt.IsZero()
}

// isOver reports whether no further outcome can reach a broker.
func (c *Consumer) isOver() bool {
	return c.err != nil || c.link.hasLeft || c.Life.Err() != nil
}

func (c *Consumer) startJobs() {
	for c.taker != nil && c.taker.idleCount() > 0 && c.link.isCurrent() && len(c.running) < jobsMax {
		wait := c.options.Wait
		if c.link.timeLimit > 0 {
			wait = min(wait, c.link.timeLimit/10)
		}
		leases := c.mode.take(time.Now().Add(-wait))
		if leases == nil {
			c.link.topUp(c.mode.creditFor(c.taker.idleCount()))
			return
		}
		job := newJob(c.taker.ctx, c, leases)
		c.running = append(c.running, job)
		c.taker.start(job)
	}
}

// settle gives this outcome to the leases, unless their transaction demands another one.
func (c *Consumer) settle(leases []*Lease, result outcome) {
	if open := filter(leases, func(lease *Lease) bool { return lease.uncommitted != nil }); len(open) > 0 && result.verdict == done {
		c.warnings.uncommitted(open)
	}
	for len(leases) > 0 {
		own, count := leases[0].outcomeFor(result), 1
		for count < len(leases) && leases[count].outcomeFor(result) == own {
			count++
		}
		c.report(leases[:count], own)
		// In ordered mode, anything but an ack ends the later records.
		leases = filter(leases[count:], (*Lease).isRunning)
	}
}

func (c *Consumer) report(leases []*Lease, result outcome) {
	for _, lease := range leases {
		lease.outcome = result
	}
	c.mode.report(leases)
}

func (c *Consumer) finish(job *Job) {
	if index := slices.Index(c.running, job); index >= 0 {
		c.running = slices.Delete(c.running, index, index+1)
		c.mode.finish(job.Leases)
	}
}

// cut ends a job, whether or not its handler reacts.
func (c *Consumer) cut(job *Job, result outcome, why error) {
	running := job.running()
	c.settle(running, result)
	for _, lease := range running {
		lease.abort(why)
	}
	// A handler that has settled all its records may still be running.
	job.cancel(fmt.Errorf("%w, because %w", ErrLeaseLost, why))
	c.finish(job)
}

func (c *Consumer) stop() {
	if !c.isStopping() {
		c.stoppedAt = time.Now()
		close(c.stopping)
		c.link.drain()
	}
}

func (c *Consumer) abandon(result outcome, why error) {
	c.stop()
	for len(c.running) > 0 {
		c.cut(c.running[0], result, why)
	}
}

// windDown waits for the handlers, then until the acks are durable, and leaves the group.
func (c *Consumer) windDown() {
	if c.mode != nil {
		c.mode.releaseIdle()
	}
	switch {
	case len(c.running) > 0:
	case c.mode == nil || c.err != nil:
		c.end()
	default:
		if c.closeBy.IsZero() {
			c.closeBy = time.Now().Add(closeTimeout)
		}
		if c.link.isCurrent() && c.mode.isFlushed() {
			c.link.leave()
		}
	}
}

func (c *Consumer) end() {
	if c.Life.Err() == nil {
		c.endLife()
		c.warnings.close()
	}
}

func (c *Consumer) leases() (leases []*Lease) {
	for _, job := range c.running {
		leases = append(leases, job.Leases...)
	}
	return leases
}
