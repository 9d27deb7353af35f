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
	Seq   uint64 `json:"seq"` // starts at 1, and is counted separately for each epoch and destination
}

// NextEpoch returns the epoch of a new agent process, which begins with the id of its journal. previous is the epoch
// that is stored in that journal, or "" for a new journal. unique must not be used by any other process.
func NextEpoch(previous, unique string) string {
	return cmp.Or(DiskOf(previous), unique) + "~" + unique
}

// DiskOf returns the journal id that an epoch contains, or "" for an agent of an earlier release. The id distinguishes
// two copies of a machine that have the same settings.
func DiskOf(epoch string) string {
	if disk, _, ok := strings.Cut(epoch, "~"); ok {
		return disk
	}
	return ""
}

// These are the values of From.Kind.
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
	// Disk restricts a message to the agent with that journal id; see DiskOf. If it is empty, any agent may handle the
	// message.
	Disk string
}

// Expired reports whether a message is too old to be handled.
func (e *Envelope) Expired(now time.Time) bool { return !e.Expires.IsZero() && now.After(e.Expires) }

// Body is the content of a message, and determines its type. Bodies are passed as pointers and are immutable once
// published.
type Body interface{ Type() string }
