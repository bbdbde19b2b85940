package synod

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"maps"
	"sync"

	"synod.dev/client/internal/group"
)

// membership keeps a consumer connected to its group, across as many sessions and brokers as it takes.
type membership struct {
	consumer *group.Consumer
	logger   *slog.Logger
	isManual bool
	hangUp   context.CancelFunc
	running  sync.WaitGroup
	// Only run's goroutine uses these two.
	connector connector
	subscribe subscribeFrame
}

func join(brokers *brokers, topic string, options ConsumeOptions) *membership {
	ctx, hangUp := context.WithCancel(context.Background())
	m := &membership{
		consumer:  group.NewConsumer(),
		logger:    brokers.reachability.log().With("topic", topic, "group", options.Group),
		isManual:  options.ManualAck,
		hangUp:    hangUp,
		connector: connector{brokers: brokers},
		subscribe: subscribeFrame{
			Type: "subscribe", ID: subscriptionID, SID: subscriptionID, Topic: topic, From: options.From,
			Group: &sessionGroup{options.Group, options.Mode, options.Member},
		},
	}
	m.running.Go(func() { m.run(ctx) })
	return m
}

// next waits for a record. It returns nil if the context has ended or the consumer is stopping.
func (m *membership) next(ctx context.Context) *GroupRecord {
	for lease := m.consumer.Next(ctx); lease != nil; lease = m.consumer.Next(ctx) {
		received := lease.Record.(sizedRecord)
		record := &GroupRecord{received.record, received.attempt, lease.Source, lease.Fence, lease, m.isManual}
		if received.err == nil {
			// A handler may change the record and then release it, so the buffer keeps the original.
			record.Value, record.Headers = bytes.Clone(record.Value), maps.Clone(record.Headers)
			return record
		}
		// Returning the error would end one worker of the group after the other.
		err := undecodable(record.Partition, record.Offset, received.err)
		lease.Fail(err, nil)
		lease.Finish()
		m.warnOfFailure(record, err)
	}
	return nil
}

func (m *membership) warnOfFailure(record *GroupRecord, err error) {
	m.logger.Warn("A record failed.", "record", record.lease.ID(), "attempt", record.Attempt, "reason", err)
}

// leave returns the error that ended the subscription, if any.
func (m *membership) leave() error {
	if !m.consumer.Close() {
		m.logger.Warn("No broker confirmed the last acks. Some records may be delivered again.")
	}
	m.hangUp()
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
	defer session.closeNormally()
	m.consumer.Connect(&outbox{session: session})
	defer m.consumer.Disconnect()
	for {
		frame, err := session.next(ctx)
		if err != nil {
			return err
		}
		switch frame.Type {
		case "subscribed":
			if !GroupMode(frame.Mode).Valid() {
				return errors.New("this broker does not support consumer groups: upgrade it")
			}
			m.subscribe.Group = &sessionGroup{m.subscribe.Group.Name, GroupMode(frame.Mode), frame.Member}
			m.connector.subscribed()
			m.connector.failures = 0
		case "reset":
			m.logger.Warn("Records were trimmed before the group read them.", "lost", frame.Lost.count)
		}
		m.consumer.Receive(frame.forGroup())
	}
}

// outbox sends frames in the background and in order, so that a stalled socket cannot delay the expiry of a lease.
// It stays small, because the credit for further records waits behind the acks.
type outbox struct {
	session   *session
	mutex     sync.Mutex
	frames    []any
	isSending bool
}

func (o *outbox) Send(frame any) {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	o.frames = append(o.frames, frame)
	if !o.isSending {
		o.isSending = true
		go o.flush()
	}
}

func (o *outbox) Drop() {
	o.session.close()
}

func (o *outbox) flush() {
	for frames := o.take(); len(frames) > 0; frames = o.take() {
		for _, frame := range frames {
			// The reader reports a broken connection, after the frames that came before.
			_ = o.session.send(frame)
		}
	}
}

func (o *outbox) take() []any {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	frames := o.frames
	o.frames, o.isSending = nil, len(frames) > 0
	return frames
}
