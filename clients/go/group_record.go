package synod

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"synod.dev/client/generated"
	"synod.dev/client/internal/group"
)

// ErrLeaseLost means that another worker may get the record. Test for it with errors.Is(context.Cause(ctx), ErrLeaseLost).
var ErrLeaseLost = group.ErrLeaseLost

// GroupRecord is a record that a group has leased to this process. Only the first call of Done, Fail, FailWithDelay or Release
// counts. They do not wait for the broker.
type GroupRecord struct {
	Record
	// Attempt starts at 1.
	Attempt int
	// Source identifies the group and the partition. A seek changes it.
	Source string
	// Fence grows with each new owner of the partition, so another system can use it to reject a former one. It is 0 in a queue.
	Fence int64

	lease    *group.Lease
	isManual bool
}

// Context ends with the cause ErrLeaseLost when another worker may get the record. From then on, only an explicit Done
// acknowledges it. It has the values of the context of the loop or worker.
func (r *GroupRecord) Context() context.Context {
	return r.lease.Context
}

// Done acknowledges the record. It fails if a produce From this record is still running, and with ErrLeaseLost if the consumer
// has ended.
func (r *GroupRecord) Done() error {
	err := r.lease.Done()
	if err == nil {
		r.settled()
	}
	return err
}

// Fail counts the attempt. The record is delivered again, or parked after the group's attemptsMax with the first 200 bytes of
// the reason, which may be nil.
func (r *GroupRecord) Fail(reason error) {
	r.lease.Fail(reason, nil)
	r.settled()
}

// FailWithDelay is like Fail, but replaces the group's retry delay. The maximum is 12 hours.
func (r *GroupRecord) FailWithDelay(reason error, delay time.Duration) {
	r.lease.Fail(reason, &delay)
	r.settled()
}

// Release gives the record back without counting the attempt. It is delivered again at once.
func (r *GroupRecord) Release() {
	r.lease.Release()
	r.settled()
}

func (r *GroupRecord) settled() {
	if r.isManual {
		r.lease.Finish()
	}
}

// produceOnce stores the output of this record once, however many workers produce it.
func (r *GroupRecord) produceOnce(output write) (receipts []Receipt, err error) {
	if r.lease == nil {
		return nil, errors.New("the option From must be a record from Consume or Work")
	}
	fingerprint := sha256.New()
	if err := json.NewEncoder(fingerprint).Encode(output.content); err != nil {
		return nil, err
	}
	err = r.lease.Output(output.topic, string(fingerprint.Sum(nil)), func() (err error) {
		receipts, err = output.send(r.identify)
		if problem, ok := err.(*Problem); ok {
			receipts, err = asDuplicates(problem, output)
		}
		return err
	})
	return receipts, err
}

func (r *GroupRecord) identify(_ context.Context, request *http.Request) error {
	if r.lease.Fence == 0 {
		request.Header.Set("Idempotency-Key", fmt.Sprintf("%s@%d", r.lease.Source, r.lease.Offset))
		return nil
	}
	request.Header.Set("Producer-Id", r.lease.Source)
	request.Header.Set("Producer-Epoch", fmt.Sprint(r.lease.Fence))
	request.Header.Set("Producer-Seq", fmt.Sprint(r.lease.Offset))
	request.Header.Set("Producer-Gaps", "true")
	return nil
}

// asDuplicates accepts a reused key. An earlier attempt stored a different output, perhaps with another time in it, and that wins.
func asDuplicates(problem *Problem, output write) ([]Receipt, error) {
	listed, isListed := problem.Get("results")
	if !isListed {
		listed = slices.Repeat([]any{map[string]any{"problem": problem.Problem}}, max(output.recordCount, 1))
	}
	var results []struct {
		Receipt
		Problem *struct {
			Code      generated.ErrorCode `json:"code"`
			Partition int64               `json:"partition"`
		} `json:"problem"`
	}
	if encoded, err := json.Marshal(listed); err != nil || json.Unmarshal(encoded, &results) != nil || len(results) == 0 {
		return nil, problem
	}
	receipts := make([]Receipt, len(results))
	for index, result := range results {
		switch {
		case result.Problem == nil:
			receipts[index] = result.Receipt
		case result.Problem.Code == generated.ErrorCodeIdempotencyKeyReused:
			receipts[index] = Receipt{Topic: output.topic, Partition: result.Problem.Partition, Timestamp: time.Now(), Duplicate: true}
		default:
			return nil, problem
		}
	}
	return receipts, nil
}
