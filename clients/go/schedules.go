package synod

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"iter"
	"strings"
	"time"

	"synod.dev/client/generated"
)

// Timing says when a scheduled record is due: made by After, At or Cron.
type Timing struct {
	fields timingFields
}

type timingFields struct {
	Delay    string    `json:"delay,omitempty"`
	At       time.Time `json:"at,omitzero"`
	Cron     string    `json:"cron,omitempty"`
	TimeZone string    `json:"timeZone,omitempty"`
}

// After counts from the moment when the cluster stores the schedule.
func After(delay time.Duration) Timing {
	return Timing{timingFields{Delay: fmt.Sprintf("%dms", max(0, (delay+time.Millisecond-1).Milliseconds()))}}
}

// At names the time. One in the past means now.
func At(due time.Time) Timing {
	return Timing{timingFields{At: due.UTC()}}
}

// Cron takes five fields, as in "0 9 * * MON", and an IANA time zone, which is UTC if it is empty.
func Cron(expression, timeZone string) Timing {
	return Timing{timingFields{Cron: expression, TimeZone: timeZone}}
}

// ScheduleReceipt identifies a schedule, which is durable on a majority.
type ScheduleReceipt = generated.ScheduleReceipt

// Schedule has the fields of its record only for a caller that may read the topic.
type Schedule = generated.Schedule

// ScheduleOptions are all optional.
type ScheduleOptions struct {
	// IdempotencyKey makes a repeated call take effect once, until 10 minutes after the schedule has ended. Random if empty.
	IdempotencyKey string
}

// ProduceLater appends the record exactly once when it is due, and returns once a majority has its schedule on disk. The receipt
// has the schedule's random name, for Schedules.Cancel. Its retries schedule nothing twice.
func (c *Client) ProduceLater(ctx context.Context, topic string, record NewRecord, timing Timing) (ScheduleReceipt, error) {
	return c.Schedules(topic).Put(ctx, rand.Text(), record, timing, ScheduleOptions{})
}

// Schedules holds the records that wait for their time in one topic. Each is appended exactly once when it is due.
type Schedules struct {
	api   *generated.ClientWithResponses
	topic string
}

// Schedules puts, gets, lists, cancels and runs the named and recurring schedules of a topic.
func (c *Client) Schedules(topic string) Schedules {
	return Schedules{c.api, topic}
}

// Put creates or replaces the schedule with this name. Its retries schedule nothing twice.
func (s Schedules) Put(
	ctx context.Context, name string, record NewRecord, timing Timing, options ScheduleOptions,
) (receipt ScheduleReceipt, err error) {
	record.head.timingFields = timing.fields
	var body bytes.Buffer
	if err := cmp.Or(checkScheduleName(name), record.err, record.write(&body)); err != nil {
		return receipt, err
	}
	params := &generated.PutScheduleParams{IdempotencyKey: given(cmp.Or(options.IdempotencyKey, rand.Text()))}
	response, err := s.api.PutScheduleWithBody(ctx, s.topic, name, params, "application/json", &body)
	err = decode(response, err, &receipt)
	return receipt, err
}

// Get returns nil if there is none. A schedule without Cron is gone once its record is appended.
func (s Schedules) Get(ctx context.Context, name string) (schedule *Schedule, err error) {
	if err := checkScheduleName(name); err != nil {
		return nil, err
	}
	response, err := s.api.GetSchedule(ctx, s.topic, name)
	if codeOf(err) == generated.ErrorCodeScheduleNotFound {
		return nil, nil
	}
	err = decode(response, err, &schedule)
	return schedule, err
}

// List yields the schedules by due time. One whose time changes meanwhile may come twice, or not at all. An error ends the iteration.
func (s Schedules) List(ctx context.Context) iter.Seq2[Schedule, error] {
	return func(yield func(Schedule, error) bool) {
		for params := new(generated.ListSchedulesParams); ; {
			response, err := s.api.ListSchedules(ctx, s.topic, params)
			var page generated.ScheduleList
			if err := decode(response, err, &page); err != nil {
				yield(Schedule{}, err)
				return
			}
			for _, schedule := range page.Items {
				if !yield(schedule, nil) {
					return
				}
			}
			if params.PageToken = page.NextPageToken; params.PageToken == nil {
				return
			}
		}
	}
}

// Cancel returns false if it is too late, because the record was appended. Ten minutes after that, it fails with schedule-not-found.
func (s Schedules) Cancel(ctx context.Context, name string) (bool, error) {
	if err := checkScheduleName(name); err != nil {
		return false, err
	}
	response, err := s.api.CancelSchedule(ctx, s.topic, name)
	var cancellation generated.ScheduleCancellation
	err = decode(response, err, &cancellation)
	return cancellation.Outcome == "cancelled", err
}

// Run makes the schedule due now. It is not retried after an unknown outcome, because a recurring schedule would run twice.
func (s Schedules) Run(ctx context.Context, name string) (receipt ScheduleReceipt, err error) {
	if err := checkScheduleName(name); err != nil {
		return receipt, err
	}
	response, err := s.api.RunSchedule(ctx, s.topic, name)
	err = decode(response, err, &receipt)
	return receipt, err
}

// checkScheduleName refuses the names that would address the topic or the list.
func checkScheduleName(name string) error {
	if strings.Trim(name, ".") == "" {
		return fmt.Errorf("'%s' is not the name of a schedule", name)
	}
	return nil
}
