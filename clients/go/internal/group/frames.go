package group

import "time"

// SubscriptionID names the only subscription of a session.
const SubscriptionID = "a"

// Frame has the fields of broker frames that a consumer needs. See docs/reference/sessions.md.
type Frame struct {
	times
	Type       string       `json:"type"`
	ID         string       `json:"id"`
	Mode       string       `json:"mode"`
	TopicID    string       `json:"topicId"`
	Source     string       `json:"source"`
	Fence      int64        `json:"fence"`
	Delivery   string       `json:"delivery"`
	Partitions []assignment `json:"partitions"`
	Reason     string       `json:"reason"`
	Paused     bool         `json:"paused"`
	Subs       []times      `json:"subs"`
	// The caller decodes these three.
	LostIDs   []string `json:"-"`
	LostCount int64    `json:"-"`
	Items     []Item   `json:"-"`
}

type times struct {
	Lease     milliseconds `json:"leaseMs"`
	TimeLimit milliseconds `json:"timeoutMs"`
}

// Item is a record that has arrived.
type Item struct {
	Partition int
	Offset    int64
	Attempt   int
	// Size is the record's cost in byte credit.
	Size int
	// Record is passed on to the application.
	Record any
}

type milliseconds int64

func (m milliseconds) duration() time.Duration {
	return time.Duration(m) * time.Millisecond
}

type claim struct {
	Partition int   `json:"partition"`
	Fence     int64 `json:"fence"`
}

type position struct {
	claim
	NextOffset int64 `json:"nextOffset"`
}

type assignment struct {
	position
	Source  string `json:"source"`
	Attempt int    `json:"attempt"`
}

type failure struct {
	Record  string `json:"record"`
	Fence   int64  `json:"fence,omitempty"`
	DelayMs *int64 `json:"delayMs,omitempty"`
	Reason  string `json:"reason,omitempty"`
	Park    bool   `json:"park,omitempty"`
}

type credit struct {
	Records int `json:"records"`
	Bytes   int `json:"bytes"`
}

// request is any frame that a consumer sends.
type request struct {
	Type      string     `json:"type"`
	SID       string     `json:"sid,omitempty"`
	ID        string     `json:"id,omitempty"`
	Delivery  string     `json:"delivery,omitempty"`
	Done      []string   `json:"done,omitempty"`
	Failed    []failure  `json:"failed,omitempty"`
	Released  []string   `json:"released,omitempty"`
	Fence     int64      `json:"fence,omitempty"`
	DelayMs   *int64     `json:"delayMs,omitempty"`
	Extend    bool       `json:"extend,omitempty"`
	Positions []position `json:"positions,omitempty"`
	// Partitions has claims in a release frame, and numbers in a pause frame.
	Partitions any    `json:"partitions,omitempty"`
	Rest       string `json:"rest,omitempty"`
	*credit
}
