package synod

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"iter"
	"maps"
	"net/http"
	"regexp"
	"slices"

	"synod.dev/client/generated"
)

// "How ingest works" in clients/CONFORMANCE.md specifies the algorithm and these constants.
const (
	ingestBatchRecords = 1_000
	ingestBatchBytes   = 512 << 10
	ingestBufferBytes  = 32 << 20
)

var loadIDPattern = regexp.MustCompile(`^[!-~]{1,60}$`)

// IngestResult counts the records of a load.
type IngestResult struct {
	// Stored is the number of records that were new.
	Stored int64
	// Duplicates is the number that an earlier run, or a request whose response was lost, had already stored.
	Duplicates int64
}

// Ingest loads a finite input of any size into an existing topic, reading it once and surviving broker failures. Running it
// again with the same load id and the same records in the same order stores only what is missing; do that after any error.
// Records with neither key nor partition all go to one partition. An input that fails must yield its error, which Ingest returns.
//
// loadID names this input, in 1 to 60 visible ASCII characters. It has no time limit: a partition remembers its 10,000 most
// recent producers, and a load uses up to two. Ingest fails with the *Problem idempotency-key-reused if it finds that the
// input has changed; the first batch and the last five of each partition are compared. If the context has no deadline, each
// request has 30 seconds.
func (c *Client) Ingest(ctx context.Context, topic string, records iter.Seq2[NewRecord, error], loadID string) (IngestResult, error) {
	if !loadIDPattern.MatchString(loadID) {
		return IngestResult{}, errors.New("a load id must be 1 to 60 visible ASCII characters")
	}
	linearizable := generated.GetTopicParamsConsistency("linearizable")
	response, err := c.api.GetTopic(ctx, topic, &generated.GetTopicParams{Consistency: &linearizable})
	var found generated.Topic
	if err := decode(response, err, &found); err != nil {
		return IngestResult{}, err
	}
	hash := keyHashes[string(found.Config.Partitioner)]
	if hash == nil {
		return IngestResult{}, fmt.Errorf("this client does not support the partitioner '%s'", found.Config.Partitioner)
	}
	if found.Config.Priorities != nil {
		// Each partition is a priority, so a record that names none gets the middle one, whatever its key.
		hash = func([]byte) uint32 { return uint32(len(found.Partitions) / 2) }
	}
	load := ingest{client: c, topic: topic, loadID: loadID, hash: hash}
	err = load.run(ctx, records, len(found.Partitions))
	return load.result, err
}

type ingest struct {
	client *Client
	topic  string
	loadID string
	hash   func([]byte) uint32
	result IngestResult
}

// pendingBatch holds the unsent records of one partition, and the producer and sequence number they will be sent with.
type pendingBatch struct {
	producer int
	seq      int64
	records  [][]byte
	size     int
}

func (i *ingest) run(ctx context.Context, records iter.Seq2[NewRecord, error], partitionCount int) error {
	pending := map[int]*pendingBatch{}
	for record, err := range records {
		if err := cmp.Or(err, record.err, ctx.Err()); err != nil {
			return err
		}
		byKey := int(i.hash([]byte(*cmp.Or(record.head.Key, &i.loadID))) % uint32(partitionCount))
		partition := *cmp.Or(record.head.Partition, &byKey)
		var encoded bytes.Buffer
		if err := record.OnPartition(partition).write(&encoded); err != nil {
			return err
		}
		if pending[partition] == nil {
			pending[partition] = &pendingBatch{}
		}
		batch := pending[partition]
		batch.records = append(batch.records, encoded.Bytes())
		batch.size += encoded.Len()
		if len(batch.records) == ingestBatchRecords || batch.size >= min(ingestBatchBytes, ingestBufferBytes/partitionCount) {
			if err := i.flush(ctx, batch); err != nil {
				return err
			}
		}
	}
	for _, partition := range slices.Sorted(maps.Keys(pending)) {
		if err := i.flush(ctx, pending[partition]); err != nil {
			return err
		}
	}
	return nil
}

func (i *ingest) flush(ctx context.Context, batch *pendingBatch) error {
	if len(batch.records) == 0 {
		return nil
	}
	id := fmt.Sprintf("%s#%d", i.loadID, batch.producer)
	params := &generated.ProduceBatchParams{ProducerId: &id, ProducerEpoch: new(int64), ProducerSeq: &batch.seq}
	body := fmt.Appendf(nil, `{"records":[%s]}`, bytes.Join(batch.records, []byte(",")))
	receipts, err := i.client.postBatch(ctx, i.topic, params, body, len(batch.records))
	if problem, ok := err.(*Problem); ok {
		if expected, _ := problem.AdditionalProperties["expectedSeq"].(float64); int64(expected) > batch.seq {
			return keyReused(i.loadID)
		}
	}
	if err != nil {
		return err
	}
	for _, receipt := range receipts {
		if receipt.Duplicate {
			i.result.Duplicates++
		} else {
			i.result.Stored++
		}
	}
	if batch.producer == 1 {
		batch.seq += int64(len(batch.records))
	}
	*batch = pendingBatch{producer: 1, seq: batch.seq}
	return nil
}

func keyReused(loadID string) *Problem {
	return &Problem{generated.Problem{
		Code:        generated.ErrorCodeIdempotencyKeyReused,
		Status:      http.StatusUnprocessableEntity,
		Title:       "The load id was used for different records",
		Detail:      fmt.Sprintf("The load id '%s' was already used for different records.", loadID),
		Hint:        "Repeat a load with exactly the same input; load new records under a new id.",
		SideEffects: "possible",
	}}
}

var keyHashes = map[string]func([]byte) uint32{"crc32": crc32.ChecksumIEEE, "murmur2": murmur2}

// murmur2 is MurmurHash2 with Kafka's seed, without the sign bit.
func murmur2(key []byte) uint32 {
	const multiplier = 0x5bd1e995
	hash := 0x9747b28c ^ uint32(len(key))
	for ; len(key) >= 4; key = key[4:] {
		word := binary.LittleEndian.Uint32(key) * multiplier
		hash = (hash * multiplier) ^ ((word ^ word>>24) * multiplier)
	}
	var tail [4]byte
	if copy(tail[:], key) > 0 {
		hash = (hash ^ binary.LittleEndian.Uint32(tail[:])) * multiplier
	}
	hash = (hash ^ hash>>13) * multiplier
	return (hash ^ hash>>15) & 0x7fffffff
}
