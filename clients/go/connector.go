package synod

import (
	"context"
	"net/url"

	"synod.dev/client/generated"
)

// connector opens the successive sessions of one subscription, and decides whether another one can help.
type connector struct {
	brokers *brokers
	// brokerIndex is independent of the broker that the client's calls use.
	brokerIndex       int
	isSubscribed      bool
	hasEverSubscribed bool
	failures          int
	// isPinned keeps a subscription that one broker cannot serve from returning to the socket that the others have there.
	isPinned bool
	// staleToken is 0, or the number of the last token that was asked for before a broker said forbidden.
	staleToken int64
}

func (c *connector) broker() *url.URL {
	return c.brokers.urls[c.brokerIndex]
}

func (c *connector) open(subscribe subscribeFrame) *session {
	c.isSubscribed = false
	opened := newSession(subscribe)
	if subscribe.Group == nil {
		c.brokers.sockets.place(opened, c.brokers, c.brokerIndex, c.isPinned)
	} else {
		// A member of a group needs its own socket, because it breaks the connection to keep its leases.
		openSocket(opened, c.brokers, c.brokerIndex)
	}
	socket, stale := opened.socket, c.staleToken
	c.brokerIndex = socket.brokerIndex
	if _, err := encodeFrame(subscribe); err != nil {
		opened.finish(err, false)
	}
	go func() {
		if stale > 0 {
			socket.renew(stale, opened.subscribe.SID)
		}
		socket.start(opened)
	}()
	return opened
}

func (c *connector) subscribed() {
	c.isSubscribed, c.hasEverSubscribed = true, true
	c.isPinned, c.staleToken = false, 0
	c.brokers.reachability.reached()
}

// moveOn switches to the next broker and backs off. It returns the session's error if reconnecting cannot help.
func (c *connector) moveOn(ctx context.Context, err error) error {
	switch access := c.brokers.access; {
	// A function whose very first tokens have already expired is a mistake in the program, and no outage.
	case codeOf(err) == generated.ErrorCodeTokenExpired && !c.hasEverSubscribed:
		return err
	case access.isInvalidToken(err):
		c.brokers.reachability.lacksToken(err)
		// An invalid token says nothing about the grant, so it does not count as the one attempt after forbidden.
		if c.staleToken > 0 {
			c.staleToken = access.askCount.Load()
		}
	case access.isInsufficientToken(err) && c.staleToken == 0:
		c.staleToken = access.askCount.Load()
	case !isPassing(err):
		c.staleToken = 0
		return err
	case !c.isSubscribed:
		c.brokers.reachability.failed(c.broker(), err)
	}
	c.brokerIndex = (c.brokerIndex + 1) % len(c.brokers.urls)
	c.failures++
	if !sleep(ctx, max(backoff(c.failures), limitedFor(err))) {
		return ctx.Err()
	}
	return nil
}
