// Package message defines the messages of the runtime with their JSON form.
package message

import (
	"cmp"
	"strings"
	"time"
)

// Version is the major version of the envelope.
const Version = 1

// The limits of an envelope (MS-50, MS-51).
const (
	MaxBytes     = 1 << 20 // default size limit
	HardMaxBytes = 8 << 20 // maximum of a configured size limit
	MaxDepth     = 32      // nesting depth
)

// From identifies the sender of a message.
type From struct {
	Kind  string `json:"kind"` // FromManager or FromAgent
	App   string `json:"app,omitempty"`
	Scope string `json:"scope,omitempty"`
	Epoch string `json:"epoch"`
	Seq   uint64 `json:"seq"` // from 1, +1 for each message, counted for each epoch and destination
}

// NextEpoch returns the epoch of an agent process, which begins with the id of its journal. previous is the epoch in
// that journal, "" for a new one. unique is used by no other process.
func NextEpoch(previous, unique string) string {
	return cmp.Or(DiskOf(previous), unique) + "~" + unique
}

// DiskOf returns the id of the journal in an epoch; "" for an agent of an earlier release. It tells apart two copies of
// a machine, which have the same settings.
func DiskOf(epoch string) string {
	if disk, _, ok := strings.Cut(epoch, "~"); ok {
		return disk
	}
	return ""
}

// The senders.
const (
	FromManager = "manager"
	FromAgent   = "agent"
)

// Envelope is a message. It is immutable once published, because several receivers may share it.
type Envelope struct {
	ID      string // a UUID
	Type    string // type of the body
	Time    time.Time
	Domain  string
	From    From
	Corr    string // ID of the operation that started everything
	Cause   string // ID of the message whose handling caused this one
	Trace   string // W3C traceparent
	Expires time.Time
	Body    Body
	// Disk limits a message to the agent with that journal, see DiskOf; "" for any.
	Disk string
}

// Expired reports whether a message is too old to be handled.
func (e *Envelope) Expired(now time.Time) bool { return !e.Expires.IsZero() && now.After(e.Expires) }

// Body is the content of a message, and determines its type. Bodies are passed as pointers and are immutable once
// published.
type Body interface{ Type() string }
