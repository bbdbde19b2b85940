package synod

import (
	"cmp"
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

// Test for these with errors.Is(context.Cause(ctx), ErrLeaseLost).
var (
	// ErrLeaseLost means that the work on a record should stop, and that another worker may get it. Every abort matches it.
	ErrLeaseLost = group.ErrLeaseLost
	// ErrTimeLimit also matches if the group's timeoutMs has passed.
	ErrTimeLimit = group.ErrTimeLimit
	// ErrStopping also matches if StopTimeout has passed, or the loop has ended.
	ErrStopping = group.ErrStopping
)

// GroupRecord is a record that a group has leased to this process. Only the first call that acknowledges, fails or releases
// it counts. These calls do not wait for the broker.
type GroupRecord struct {
	Record
	// TopicID changes if the topic is deleted and created again, and its offsets begin at 0 again.
	TopicID string
	// Term, with the partition and the offset, names this record and no other, also after a recovery or a restore.
	Term string
	// Attempt starts at 1.
	Attempt int
	// Source identifies the group and the partition. A seek changes it.
	Source string
	// Fence grows with each new owner of the partition, so another system can use it to reject a former one. It is 0 in a queue.
	Fence int64

	lease *group.Lease
}

// recordsOf fails the records that cannot be decoded. Returning that error would end one worker of the group after the other.
func recordsOf(job *group.Job) (records []*GroupRecord) {
	for leases := job.Leases; len(records) < len(leases); {
		lease := leases[len(records)]
		received := lease.Record.(sizedRecord)
		if received.err == nil {
			records = append(records, &GroupRecord{received.record, job.TopicID, cmp.Or(received.term, job.TopicID), lease.Attempt, lease.Source, lease.Fence, lease})
			continue
		}
		reason, _ := explain(undecodable(lease.Partition, lease.Offset, received.err))
		leases = job.Skip(leases, len(records), reason)
	}
	return records
}

// Context ends with the cause ErrLeaseLost when the work on this record should stop. From then on, only an explicit Done
// acknowledges it. It has the values of the context of the loop or worker, and is in the record's trace.
func (r *GroupRecord) Context() context.Context {
	return InTraceOf(r.lease.Context, &r.Record)
}

// Done acknowledges the record. It fails if a produce From this record is still running, and with ErrLeaseLost after the time
// limit or the end of the consumer. A record whose transaction has not committed comes again instead.
func (r *GroupRecord) Done() error {
	return r.lease.Done()
}

// Fail counts the attempt. The record is delivered again, or parked after the group's maxAttempts or if the reason is a
// *PermanentFailure. The group keeps 200 bytes of the reason, which may be nil.
func (r *GroupRecord) Fail(reason error) {
	text, isPermanent := explain(reason)
	r.lease.Fail(text, nil, isPermanent)
}

// FailWithDelay is like Fail, but replaces the group's retry delay. The maximum is 12 hours.
func (r *GroupRecord) FailWithDelay(reason error, delay time.Duration) {
	text, isPermanent := explain(reason)
	r.lease.Fail(text, &delay, isPermanent)
}

// Release gives the record back without counting the attempt. It is delivered again after a second.
func (r *GroupRecord) Release() {
	r.lease.Release(nil)
}

// ReleaseWithDelay is like Release, but with another delay, from 0 to 12 hours.
func (r *GroupRecord) ReleaseWithDelay(delay time.Duration) {
	r.lease.Release(&delay)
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
