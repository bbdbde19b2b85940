package synod

import (
	"context"
	"net/url"
)

// connector opens the successive sessions of one subscription, each at the next broker.
type connector struct {
	brokers *brokers
	// brokerIndex is independent of the broker that the client's calls use.
	brokerIndex  int
	isSubscribed bool
	failures     int
}

func (c *connector) broker() *url.URL {
	return c.brokers.urls[c.brokerIndex]
}

func (c *connector) open(subscribe subscribeFrame) *session {
	c.isSubscribed = false
	return openSession(c.brokers, c.broker(), subscribe)
}

func (c *connector) subscribed() {
	c.isSubscribed = true
	c.brokers.reachability.reached()
}

// moveOn switches to the next broker and backs off. It returns the session's error if reconnecting cannot help.
func (c *connector) moveOn(ctx context.Context, err error) error {
	if !isPassing(err) {
		return err
	}
	if !c.isSubscribed {
		c.brokers.reachability.failed(c.broker(), err)
	}
	c.brokerIndex = (c.brokerIndex + 1) % len(c.brokers.urls)
	c.failures++
	if !sleep(ctx, max(backoff(c.failures), limitedFor(err))) {
		return ctx.Err()
	}
	return nil
}
