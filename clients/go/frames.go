package synod

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"

	"synod.dev/client/generated"
	"synod.dev/client/internal/group"
)

// subprotocol selects binary frames. They carry raw values, so byte credit can be counted exactly.
const subprotocol = "synod.v1.bin"

const lengthBytes = 4

var errNoFrame = errors.New("malformed frame")

// serverFrame has the fields of all broker frames that this client knows.
type serverFrame struct {
	group.Frame
	SID       string             `json:"sid"`
	Member    string             `json:"member"`
	GroupID   string             `json:"groupId"`
	Cursor    string             `json:"cursor"`
	Until     string             `json:"until"`
	Positions []position         `json:"positions"`
	Problem   *generated.Problem `json:"problem"`
	Lost      lostRecords        `json:"lost"`
	Records   []frameRecord      `json:"records"`
	Events    []feedEvent        `json:"events"`
	// records are Records with their values.
	records []sizedRecord
}

// forGroup adds what this package has decoded.
func (f *serverFrame) forGroup() *group.Frame {
	frame := f.Frame
	frame.LostIDs, frame.LostCount = f.Lost.ids, f.Lost.count
	for _, each := range f.records {
		item := group.Item{Partition: each.record.Partition, Offset: each.record.Offset, Attempt: max(each.attempt, 1), Size: each.size, Record: each}
		frame.Items = append(frame.Items, item)
	}
	return &frame
}

// lostRecords is a number in a reset frame, and a list in an acked frame.
type lostRecords struct {
	count int64
	ids   []string
}

func (l *lostRecords) UnmarshalJSON(data []byte) error {
	if bytes.HasPrefix(data, []byte("[")) {
		return json.Unmarshal(data, &l.ids)
	}
	return json.Unmarshal(data, &l.count)
}

type feedEvent struct {
	Type   string   `json:"type"`
	Topics []string `json:"topics"`
}

type position struct {
	Partition  int   `json:"partition"`
	NextOffset int64 `json:"nextOffset"`
}

type frameRecord struct {
	recordHead
	Form    Form   `json:"form"`
	Size    *int   `json:"size"`
	Attempt int    `json:"attempt"`
	Term    string `json:"term"`
}

// sizedRecord is a record with its cost in credit: the size of its key and value.
type sizedRecord struct {
	record  Record
	size    int
	attempt int
	term    string
	// err is a decoding error. It is deferred, so that earlier records are still delivered.
	err error
}

func encodeFrame(frame any) ([]byte, error) {
	header, err := encodeJSON(frame)
	if err != nil {
		return nil, err
	}
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(header))), header...), nil
}

func decodeFrame(message []byte) (*serverFrame, error) {
	if len(message) < lengthBytes {
		return nil, errNoFrame
	}
	headerSize := int(binary.BigEndian.Uint32(message))
	values := message[lengthBytes:]
	if headerSize > len(values) {
		return nil, errNoFrame
	}
	frame := &serverFrame{}
	if err := json.Unmarshal(values[:headerSize], frame); err != nil {
		return nil, errors.Join(errNoFrame, err)
	}
	values = values[headerSize:]
	for _, head := range frame.Records {
		size := 0
		if head.Size != nil {
			size = *head.Size
		}
		if head.Offset == nil || size < 0 || size > len(values) {
			return nil, errNoFrame
		}
		// Copy, so that keeping one record does not keep the whole frame alive.
		value := bytes.Clone(values[:size])
		values = values[size:]
		if head.Size == nil {
			// Neither form nor size: a tombstone.
			head.Form, value = FormNone, nil
		} else if head.Form == FormNone {
			head.Form = FormBytes
		}
		keySize := len(head.KeyBytes)
		if head.Key != nil {
			keySize = len(*head.Key)
		}
		record, err := head.record(head.Form, value)
		frame.records = append(frame.records, sizedRecord{record, keySize + size, head.Attempt, head.Term, err})
	}
	return frame, nil
}
