package synod

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"

	"synod.dev/client/generated"
	"synod.dev/client/internal/group"
)

// TopicRecord is a record of a transaction: made by To.
type TopicRecord struct {
	record NewRecord
}

// To names the topic of a record in a transaction.
func (n NewRecord) To(topic string) TopicRecord {
	n.head.Topic = topic
	return TopicRecord{n}
}

// TransactOptions are all optional.
type TransactOptions struct {
	// Done lists records of groups that the transaction acknowledges. In ordered mode, they are the next records of their partitions.
	Done []*GroupRecord
	// IdempotencyKey makes a repeated call take effect once, for 10 minutes. Random if empty.
	IdempotencyKey string
}

type settlement struct {
	group.Claim
	Done []string `json:"done"`
}

// Transact stores up to 1,000 records in any topics, and acknowledges the records in Done: all of it, or nothing. It returns one
// receipt for each record, in order. It fails with delivery-lost if this worker no longer holds a record of Done. Unless a transaction
// commits, the records of Done come again, even if their handler returns nil.
func (c *Client) Transact(ctx context.Context, records []TopicRecord, options TransactOptions) ([]Receipt, error) {
	inputs := slices.SortedFunc(slices.Values(options.Done), func(a, b *GroupRecord) int { return cmp.Compare(a.Offset, b.Offset) })
	var leases []*group.Lease
	for _, input := range inputs {
		if input.lease == nil {
			return nil, errors.New("the option Done must list records from Consume or Work")
		}
		input.lease.BeginTransaction()
		leases = append(leases, input.lease)
	}
	receipts, err := c.sendTransaction(ctx, records, leases, options.IdempotencyKey)
	reason, _ := explain(err)
	for _, lease := range leases {
		if err == nil {
			lease.Committed()
		} else {
			// An error that would repeat must count as an attempt, or the input would never be parked.
			lease.NotCommitted(reason, isPassing(err) || codeOf(err) == generated.ErrorCodeDeliveryLost)
		}
	}
	return receipts, err
}

func (c *Client) sendTransaction(ctx context.Context, records []TopicRecord, inputs []*group.Lease, key string) ([]Receipt, error) {
	body, err := transactionBody(records, inputs)
	if err != nil {
		return nil, err
	}
	params := &generated.RunTransactionParams{IdempotencyKey: given(cmp.Or(key, rand.Text()))}
	response, err := c.api.RunTransactionWithBody(ctx, params, "application/json", bytes.NewReader(body))
	var answer generated.BatchReceipt
	if err := decode(response, err, &answer); err != nil {
		return nil, err
	}
	return answer.Results, nil
}

func transactionBody(records []TopicRecord, inputs []*group.Lease) ([]byte, error) {
	settlements, err := settlementsOf(inputs)
	if err != nil {
		return nil, err
	}
	settle, err := encodeJSON(settlements)
	if err != nil {
		return nil, err
	}
	plain := make([]NewRecord, len(records))
	for index, each := range records {
		plain[index] = each.record
	}
	batch, err := batchBody(plain)
	return fmt.Appendf(bytes.TrimSuffix(batch, []byte("}")), `,"settle":%s}`, settle), err
}

// settlementsOf returns one for each delivery, or for each ordered partition. The inputs are sorted by offset.
func settlementsOf(inputs []*group.Lease) ([]settlement, error) {
	settlements := []settlement{}
	for _, input := range inputs {
		claim, unfinished, err := input.Claim()
		index := slices.IndexFunc(settlements, func(each settlement) bool { return each.Claim == claim })
		switch id := input.ID; {
		case err != nil:
			return nil, err
		case unfinished != nil && !slices.Contains(inputs, unfinished):
			// The position would pass the earlier records too.
			return nil, fmt.Errorf(
				"record %s cannot be done yet: add the earlier records of its partition to the transaction, or finish them first", id)
		case index >= 0:
			settlements[index].Done = append(settlements[index].Done, id)
		default:
			settlements = append(settlements, settlement{claim, []string{id}})
		}
	}
	return settlements, nil
}
