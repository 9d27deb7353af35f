// Package target defines the interface to infrastructures that provide machines.
//
// Its subpackage targettest tests an implementation. Subpackages such as fake and local implement the interface, and so
// does package docker.
package target

import (
	"cmp"
	"context"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

// Handler manages machines on one kind of infrastructure. Its methods may be called concurrently and keep no state
// (TG-30). They find everything again by its labels, so that a crash between two calls loses nothing (TG-111,
// TG-120).
type Handler interface {
	// Describe returns the handler's name and the properties that it reads. The result never changes.
	Describe() Description
	// Check validates properties without network access.
	Check(properties map[string]string) []Finding
	// Probe checks credentials, images, sizes and quota on the infrastructure. It only reads.
	Probe(ctx context.Context, properties map[string]string) error
	// Create requests one machine. Repeated calls with the same key return the same machine.
	Create(ctx context.Context, s Spec) (Machine, error)
	// Observe returns the state of one machine. If the state cannot be determined, it is Unknown, never Absent
	// (TG-112). The id of an absent machine has no meaning.
	Observe(ctx context.Context, s Spec) (Machine, error)
	// Advance makes at most one change to get an observed machine running. It returns done, or when to observe again.
	Advance(ctx context.Context, s Spec, seen Machine) (done bool, again time.Duration, err error)
	// Destroy removes a machine with all its resources. It succeeds if the machine does not exist. It checks the labels
	// of everything that it removes, and does not rely on the filters of lists (TG-143).
	Destroy(ctx context.Context, s Spec) error
	// List returns the machines with the labels of a domain, or of all domains when domain is "".
	List(ctx context.Context, properties map[string]string, domain string) ([]Machine, error)
}

// Key identifies a machine, also for repeated calls. Its labels are rbc.domain, rbc.app, rbc.scope, rbc.gen.
type Key struct {
	Domain, App, Scope string
	Gen                int // increases by one with each new machine of the instance
}

// Spec describes a wanted or existing machine.
type Spec struct {
	Key        Key
	Origin     Origin // only needed for a new machine
	Component  string
	Properties map[string]string // the effective properties, fixed at creation (TG-116)
	ID         string            // native id; "" until it is known
	UserData   string            // settings for its agent (MS-43); contains secrets, so it must not be logged
	// References are the properties that refer to secrets, as the user wrote them. A handler stores these instead of
	// their values in Properties. Secrets are the values of the references.
	References map[string]string
	Secrets    []string
	// PublicKey is the SSH key of the manager, for clouds that require one. It is "" unless OverSSH is true. The user
	// data install the key too.
	PublicKey string
	// EndsItself is set if the machine powers itself off when it expires. The cloud should then remove it, if it can.
	EndsItself bool
	// SurgeOf is the path of the machine for which this one is an extra replica during a rollout. It is "" for other
	// machines.
	SurgeOf string
	// Successor is the path of the temporary replica whose container this machine takes over instead of getting a new
	// one, or "". See model.DockerSuccessor.
	Successor string
	// Lost is set if the machine replaces one that has disappeared. It must get the volumes of that machine, and must
	// not be created if one of them is missing.
	Lost bool
}

// Phase is the state of a machine.
type Phase uint8

// The phases (TG-110).
const (
	Unknown Phase = iota
	Absent
	Creating
	Running
	Stopped
	Failing
	Deleting
)

var phaseNames = [...]string{"unknown", "absent", "creating", "running", "stopped", "failing", "deleting"}

// String returns the phase for users.
func (p Phase) String() string { return phaseNames[p] }

// Machine is the observed state of a machine.
type Machine struct {
	Key     Key
	ID      string
	Phase   Phase
	Address string // the public one if there is one; "" when not known
	Reason  string // why it failed, stopped or is gone, as the infrastructure reports it
	Origin  Origin // only set on machines that List returns
	// Published lists ports that are also open on the host of the machine, such as 127.0.0.1:8080->80, separated by
	// spaces.
	Published string
	// Activity says what a machine that is not ready is waiting for, for users: "booting"; "" if Phase says it all.
	Activity string
	// Waiting replaces Activity with a text that can be translated.
	Waiting i18n.Text
	// Hindered means that the machine waits for something that Handler.Advance may have to restore.
	Hindered bool
	// EndsQuickly means that destroying the machine usually takes a few seconds, and that it may be observed often.
	EndsQuickly bool
}

// ActivityWords returns Waiting, or else Activity.
func (m Machine) ActivityWords() i18n.Text { return cmp.Or(m.Waiting, i18n.Raw(m.Activity)) }

// Description describes a handler and its properties.
type Description struct {
	Handler    string // the value of the property "handler", compared in lower case
	Help       string
	Nested     bool // machines may contain machines (TG-35)
	Properties []Property
	UserData   int // the maximum size of (compressed) user data; 0 if machines do not boot from them
	// AfterPowerOff says what happens to a machine with Spec.EndsItself, and what still costs money. The text continues
	// a sentence whose subject is "machines".
	AfterPowerOff string
}

// Property is one key that a handler reads.
type Property struct {
	Key, Type, Default, Help string
	Required, Secret         bool
	Aliases                  []string
}

// Finding is a problem with one property.
type Finding struct {
	Key, Text string
	Severe    bool
}

// Class is the class of an error (TG-114).
type Class uint8

// These are the classes of errors.
const (
	Other Class = iota
	Credentials
	Quota
	NotFound
	Conflict
	Invalid
	Throttled
	Unavailable
	Timeout
)

var classNames = [...]string{
	"unknown", "credentials", "quota", "not found", "conflict", "invalid", "throttled", "unavailable", "timeout",
}

// String returns the class for users.
func (c Class) String() string { return classNames[c] }

// Error says why an operation on the infrastructure failed (TG-114).
type Error struct {
	Op, Target, Scope string
	Class             Class
	Code, Request     string        // the error code and the request id from the infrastructure
	Retry             bool          // a retry may succeed
	Wait              time.Duration // time to wait before a retry, if the infrastructure gave one (TG-113); 0 otherwise
	Advice            string
	Err               error
	Fix               i18n.Text // replaces Advice with a text that can be translated
	Action            i18n.Text // Op as a text, which is needed if it has arguments
}

func (e *Error) Error() string { return e.Words().String() }

// Words returns the error message as a translatable text.
func (e *Error) Words() i18n.Text {
	op := i18n.FromKey(e.Op)
	if i18n.Key(e.Action) == e.Op {
		op = e.Action
	}

	if e.Scope == "" {
		return i18n.Textf("%s: %s", op, e.ReasonWords())
	}

	return i18n.Textf("%s %s: %s", op, e.Scope, e.ReasonWords())
}

// Reason returns ReasonWords in English.
func (e *Error) Reason() string { return e.ReasonWords().String() }

// ReasonWords returns the cause and the advice without the operation, for messages that already name it.
func (e *Error) ReasonWords() i18n.Text {
	return i18n.Join("; ", i18n.FromError(e.Err), cmp.Or(e.Fix, i18n.FromKey(e.Advice)))
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }
