package synod

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"
	"unicode/utf8"

	"synod.dev/client/generated"
)

// Form describes how a value is encoded.
type Form string

const (
	FormJSON  Form = "json"
	FormText  Form = "text"
	FormBytes Form = "bytes"
	// FormNone is that of a tombstone, which has no value.
	FormNone Form = ""
)

// Record is a stored record.
type Record struct {
	Topic     string
	Partition int
	// Offset grows within the partition. Compaction and erasure leave gaps.
	Offset    int64
	Timestamp time.Time
	// Key is nil if there is none. Like a header value, it may hold any bytes. A null header value of a Kafka producer is empty.
	Key         *string
	ContentType string
	Headers     map[string]string
	Form        Form
	// Value holds exactly the produced bytes: JSON, UTF-8 text or binary data, depending on Form.
	Value []byte
}

// IsTombstone reports whether the record has no value, which marks its key as deleted.
func (r *Record) IsTombstone() bool {
	return r.Form == FormNone
}

// Decode reads a value that is JSON.
func (r *Record) Decode(into any) error {
	if r.Form != FormJSON {
		return fmt.Errorf("record %d of partition %d is not JSON but '%s'", r.Offset, r.Partition, r.Form)
	}
	return json.Unmarshal(r.Value, into)
}

// recordHead holds the fields of a record other than its value.
type recordHead struct {
	Topic       string            `json:"topic"`
	Partition   int               `json:"partition"`
	Offset      *int64            `json:"offset"`
	Timestamp   string            `json:"timestamp"`
	Key         *string           `json:"key"`
	ContentType string            `json:"contentType"`
	Headers     map[string]string `json:"headers"`
	binaryFields
}

// record fails for a time that Go cannot parse, such as one in the year 10000.
func (h *recordHead) record(form Form, value []byte) (Record, error) {
	if h.KeyBytes != nil {
		key := string(h.KeyBytes)
		h.Key = &key
	}
	for name, value := range h.HeaderBytes {
		if h.Headers == nil {
			h.Headers = map[string]string{}
		}
		h.Headers[name] = string(value)
	}
	timestamp, err := time.Parse(time.RFC3339, h.Timestamp)
	return Record{h.Topic, h.Partition, *h.Offset, timestamp, h.Key, h.ContentType, h.Headers, form, value}, err
}

// undecodable names the record, so that a reader can skip it.
func undecodable(partition, offset any, cause error) error {
	return fmt.Errorf("record %v of partition %v cannot be decoded, read it with ReadBytes: %w", offset, partition, cause)
}

// UnmarshalJSON decodes the HTTP form of a record. The generated type cannot represent null as a value.
func (r *Record) UnmarshalJSON(data []byte) error {
	var said struct {
		recordHead
		Value  json.RawMessage `json:"value"`
		Text   *string         `json:"text"`
		Base64 *string         `json:"base64"`
	}
	if err := json.Unmarshal(data, &said); err != nil {
		return err
	}
	if said.Offset == nil {
		return errors.New("a record has no offset")
	}
	form, value := FormNone, []byte(nil)
	var err error
	switch {
	case said.Value != nil:
		form, value = FormJSON, said.Value
	case said.Text != nil:
		form, value = FormText, []byte(*said.Text)
	case said.Base64 != nil:
		form = FormBytes
		if value, err = base64.StdEncoding.DecodeString(*said.Base64); err != nil {
			return err
		}
	}
	*r, err = said.record(form, value)
	return err
}

// NewRecord is a record to produce: made by JSON, Text, Bytes or Tombstone.
type NewRecord struct {
	form  Form
	value []byte
	head  newRecordHead
	err   error
}

type newRecordHead struct {
	Topic             string            `json:"topic,omitempty"`
	Key               *string           `json:"key,omitempty"`
	Headers           map[string]string `json:"headers,omitempty"`
	Partition         *int              `json:"partition,omitempty"`
	Timestamp         *time.Time        `json:"timestamp,omitempty"`
	ExpectedKeyOffset *int64            `json:"expectedKeyOffset,omitempty"`
	binaryFields
	timingFields
}

// binaryFields holds the key and the header values that are not UTF-8. encoding/json writes []byte as base64.
type binaryFields struct {
	KeyBytes    []byte            `json:"keyBase64,omitempty"`
	HeaderBytes map[string][]byte `json:"headersBase64,omitempty"`
}

// encodable moves what is not UTF-8 to the binary fields, because encoding/json would replace it.
func (h newRecordHead) encodable() newRecordHead {
	if h.Key != nil && !utf8.ValidString(*h.Key) {
		h.Key, h.KeyBytes = nil, []byte(*h.Key)
	}
	h.Headers, h.HeaderBytes = maps.Clone(h.Headers), map[string][]byte{}
	for name, value := range h.Headers {
		if !utf8.ValidString(value) {
			h.HeaderBytes[name] = []byte(value)
			delete(h.Headers, name)
		}
	}
	return h
}

// JSON makes a record of any value that encoding/json can write. A json.RawMessage is stored byte for byte.
func JSON(value any) NewRecord {
	if raw, ok := value.(json.RawMessage); ok {
		if !json.Valid(raw) {
			return NewRecord{err: errors.New("a json.RawMessage is not JSON")}
		}
		return NewRecord{form: FormJSON, value: raw}
	}
	encoded, err := encodeJSON(value)
	return NewRecord{form: FormJSON, value: encoded, err: err}
}

// Text makes a record of a text, which is UTF-8.
func Text(text string) NewRecord {
	if !utf8.ValidString(text) {
		return NewRecord{err: errors.New("a text is not UTF-8: produce it as Bytes")}
	}
	return NewRecord{form: FormText, value: []byte(text)}
}

// Bytes makes a record of any bytes.
func Bytes(value []byte) NewRecord {
	return NewRecord{form: FormBytes, value: value}
}

// Tombstone creates a record without a value, which marks its key as deleted.
func Tombstone() NewRecord {
	return NewRecord{}
}

// WithKey sets the key, which may hold any bytes. Records with the same key stay in one partition, in order.
func (n NewRecord) WithKey(key string) NewRecord {
	n.head.Key = &key
	return n
}

// WithHeaders sets the headers. Names keep their case, and values may hold any bytes.
func (n NewRecord) WithHeaders(headers map[string]string) NewRecord {
	n.head.Headers = headers
	return n
}

// OnPartition selects the partition, regardless of the key.
func (n NewRecord) OnPartition(partition int) NewRecord {
	n.head.Partition = &partition
	return n
}

// At sets the record's own timestamp, which brokers store but do not use.
func (n NewRecord) At(timestamp time.Time) NewRecord {
	n.head.Timestamp = &timestamp
	return n
}

// IfKeyAt makes Produce fail with key-changed unless the latest record of this record's key has the offset. With -1, the key
// must have no value. All records of the call must go to one partition, and the topic needs keyIndex.
func (n NewRecord) IfKeyAt(offset int64) NewRecord {
	n.head.ExpectedKeyOffset = &offset
	return n
}

const batchStart, batchEnd = `{"records":[`, `]}`

// batchBody writes the values itself, because encoding/json would compact and escape them.
func batchBody(records []NewRecord) ([]byte, error) {
	var body bytes.Buffer
	body.WriteString(batchStart)
	for index, record := range records {
		if record.err != nil {
			return nil, fmt.Errorf("record %d: %w", index, record.err)
		}
		if index > 0 {
			body.WriteByte(',')
		}
		if err := record.write(&body); err != nil {
			return nil, fmt.Errorf("record %d: %w", index, err)
		}
	}
	body.WriteString(batchEnd)
	return body.Bytes(), nil
}

func (n NewRecord) write(body *bytes.Buffer) error {
	head, err := encodeJSON(n.head.encodable())
	if err != nil {
		return err
	}
	body.Write(bytes.TrimSuffix(head, []byte("}")))
	separator := ","
	if len(head) == len("{}") {
		separator = ""
	}
	switch n.form {
	case FormJSON:
		fmt.Fprintf(body, `%s"value":%s`, separator, n.value)
	case FormText:
		encoded, err := encodeJSON(string(n.value))
		if err != nil {
			return err
		}
		fmt.Fprintf(body, `%s"text":%s`, separator, encoded)
	case FormBytes:
		fmt.Fprintf(body, `%s"base64":"%s"`, separator, base64.StdEncoding.EncodeToString(n.value))
	}
	body.WriteByte('}')
	return nil
}

func encodeJSON(value any) ([]byte, error) {
	var encoded bytes.Buffer
	encoder := json.NewEncoder(&encoded)
	encoder.SetEscapeHTML(false)
	err := encoder.Encode(value)
	return bytes.TrimSuffix(encoded.Bytes(), []byte("\n")), err
}

// Receipt identifies a stored record, which is durable on a majority. Its Offset is nil only for a duplicate whose offset the
// broker no longer remembers.
type Receipt = generated.Receipt

// Page holds one page of records from all partitions.
type Page struct {
	Records []Record `json:"records"`
	// Cursor is where the next page begins.
	Cursor string `json:"cursor"`
	// UpToDate: there was nothing more to read. Otherwise continue at the cursor, even if this page is empty.
	UpToDate bool `json:"upToDate"`
	// End is "until" or "closed" if no later page has a record, and otherwise empty.
	End string `json:"end"`
	// Until is that of the request as a fixed position, for the next page.
	Until string `json:"until"`
}

// placesOf builds the Read-After header, which makes a read at any broker see these writes.
func placesOf(receipts []Receipt) *string {
	last := map[int64]int64{}
	for _, receipt := range receipts {
		if receipt.Offset != nil {
			last[receipt.Partition] = max(last[receipt.Partition], *receipt.Offset)
		}
	}
	if len(last) == 0 {
		return nil
	}
	places := make([]string, 0, len(last))
	for partition, offset := range last {
		places = append(places, fmt.Sprintf("%d@%d", partition, offset))
	}
	joined := strings.Join(places, ",")
	return &joined
}
