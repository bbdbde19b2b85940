// Package synod is a client of Synod, a replicated, durable message log: produce, read, subscribe, work in groups.
package synod

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"synod.dev/client/generated"
)

// Client talks to the brokers of a cluster. It is safe for concurrent use.
//
// Calls retry and fail over while that is safe and useful. Then they fail with a *Problem (an error from a broker) or a
// *NoResponse. Without a deadline in the context, they give up after 30 seconds.
type Client struct {
	http    *http.Client
	access  *access
	logger  *slog.Logger
	brokers *brokers
	api     *generated.ClientWithResponses
	// shared is nil if each call needs a request of its own.
	shared *sharedRequests
}

// Option changes how a client works.
type Option func(*Client)

// WithHTTPClient sets the HTTP client, for example for proxies. Do not set its Timeout, which would end
// streams. Produce calls share requests only if its Transport is an *http.Transport.
func WithHTTPClient(httpClient *http.Client) Option {
	return func(client *Client) { client.http = httpClient }
}

// WithLogger replaces slog.Default. While no broker can be reached, the client logs a warning with the reason, at most every
// 30 seconds. Consumers also warn of failed records, lost leases, late acks and trimmed records.
func WithLogger(logger *slog.Logger) Option {
	return func(client *Client) { client.logger = logger }
}

// New creates a client for the brokers at these URLs.
func New(addresses []string, options ...Option) (*Client, error) {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.MaxIdleConnsPerHost = callsMax
	client := &Client{http: &http.Client{Transport: transport}, access: newAccess()}
	for _, option := range options {
		option(client)
	}
	secured, err := client.access.secure(client.http)
	if err != nil {
		return nil, err
	}
	client.brokers, err = newBrokers(addresses, secured, client.access, client.logger)
	if err != nil {
		return nil, err
	}
	client.shared = newSharedRequests(client)
	client.api, err = generated.NewClientWithResponses(placeholderOfURL, generated.WithHTTPClient(client.brokers))
	return client, err
}

// API returns the whole typed API, with the same failover and errors.
func (c *Client) API() *generated.ClientWithResponses {
	return c.api
}

// CreateTopic creates the topic, or verifies that it exists with these settings.
func (c *Client) CreateTopic(ctx context.Context, topic string, spec generated.TopicSpec) error {
	onlyNew := "*"
	response, err := c.api.CreateTopic(ctx, topic, &generated.CreateTopicParams{IfNoneMatch: &onlyNew}, spec)
	var problem *Problem
	if errors.As(err, &problem) && problem.Code == generated.ErrorCodeAlreadyExists {
		return nil
	}
	if err != nil {
		return err
	}
	return response.Body.Close()
}

// ProduceOptions are all optional.
type ProduceOptions struct {
	// IdempotencyKey makes a repeated call store its records once, but only for 10 minutes and while the key is among the
	// partition's last 100,000 (topic settings dedupWindowMs, dedupWindowCount). For a load that may be repeated later, use
	// Ingest. Random if empty.
	IdempotencyKey string
	// From is the record of a group that these records are the output of. They are then stored once, even if that record is
	// processed twice. Make one call per record and topic; a second one fails. It excludes IdempotencyKey.
	From *GroupRecord
	// AcksAll waits for all in-sync replicas.
	AcksAll bool
	// ExpectedOffset makes the call fail with offset-mismatch unless this is the partition's next offset.
	ExpectedOffset *int64
}

// Produce stores up to 1,000 records and returns one receipt each, in order, once a majority has them on disk. Its retries
// store nothing twice. After a *Problem with SideEffectsPossible, or a *NoResponse that WasSent, the records may have been
// stored: call again with the same IdempotencyKey before it expires (10 minutes by default).
//
// Concurrent calls share a request, unless they have an IdempotencyKey, From or a condition. Each still gets its own receipts or
// error. If a call's context ends, the request goes on for the other calls, and may still store that call's records.
func (c *Client) Produce(
	ctx context.Context, topic string, records []NewRecord, options ProduceOptions,
) ([]Receipt, error) {
	if c.shared != nil && mayShare(records, options) {
		return c.shared.produce(ctx, topic, records, options.AcksAll)
	}
	body, err := batchBody(records)
	if err != nil {
		return nil, err
	}
	return c.produceBody(ctx, topic, body, len(records), options)
}

func (c *Client) produceBody(
	ctx context.Context, topic string, body []byte, recordCount int, options ProduceOptions,
) ([]Receipt, error) {
	params := &generated.ProduceBatchParams{ExpectedOffset: options.ExpectedOffset}
	if options.AcksAll {
		all := generated.ProduceBatchParamsAcks("all")
		params.Acks = &all
	}
	return options.store(write{topic, recordCount, body, func(identify generated.RequestEditorFn) ([]Receipt, error) {
		return c.postBatch(ctx, topic, params, body, recordCount, identify)
	}})
}

// postBatch returns one receipt for each record.
func (c *Client) postBatch(
	ctx context.Context, topic string, params *generated.ProduceBatchParams, body []byte, recordCount int,
	editors ...generated.RequestEditorFn,
) ([]Receipt, error) {
	response, err := c.api.ProduceBatchWithBody(ctx, topic, params, "application/json", bytes.NewReader(body), editors...)
	var answer generated.BatchReceipt
	if err := decode(response, err, &answer); err != nil {
		return nil, err
	}
	if len(answer.Results) != recordCount {
		detail := fmt.Sprintf("The response has %d receipts for %d records, so it is unknown which are stored.", len(answer.Results), recordCount)
		return nil, &NoResponse{Detail: detail, WasSent: true}
	}
	return answer.Results, nil
}

// BytesOptions are all optional.
type BytesOptions struct {
	ProduceOptions
	// ContentType is application/octet-stream if empty.
	ContentType string
	Key         *string
	// Partition selects the partition, regardless of the key.
	Partition *int
	Headers   map[string]string
}

// ProduceBytes produces one record with a raw value.
func (c *Client) ProduceBytes(ctx context.Context, topic string, value []byte, options BytesOptions) (Receipt, error) {
	params := &generated.ProduceRecordParams{
		Key: options.Key, ExpectedOffset: options.ExpectedOffset,
	}
	if options.Partition != nil {
		partition := int64(*options.Partition)
		params.Partition = &partition
	}
	if options.AcksAll {
		all := generated.ProduceRecordParamsAcks("all")
		params.Acks = &all
	}
	contentType := options.ContentType
	if contentType == "" {
		contentType = "application/octet-stream"
	}
	if options.Key != nil && !utf8.ValidString(*options.Key) {
		encoded := base64.StdEncoding.EncodeToString([]byte(*options.Key))
		params.Key, params.KeyBase64 = nil, &encoded
	}
	params.RecordHeadersBase64 = headerList(options.Headers)
	content := []any{params, contentType, value}
	receipts, err := options.store(write{topic, 1, content, func(identify generated.RequestEditorFn) ([]Receipt, error) {
		response, err := c.api.ProduceRecordWithBody(ctx, topic, params, contentType, bytes.NewReader(value), identify)
		receipts := make([]Receipt, 1)
		return receipts, decode(response, err, &receipts[0])
	}})
	if err != nil {
		return Receipt{}, err
	}
	return receipts[0], nil
}

// headerList builds Record-Headers-Base64. Unlike Record-Header-*, it carries any bytes and keeps the case of names. It is sorted
// so that retries are equal.
func headerList(headers map[string]string) *string {
	var list []string
	for name, value := range headers {
		list = append(list, name+"="+base64.StdEncoding.EncodeToString([]byte(value)))
	}
	slices.Sort(list)
	return given(strings.Join(list, ","))
}

// ReadBytes returns the raw value of one record. A tombstone has no value.
func (c *Client) ReadBytes(
	ctx context.Context, topic string, partition int, offset int64, readAfter ...Receipt,
) ([]byte, error) {
	params := &generated.ReadRecordParams{ReadAfter: placesOf(readAfter)}
	response, err := c.api.ReadRecord(ctx, topic, int32(partition), offset, params)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	return io.ReadAll(response.Body)
}

// PageOptions are all optional.
type PageOptions struct {
	// From is where to begin, the earliest record if empty.
	From string
	// Until is where to end (exclusive), in the forms of From. For the next page, pass the Until of this one.
	Until string
	// Cursor continues after the page that returned this cursor.
	Cursor string
	// Selection and NewestFirst are not part of a cursor: repeat them for each page.
	Selection Selection
	// NewestFirst reads backwards, by default from the end.
	NewestFirst bool
	// Limit is 100 if it is 0, and at most 1,000.
	Limit int
	// Wait is how long to wait for a record if there is none yet, at most a minute. It extends the default timeout.
	Wait time.Duration
	// ReadAfter lists receipts of writes that the read must see, at any broker.
	ReadAfter []Receipt
}

// ReadPage reads one page from all partitions.
func (c *Client) ReadPage(ctx context.Context, topic string, options PageOptions) (Page, error) {
	if options.Cursor != "" {
		options.From = "cursor:" + options.Cursor
	}
	params := &generated.ReadTopicParams{
		From: given(options.From), Until: given(options.Until), ReadAfter: placesOf(options.ReadAfter),
	}
	if limit := int64(options.Limit); limit != 0 {
		params.Limit = &limit
	}
	if options.Wait > 0 {
		params.Wait = given(fmt.Sprintf("%dms", options.Wait.Milliseconds()))
	}
	if options.NewestFirst {
		params.Order = (*generated.ReadTopicParamsOrder)(given("newest"))
	}
	response, err := c.api.ReadTopic(ctx, topic, params, options.Selection.addToQuery)
	var page Page
	err = decode(response, err, &page)
	return page, err
}

// write is a produce request that still lacks the headers that make it safe to repeat.
type write struct {
	topic       string
	recordCount int
	// content has the same JSON for two writes only if they store the same records.
	content any
	send    func(identify generated.RequestEditorFn) ([]Receipt, error)
}

func (o *ProduceOptions) store(records write) ([]Receipt, error) {
	if o.From == nil {
		return records.send(func(_ context.Context, request *http.Request) error {
			request.Header.Set("Idempotency-Key", cmp.Or(o.IdempotencyKey, rand.Text()))
			return nil
		})
	}
	if o.IdempotencyKey != "" {
		return nil, errors.New("the options From and IdempotencyKey exclude each other: set only one")
	}
	return o.From.produceOnce(records)
}

func given(text string) *string {
	if text == "" {
		return nil
	}
	return &text
}

func decode(response *http.Response, err error, into any) error {
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if err := json.NewDecoder(response.Body).Decode(into); err != nil {
		return &NoResponse{Detail: fmt.Sprintf("The response with %s is invalid.", response.Status), WasSent: true, Cause: err}
	}
	return nil
}
