package message

import (
	"errors"
	"fmt"
	"strings"

	"github.com/roboconf/workbench/internal/codec/jsoncodec"
)

// These are the values of Error.Reason. They are also used as the labels of dead letters.
var (
	ErrSize        = errors.New("size")    // larger than allowed (MS-50)
	ErrSyntax      = errors.New("syntax")  // not the strict JSON of MS-51
	ErrVersion     = errors.New("version") // another major version
	ErrSchema      = errors.New("schema")  // a field is missing or wrong
	ErrUnknownType = errors.New("type")    // unknown to this version: acknowledge the message, count it, continue
)

// Error describes why a message was rejected.
type Error struct {
	Reason error  // one of the values above
	Type   string // the type of the message, if it could be read
	Detail string
}

func (e *Error) Error() string {
	what := "message"
	if e.Type != "" {
		what = e.Type
	}
	return fmt.Sprintf("%s rejected (%v): %s", what, e.Reason, e.Detail)
}

// Unwrap returns the reason.
func (e *Error) Unwrap() error { return e.Reason }

// codableBody is implemented by every body of this package. Its method codeFields writes or reads the fields of the
// body, depending on the direction of the coder.
type body interface {
	Body
	walk(c *coder)
}

// bodyConstructors maps each message type to a function that returns an empty body.
var newBodies = byType(
	empty[ModelSet], empty[InstanceAdd], empty[InstanceRemove],
	empty[InstanceRequest], empty[OperationCancel], empty[InstancesSend],
	empty[ExportsResync], empty[BindingChange], empty[Ping],
	empty[AgentReset], empty[ProbesSet], empty[LogLevel], empty[LogsGather],
	empty[MessagingSwitch], empty[BlobChunk], empty[InstanceDrain], empty[SecretGive], empty[JobsDone],
	empty[InstanceWeight], empty[ProbeQuery], empty[FilesFetch], empty[ImportsSync], empty[InstanceRestart],
	empty[UsageQuery],

	empty[AgentHeartbeat], empty[AgentGoodbye], empty[InstanceChanged],
	empty[InstanceRemoved], empty[RequestResult], empty[RecipeOutput],
	empty[Pong], empty[BlobWant], empty[LogsChunk], empty[ProbeEvent], empty[ProbeReport], empty[SecretWant],
	empty[ImportsSynced], empty[UsageReport],

	empty[ImportAdd], empty[ImportRemove], empty[ImportRequest],
)

func empty[T any, P interface {
	*T
	body
}]() body {
	return P(new(T))
}

// indexByType returns the given constructors keyed by their message type, with an extra entry for importAddFor.
func byType(list ...func() body) map[string]func() body {
	m := make(map[string]func() body, len(list))
	for _, f := range list {
		m[f().Type()] = f
	}

	m[importAddFor] = empty[ImportAdd]
	return m
}

// jsonRules are the limits that apply to every JSON text that is sent (MS-51).
var rules = jsoncodec.Rules{MaxDepth: MaxDepth}

// Codec encodes and decodes envelopes. The zero value has the default size limit.
type Codec struct {
	MaxBytes int // the size limit of an envelope; 0 for the default; at most HardMaxBytes
}

func (c Codec) limit() int {
	if c.MaxBytes <= 0 {
		return MaxBytes
	}
	return min(c.MaxBytes, HardMaxBytes)
}

// Encode encodes an envelope with the default limit.
func Encode(e *Envelope) ([]byte, error) { return Codec{}.Encode(e) }

// Decode decodes an envelope with the default limit.
func Decode(data []byte) (*Envelope, error) { return Codec{}.Decode(data) }

// Encode encodes an envelope. It returns an error for everything that a receiver would reject (MS-50, MS-51).
func (c Codec) Encode(e *Envelope) ([]byte, error) {
	b, ok := e.Body.(body)
	if !ok {
		return nil, &Error{Reason: ErrUnknownType, Detail: fmt.Sprintf("bodies of type %T cannot be encoded", e.Body)}
	}

	head := *e
	version := Version
	head.Type = b.Type()

	w := &coder{jsoncodec.NewWriter(rules)}
	number(w, "v", &version, required)
	head.walk(w)
	w.Object("body", required, func() { b.walk(w) })

	if err := w.Err(); err != nil {
		return nil, &Error{Reason: ErrSchema, Type: head.Type, Detail: err.Error()}
	}

	data := w.JSON()
	if len(data) > c.limit() {
		return nil, &Error{
			Reason: ErrSize,
			Type:   head.Type,
			Detail: fmt.Sprintf("%d bytes, the limit is %d", len(data), c.limit()),
		}
	}

	return data, nil
}

// Decode decodes an envelope and validates all of its content (MS-50 to MS-52).
func (c Codec) Decode(data []byte) (*Envelope, error) {
	if len(data) > c.limit() {
		return nil, &Error{Reason: ErrSize, Detail: fmt.Sprintf("%d bytes, the limit is %d", len(data), c.limit())}
	}

	reader, err := jsoncodec.NewReader(rules, data)
	if err != nil {
		return nil, &Error{Reason: ErrSyntax, Detail: err.Error()}
	}

	e := &Envelope{}
	version := 0

	r := &coder{reader}
	number(r, "v", &version, required)
	if r.Err() == nil && version != Version {
		return nil, &Error{Reason: ErrVersion, Detail: fmt.Sprintf("version %d instead of %d", version, Version)}
	}

	e.walk(r)

	if r.Err() == nil {
		create := newBodies[e.Type]
		if create == nil {
			return nil, &Error{Reason: ErrUnknownType, Type: e.Type, Detail: "the type is unknown to this version"}
		}

		b := create()
		r.Object("body", required, func() { b.walk(r) })
		e.Body = b

		if r.Err() == nil && b.Type() != e.Type {
			r.Fail("type", "the body is one of %s", b.Type())
		}
	}

	if err := r.Err(); err != nil {
		return nil, &Error{Reason: ErrSchema, Type: e.Type, Detail: err.Error()}
	}

	return e, nil
}

// codeFields writes or reads all fields of the envelope except the body.
func (e *Envelope) walk(c *coder) {
	c.id("id", &e.ID)
	c.Text("type", &e.Type)

	if c.Reading && !isType(e.Type) {
		c.Fail("type", "%q is not a message type", e.Type)
	}

	c.Time("time", &e.Time, required)
	c.Text("domain", &e.Domain)
	c.Object("from", required, func() { e.From.walk(c) })
	c.Opt("corr", &e.Corr)
	c.Opt("cause", &e.Cause)

	if c.Reading && e.Cause != "" && !isID(e.Cause) {
		c.Fail("cause", "%q is not a UUID", e.Cause)
	}

	c.Opt("trace", &e.Trace)
	c.Opt("disk", &e.Disk)
	c.Time("expires", &e.Expires, omitempty)
}

func (f *From) walk(c *coder) {
	c.oneOf("kind", &f.Kind, FromManager, FromAgent)
	c.Opt("app", &f.App)
	c.Opt("scope", &f.Scope)

	if c.Reading && f.Kind == FromAgent {
		c.Text("app", &f.App)
		c.path("scope", &f.Scope)
	}

	c.Text("epoch", &f.Epoch)
	c.Count("seq", &f.Seq, required)

	if c.Reading && f.Seq == 0 {
		c.Fail("seq", "begins with 1")
	}
}

// isValidTypeName reports whether s matches ^[a-z]+(\.[a-z-]+)*$. Only ping and pong have no dot.
func isType(s string) bool {
	for i, part := range strings.Split(s, ".") {
		if part == "" || strings.Trim(part, "abcdefghijklmnopqrstuvwxyz-") != "" ||
			(i == 0 && strings.Contains(part, "-")) {
			return false
		}
	}
	return true
}
