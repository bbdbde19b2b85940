package main

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"runtime"
	"sync"
	"syscall"
	"time"
)

// atFixedRate starts requests on a schedule, whether or not earlier ones have been answered. A latency counts from the time at
// which its request was due, so a stall shows in every request that it delays (no coordinated omission).
func atFixedRate(send func() bool) {
	var mutex sync.Mutex
	var latencies []float64
	failed := 0
	var requests sync.WaitGroup
	places := make(chan struct{}, *inFlight)
	// Go's own timers are up to a millisecond late.
	runtime.LockOSThread()
	start := time.Now()
	for number := range int(*rate * *seconds) {
		due := start.Add(time.Duration(float64(number) / *rate * float64(time.Second)))
		for time.Until(due) > 0 {
			wait := syscall.NsecToTimespec(time.Until(due).Nanoseconds())
			_ = syscall.Nanosleep(&wait, nil)
		}
		places <- struct{}{}
		requests.Go(func() {
			ok := send()
			took := time.Since(due)
			<-places
			mutex.Lock()
			defer mutex.Unlock()
			if ok {
				latencies = append(latencies, milliseconds(took))
			} else {
				failed++
			}
		})
	}
	requests.Wait()
	report(latencies, failed, time.Since(start))
}

type connection struct {
	net.Conn
	responses *bufio.Reader
}

// poster POSTs records over HTTP/1.1, with one request at a time on each connection. The client of net/http would take
// several times the CPU time of the client of NATS, and so away from the brokers.
type poster struct {
	target *url.URL
	mutex  sync.Mutex
	idle   []connection
}

// connect fills the pool before the clock starts, as the client of NATS has connected by then too.
func (p *poster) connect(count int) {
	var opening sync.WaitGroup
	for range count {
		c, err := p.open()
		must(err)
		// A broker serves a connection on its fast path only if the first request follows at once.
		opening.Go(func() { p.postOn(c) })
	}
	opening.Wait()
}

func (p *poster) post() bool {
	c, err := p.take()
	return err == nil && p.postOn(c)
}

func (p *poster) postOn(c connection) bool {
	var err error
	record := nextRecord()
	head := "POST %s HTTP/1.1\r\nhost: %s\r\ncontent-type: application/json\r\ncontent-length: %d\r\n\r\n%s"
	must(c.SetDeadline(time.Now().Add(answerTime)))
	var response *http.Response
	if _, err = fmt.Fprintf(c, head, p.target.Path, p.target.Host, len(record), record); err == nil {
		response, err = http.ReadResponse(c.responses, nil)
	}
	if err == nil {
		_, err = io.Copy(io.Discard, response.Body)
	}
	if err != nil || response.Close {
		c.Close()
	} else {
		p.mutex.Lock()
		p.idle = append(p.idle, c)
		p.mutex.Unlock()
	}
	return err == nil && response.StatusCode == http.StatusCreated
}

// take returns the connection that was used last, or opens one.
func (p *poster) take() (connection, error) {
	p.mutex.Lock()
	if last := len(p.idle) - 1; last >= 0 {
		defer p.mutex.Unlock()
		c := p.idle[last]
		p.idle = p.idle[:last]
		return c, nil
	}
	p.mutex.Unlock()
	return p.open()
}

func (p *poster) open() (connection, error) {
	opened, err := net.Dial("tcp", p.target.Host)
	return connection{opened, bufio.NewReader(opened)}, err
}
