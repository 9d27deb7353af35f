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
type codableBody interface {
	Body
	codeFields(c *coder)
}

// bodyConstructors maps each message type to a function that returns an empty body.
var bodyConstructors = indexByType(
	newEmptyBody[ModelSet], newEmptyBody[InstanceAdd], newEmptyBody[InstanceRemove],
	newEmptyBody[InstanceRequest], newEmptyBody[OperationCancel], newEmptyBody[InstancesSend],
	newEmptyBody[ExportsResync], newEmptyBody[BindingChange], newEmptyBody[Ping],
	newEmptyBody[AgentReset], newEmptyBody[ProbesSet], newEmptyBody[LogLevel], newEmptyBody[LogsGather],
	newEmptyBody[MessagingSwitch], newEmptyBody[BlobChunk],
	newEmptyBody[InstanceDrain], newEmptyBody[SecretGive], newEmptyBody[JobsDone],
	newEmptyBody[InstanceWeight], newEmptyBody[ProbeQuery], newEmptyBody[FilesFetch],
	newEmptyBody[ImportsSync], newEmptyBody[InstanceRestart],
	newEmptyBody[UsageQuery], newEmptyBody[LeaveAllow],

	newEmptyBody[AgentHeartbeat], newEmptyBody[AgentGoodbye], newEmptyBody[InstanceChanged],
	newEmptyBody[InstanceRemoved], newEmptyBody[RequestResult], newEmptyBody[RecipeOutput],
	newEmptyBody[Pong], newEmptyBody[BlobWant], newEmptyBody[LogsChunk],
	newEmptyBody[ProbeEvent], newEmptyBody[ProbeReport], newEmptyBody[SecretWant],
	newEmptyBody[ImportsSynced], newEmptyBody[UsageReport], newEmptyBody[LeaveRequest],

	newEmptyBody[ImportAdd], newEmptyBody[ImportRemove], newEmptyBody[ImportRequest],
)

func newEmptyBody[T any, P interface {
	*T
	codableBody
}]() codableBody {
	return P(new(T))
}

// indexByType returns the given constructors keyed by their message type, with an extra entry for importAddFor.
func indexByType(list ...func() codableBody) map[string]func() codableBody {
	m := make(map[string]func() codableBody, len(list))
	for _, f := range list {
		m[f().Type()] = f
	}

	m[importAddFor] = newEmptyBody[ImportAdd]
	return m
}

// jsonRules are the limits that apply to every JSON text that is sent (MS-51).
var jsonRules = jsoncodec.Rules{MaxDepth: MaxDepth}

// Codec encodes and decodes envelopes. The zero value has the default size limit.
type Codec struct {
	MaxBytes int // the size limit of an envelope; 0 for the default; at most HardMaxBytes
}

func (c Codec) sizeLimit() int {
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
	b, ok := e.Body.(codableBody)
	if !ok {
		return nil, &Error{Reason: ErrUnknownType, Detail: fmt.Sprintf("bodies of type %T cannot be encoded", e.Body)}
	}

	head := *e
	version := Version
	head.Type = b.Type()

	w := &coder{jsoncodec.NewWriter(jsonRules)}
	codeNumber(w, "v", &version, required)
	head.codeFields(w)
	w.Object("body", required, func() { b.codeFields(w) })

	if err := w.Err(); err != nil {
		return nil, &Error{Reason: ErrSchema, Type: head.Type, Detail: err.Error()}
	}

	data := w.JSON()
	if len(data) > c.sizeLimit() {
		return nil, &Error{
			Reason: ErrSize,
			Type:   head.Type,
			Detail: fmt.Sprintf("%d bytes, the limit is %d", len(data), c.sizeLimit()),
		}
	}

	return data, nil
}

// Decode decodes an envelope and validates all of its content (MS-50 to MS-52).
func (c Codec) Decode(data []byte) (*Envelope, error) {
	if len(data) > c.sizeLimit() {
		return nil, &Error{Reason: ErrSize, Detail: fmt.Sprintf("%d bytes, the limit is %d", len(data), c.sizeLimit())}
	}

	reader, err := jsoncodec.NewReader(jsonRules, data)
	if err != nil {
		return nil, &Error{Reason: ErrSyntax, Detail: err.Error()}
	}

	e := &Envelope{}
	version := 0

	r := &coder{reader}
	codeNumber(r, "v", &version, required)
	if r.Err() == nil && version != Version {
		return nil, &Error{Reason: ErrVersion, Detail: fmt.Sprintf("version %d instead of %d", version, Version)}
	}

	e.codeFields(r)

	if r.Err() == nil {
		create := bodyConstructors[e.Type]
		if create == nil {
			return nil, &Error{Reason: ErrUnknownType, Type: e.Type, Detail: "the type is unknown to this version"}
		}

		b := create()
		r.Object("body", required, func() { b.codeFields(r) })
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
func (e *Envelope) codeFields(c *coder) {
	c.uuid("id", &e.ID)
	c.Text("type", &e.Type)

	if c.Reading && !isValidTypeName(e.Type) {
		c.Fail("type", "%q is not a message type", e.Type)
	}

	c.Time("time", &e.Time, required)
	c.Text("domain", &e.Domain)
	c.Object("from", required, func() { e.From.codeFields(c) })
	c.Opt("corr", &e.Corr)
	c.Opt("cause", &e.Cause)

	if c.Reading && e.Cause != "" && !isID(e.Cause) {
		c.Fail("cause", "%q is not a UUID", e.Cause)
	}

	c.Opt("trace", &e.Trace)
	c.Opt("disk", &e.Disk)
	c.Time("expires", &e.Expires, omitempty)
}

func (f *From) codeFields(c *coder) {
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
func isValidTypeName(s string) bool {
	for i, part := range strings.Split(s, ".") {
		if part == "" || strings.Trim(part, "abcdefghijklmnopqrstuvwxyz-") != "" ||
			(i == 0 && strings.Contains(part, "-")) {
			return false
		}
	}
	return true
}
