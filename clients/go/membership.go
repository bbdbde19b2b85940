package synod

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"synod.dev/client/internal/group"
)

const (
	batchLimitMax = 1_000
	batchWaitMax  = time.Minute
)

// batching is how many records a handler gets, and how long they wait for each other.
type batching struct {
	limit int
	wait  time.Duration
}

var singly = batching{limit: 1}

func inBatches(limit int, wait time.Duration) batching {
	return batching{cmp.Or(limit, 100), max(cmp.Or(wait, 100*time.Millisecond), 0)}
}

// membership keeps a consumer connected to its group, across as many sessions and brokers as it takes.
type membership struct {
	consumer *group.Consumer
	logger   *slog.Logger
	running  sync.WaitGroup
	// Only run's goroutine uses these two.
	connector connector
	subscribe subscribeFrame
}

func join(brokers *brokers, topic string, options ConsumeOptions, batching batching) (*membership, error) {
	switch {
	case options.Group == "":
		return nil, errors.New(`the option Group must be a name, such as "mailer"`)
	case options.StopTimeout < 0:
		return nil, fmt.Errorf("the StopTimeout must not be negative, but is %v", options.StopTimeout)
	case batching.limit < 1 || batching.limit > batchLimitMax:
		return nil, fmt.Errorf("the Limit must be from 1 to %d, not %d", batchLimitMax, batching.limit)
	case batching.wait > batchWaitMax:
		return nil, fmt.Errorf("the Wait must be at most a minute, not %v", batching.wait)
	}
	logger := brokers.reachability.log().With("topic", topic, "group", options.Group)
	m := &membership{
		consumer: group.NewConsumer(group.Options{
			Topic: topic, Group: options.Group, Limit: batching.limit, Wait: batching.wait,
			IsManual: options.ManualAck, StopTimeout: options.StopTimeout, Warn: func(text string) { logger.Warn(text) },
		}),
		logger:    logger,
		connector: connector{brokers: brokers},
		subscribe: subscribeFrame{
			Type: "subscribe", Topic: topic, From: options.From,
			Selection: options.Selection, Credit: &Credit{},
			Group: &sessionGroup{Name: options.Group, Mode: options.Mode, Member: options.Member},
		},
	}
	m.running.Go(func() { m.run(m.consumer.Life) })
	return m, nil
}

// wait returns when the consumer has ended, with the error that ended the subscription, if any.
func (m *membership) wait() error {
	m.consumer.Wait()
	m.running.Wait()
	return m.consumer.Err()
}

func (m *membership) run(ctx context.Context) {
	for ctx.Err() == nil {
		err := m.runSession(ctx)
		if ctx.Err() != nil {
			return
		}
		// A group without a coordinator would otherwise look like one without records.
		if _, isProblem := err.(*Problem); isProblem && isPassing(err) {
			m.connector.brokers.reachability.unavailable(m.connector.broker(), err)
		}
		if err := m.connector.moveOn(ctx, err); err != nil && ctx.Err() == nil {
			m.consumer.Fail(err)
			return
		}
	}
}

// runSession returns the error that ended the session.
func (m *membership) runSession(ctx context.Context) error {
	session := m.connector.open(m.subscribe)
	defer session.socket.closeNormally()
	m.consumer.Connect(session.socket)
	defer m.consumer.Disconnect()
	for {
		frame, err := session.next(ctx)
		if err != nil {
			return err
		}
		if frame.Type == "subscribed" {
			if !GroupMode(frame.Mode).Valid() {
				return errors.New("this broker does not support consumer groups: upgrade it")
			}
			asked := m.subscribe.Group
			m.subscribe.Group = &sessionGroup{asked.Name, GroupMode(frame.Mode), cmp.Or(frame.Member, asked.Member), frame.GroupID}
			m.connector.subscribed()
			m.connector.failures = 0
		}
		m.consumer.Receive(frame.forGroup())
	}
}
