package synod

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"strconv"
	"strings"
	"time"

	"synod.dev/client/generated"
)

const erasurePoll = 500 * time.Millisecond

var contentTypes = map[Form]string{
	FormJSON: "application/json", FormText: "text/plain; charset=utf-8", FormBytes: "application/octet-stream",
}

// Values holds the latest value of each key of a topic that has keyIndex or is compacted. Retries never write twice.
type Values struct {
	api   *generated.ClientWithResponses
	topic string
	// consistency is nil by default.
	consistency *string
}

// Values gets, puts, deletes and lists the latest values of a topic's keys, which may hold any bytes.
func (c *Client) Values(topic string) Values {
	return Values{api: c.api, topic: topic}
}

// Linearizable returns Values whose reads see every confirmed write. Otherwise they may be a moment behind.
func (v Values) Linearizable() Values {
	v.consistency = given("linearizable")
	return v
}

// LatestValue is the value of a key.
type LatestValue struct {
	// ETag is for WriteOptions.IfMatch.
	ETag      string
	Partition int
	// Offset is for NewRecord.IfKeyAt.
	Offset      int64
	Timestamp   time.Time
	ContentType string
	// Value holds exactly the produced bytes.
	Value []byte
}

// WriteOptions are all optional. A write whose condition does not hold fails with key-changed, and stores nothing.
type WriteOptions struct {
	// IfMatch requires that the key still has the value with this ETag. "*" stands for any value.
	IfMatch string
	// IfAbsent requires that the key has no value.
	IfAbsent bool
	// IdempotencyKey and AcksAll are those of ProduceOptions.
	IdempotencyKey string
	AcksAll        bool
}

// ValueReceipt identifies a stored value.
type ValueReceipt struct {
	Receipt
	ETag string
}

// Get returns nil if the key has no value.
func (v Values) Get(ctx context.Context, key string) (*LatestValue, error) {
	params := &generated.GetValueParams{Consistency: (*generated.GetValueParamsConsistency)(v.consistency)}
	response, err := v.api.GetValue(ctx, v.topic, segmentOf(key), params, markKey(key))
	if codeOf(err) == generated.ErrorCodeKeyNotFound {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	header := response.Header.Get
	partition, partitionErr := strconv.Atoi(header("Record-Partition"))
	offset, offsetErr := strconv.ParseInt(header("Record-Offset"), 10, 64)
	timestamp, timeErr := time.Parse(time.RFC3339, header("Record-Timestamp"))
	value, err := io.ReadAll(response.Body)
	if err := errors.Join(partitionErr, offsetErr, timeErr, err); err != nil {
		return nil, fmt.Errorf("the latest value cannot be decoded: %w", err)
	}
	return &LatestValue{etagOf(response), partition, offset, timestamp, header("Content-Type"), value}, nil
}

// Put stores a record of JSON, Text or Bytes, with its headers and its time, as the key's value.
func (v Values) Put(ctx context.Context, key string, value NewRecord, options WriteOptions) (ValueReceipt, error) {
	if head := value.head; value.form == FormNone || head.Key != nil || head.Partition != nil || head.ExpectedKeyOffset != nil {
		return ValueReceipt{}, cmp.Or(value.err, errors.New("Put takes a value without a key, a partition or a condition"))
	}
	if value.err != nil {
		return ValueReceipt{}, value.err
	}
	params := &generated.PutValueParams{RecordHeadersBase64: headerList(value.head.Headers)}
	if timestamp := value.head.Timestamp; timestamp != nil {
		params.RecordTimestamp = given(timestamp.Format(time.RFC3339Nano))
	}
	response, err := v.api.PutValueWithBody(
		ctx, v.topic, segmentOf(key), params, contentTypes[value.form], bytes.NewReader(value.value), markKey(key), options.apply)
	var receipt Receipt
	if err := decode(response, err, &receipt); err != nil {
		return ValueReceipt{}, err
	}
	return ValueReceipt{receipt, etagOf(response)}, nil
}

// Delete stores a tombstone. The key's earlier records stay until they are compacted, trimmed or erased.
func (v Values) Delete(ctx context.Context, key string, options WriteOptions) (Receipt, error) {
	response, err := v.api.DeleteValue(ctx, v.topic, segmentOf(key), nil, markKey(key), options.apply)
	var receipt Receipt
	err = decode(response, err, &receipt)
	return receipt, err
}

// List yields the latest record of each key with this prefix, as of the start. A page may be empty. Its cursor is where later
// changes begin. An error ends the iteration.
func (v Values) List(ctx context.Context, keyPrefix string) iter.Seq2[Page, error] {
	return func(yield func(Page, error) bool) {
		limit := int64(1_000)
		params := &generated.ListValuesParams{
			KeyPrefix: given(keyPrefix), Limit: &limit, Consistency: (*generated.ListValuesParamsConsistency)(v.consistency),
		}
		for {
			var said struct {
				Page
				NextPageToken *string `json:"nextPageToken"`
			}
			response, err := v.api.ListValues(ctx, v.topic, params)
			err = decode(response, err, &said)
			said.UpToDate, params.PageToken = said.NextPageToken == nil, said.NextPageToken
			if !yield(said.Page, err) || err != nil || said.UpToDate {
				return
			}
		}
	}
}

// Erase erases all records of these keys from all disks, and returns when that is done. It waits for brokers that are down, so
// only the context limits it. The erasure goes on if the call ends early.
func (c *Client) Erase(ctx context.Context, topic string, keys ...string) error {
	body, err := encodeJSON(keyFields(keys))
	if err != nil {
		return err
	}
	response, err := c.api.EraseRecordsWithBody(ctx, topic, "application/json", bytes.NewReader(body))
	for {
		var operation generated.Operation
		if err := decode(response, err, &operation); err != nil || operation.State == "done" {
			return err
		}
		if operation.State != "running" {
			return fmt.Errorf("the erasure is %s, and records may remain: see synod operation show %s", operation.State, operation.Id)
		}
		if !sleep(ctx, erasurePoll) {
			return ctx.Err()
		}
		response, err = c.api.GetOperation(ctx, operation.Id)
	}
}

func (o WriteOptions) apply(_ context.Context, request *http.Request) error {
	// Without it, a retry would fail its own condition.
	request.Header.Set("Idempotency-Key", cmp.Or(o.IdempotencyKey, rand.Text()))
	if o.IfMatch != "" {
		request.Header.Set("If-Match", o.IfMatch)
	}
	if o.IfAbsent {
		request.Header.Set("If-None-Match", "*")
	}
	if o.AcksAll {
		request.URL.RawQuery += "&acks=all"
	}
	return nil
}

// segmentOf uses an encoding that carries every key, also bytes and "..".
func segmentOf(key string) string {
	return base64.RawURLEncoding.EncodeToString([]byte(key))
}

// markKey names the encoding of segmentOf.
func markKey(key string) generated.RequestEditorFn {
	return func(_ context.Context, request *http.Request) error {
		if key == "" {
			return errors.New("the key is empty")
		}
		query := request.URL.Query()
		query.Set("keyEncoding", "base64url")
		request.URL.RawQuery = query.Encode()
		return nil
	}
}

// etagOf undoes what a proxy does that compresses the response: it marks the ETag as weak.
func etagOf(response *http.Response) string {
	return strings.TrimPrefix(response.Header.Get("ETag"), "W/")
}
