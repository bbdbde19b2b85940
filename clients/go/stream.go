package synod

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"io"
	"iter"
	"regexp"

	"synod.dev/client/generated"
)

// StreamOptions are all optional.
type StreamOptions struct {
	// From is where to begin, the earliest record if empty.
	From string
	// Until is where to end (exclusive), in the forms of From; "latest" if empty.
	Until string
	// Partition is the only one to read, if given.
	Partition *int
	Selection Selection
	// ReadAfter lists receipts of writes that the read must see, at any broker.
	ReadAfter []Receipt
}

// Stream iterates over the existing records over one HTTP connection with backpressure.
// Unlike Subscribe, it does not reconnect (*NoResponse). An error ends the iteration. The context's deadline applies to
// the whole stream.
func (c *Client) Stream(ctx context.Context, topic string, options StreamOptions) iter.Seq2[Record, error] {
	from, until := cmp.Or(options.From, "earliest"), cmp.Or(options.Until, "latest")
	params := &generated.StreamTopicParams{From: &from, Until: &until, ReadAfter: placesOf(options.ReadAfter)}
	if options.Partition != nil {
		partition := int64(*options.Partition)
		params.Partition = &partition
	}
	return func(yield func(Record, error) bool) {
		response, err := c.api.StreamTopic(ctx, topic, params, options.Selection.addToQuery)
		if err != nil {
			yield(Record{}, err)
			return
		}
		defer response.Body.Close()
		lines := bufio.NewReader(response.Body)
		for {
			record, err := nextLine(lines)
			if err == io.EOF {
				return
			}
			if !yield(record, err) || err != nil {
				return
			}
		}
	}
}

// nextLine fails with io.EOF at the line that ends a complete stream.
func nextLine(lines *bufio.Reader) (Record, error) {
	for {
		line, err := lines.ReadBytes('\n')
		if err == io.EOF {
			err = io.ErrUnexpectedEOF
		}
		if err != nil {
			return Record{}, &NoResponse{Detail: "The stream broke.", WasSent: true, Cause: err}
		}
		if bytes.HasPrefix(line, []byte(`{"end":`)) {
			return Record{}, io.EOF
		}
		if line = bytes.TrimSpace(line); len(line) > 0 {
			return recordOfLine(line)
		}
	}
}

// placeOfRecord matches the partition and offset at the start of a record's line.
var placeOfRecord = regexp.MustCompile(`^{"topic":"[^"]*","partition":(\d+),"offset":(\d+),`)

func recordOfLine(line []byte) (Record, error) {
	var said struct {
		Problem *generated.Problem `json:"problem"`
	}
	var record Record
	err := json.Unmarshal(line, &record)
	if err == nil {
		return record, nil
	}
	if json.Unmarshal(line, &said) == nil && said.Problem != nil {
		return Record{}, &Problem{*said.Problem}
	}
	if place := placeOfRecord.FindSubmatch(line); place != nil {
		// For example, JSON that is nested too deeply for encoding/json.
		return Record{}, undecodable(string(place[1]), string(place[2]), err)
	}
	return Record{}, &NoResponse{Detail: "A line of the stream is not a record.", WasSent: true, Cause: err}
}
