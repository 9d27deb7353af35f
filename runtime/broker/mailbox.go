package broker

import (
	"fmt"
	"time"

	"github.com/roboconf/workbench/runtime/broker/queue"
	"github.com/roboconf/workbench/runtime/broker/record"
	"github.com/roboconf/workbench/runtime/broker/wire"
)

// mailbox is a queue with its state for connections and disk.
type mailbox struct {
	name              string
	number            uint64
	decl              declaration
	ready             *queue.Queue[*message, *consumer]
	onDisk            bool  // stored on disk
	owner             *conn // connection of an exclusive queue
	exclusiveConsumer *consumer

	unacked      int
	unackedBytes int64
	hadConsumer  bool  // the queue has had a consumer
	lastUsed     int64 // time of the last use
	deleted      bool
	dirty        bool
	alarm        int64 // time of the next check; 0 for none
}

func newMailbox(name string, number uint64, d declaration) *mailbox {
	return &mailbox{name: name, number: number, decl: d, ready: queue.New[*message, *consumer](d.settings)}
}

func (q *mailbox) toRecord() record.Queue {
	return record.Queue{Number: q.number, Name: q.name, AutoDelete: q.decl.autoDelete, Arguments: q.decl.arguments}
}

// declaration contains the properties and arguments of a queue.
type declaration struct {
	durable, exclusive, autoDelete bool
	arguments                      wire.Table

	settings           queue.Settings
	quorum             bool
	expires            int64 // nanoseconds without use until the queue is deleted; negative for never
	deadLetterExchange *string
	deadLetterKey      *string
	deadLetterRejected bool // messages that exceed the length limit become dead letters
}

// invalidArgumentError returns the error for an invalid argument.
func invalidArgumentError(name string, value any, reason string) error {
	return wire.Errorf(wire.PreconditionFailed, "invalid arg '%s' for queue: %v: %s", name, value, reason)
}

// newDeclaration parses the arguments of a queue. It rejects unsupported arguments, so that no client relies on them.
func newDeclaration(arguments wire.Table) (declaration, error) {
	d := declaration{arguments: arguments, settings: queue.Unlimited(), expires: -1}
	if kind, there := arguments.Find("x-queue-type"); there {
		switch kind {
		case "classic":
		case "quorum":
			d.quorum = true
		default:
			return d, invalidArgumentError("x-queue-type", kind, "there are classic, quorum")
		}
	}

	for _, f := range arguments {
		if err := d.applyArgument(f); err != nil {
			return d, err
		}
	}

	if d.deadLetterKey != nil && d.deadLetterExchange == nil {
		return d, invalidArgumentError("x-dead-letter-routing-key",
			*d.deadLetterKey, "there is no x-dead-letter-exchange")
	}

	return d, nil
}

// applyArgument parses one argument of a queue, and stores it in the declaration.
func (d *declaration) applyArgument(f wire.Field) (err error) {
	switch f.Name {
	case "x-queue-type":

	case "x-message-ttl":
		d.settings.TTL, err = parseMilliseconds(f, 0)

	case "x-expires":
		d.expires, err = parseMilliseconds(f, 1)

	case "x-max-length":
		d.settings.MaxLength, err = parseCount(f)

	case "x-max-length-bytes":
		d.settings.MaxBytes, err = parseCount(f)

	case "x-delivery-limit":
		var n int64
		n, err = parseCount(f)
		d.settings.MaxReturns = int(min(n, 1<<30))
		if err == nil && !d.quorum {
			err = invalidArgumentError(f.Name, f.Value, "only queues of the type quorum have it")
		}

	case "x-overflow":
		err = d.applyOverflow(f)

	case "x-dead-letter-exchange":
		d.deadLetterExchange, err = parseString(f)

	case "x-dead-letter-routing-key":
		d.deadLetterKey, err = parseString(f)

	case "x-single-active-consumer":
		is, ok := f.Value.(bool)
		d.settings.SingleActive = is
		if !ok {
			err = invalidArgumentError(f.Name, f.Value, "it is true or false")
		}

	default:
		err = invalidArgumentError(f.Name, f.Value, "this broker knows no such argument")
	}

	return err
}

// applyOverflow parses the argument x-overflow, and stores it in the declaration.
func (d *declaration) applyOverflow(f wire.Field) error {
	switch f.Value {
	case "drop-head":
		return nil
	case "reject-publish":
		d.settings.Reject = true
		return nil
	case "reject-publish-dlx":
		if !d.quorum {
			d.settings.Reject = true
			d.deadLetterRejected = true
			return nil
		}
	}

	return invalidArgumentError(f.Name, f.Value,
		"there are drop-head, reject-publish and, for classic queues, reject-publish-dlx")
}

func parseCount(f wire.Field) (int64, error) {
	n, ok := wire.Int(f.Value)
	if !ok || n < 0 {
		return -1, invalidArgumentError(f.Name, f.Value, "it is a number from 0 on")
	}
	return n, nil
}

// parseMilliseconds parses an argument in milliseconds, and returns it in nanoseconds.
func parseMilliseconds(f wire.Field, minimum int64) (int64, error) {
	n, ok := wire.Int(f.Value)
	if !ok || n < minimum || n > 1<<32-1 {
		return -1, invalidArgumentError(f.Name, f.Value,
			fmt.Sprintf("it is a number of milliseconds, from %d to 2^32", minimum))
	}
	return n * int64(time.Millisecond), nil
}

func parseString(f wire.Field) (*string, error) {
	s, ok := f.Value.(string)
	if !ok {
		return nil, invalidArgumentError(f.Name, f.Value, "it is a text")
	}
	return &s, nil
}

// checkEquivalent returns an error if the queue has other properties than a declaration.
func (q *mailbox) checkEquivalent(d declaration) error {
	differs := func(what string, want, have any) error {
		return wire.Errorf(wire.PreconditionFailed, "inequivalent arg '%s' for queue '%s' in vhost '/': "+
			"received %v but current is %v", what, q.name, describeValue(want), describeValue(have))
	}

	flags := []struct {
		name       string
		want, have bool
	}{
		{"durable", d.durable, q.decl.durable},
		{"auto_delete", d.autoDelete, q.decl.autoDelete},
	}

	for _, f := range flags {
		if f.want != f.have {
			return differs(f.name, f.want, f.have)
		}
	}

	return compareArguments(d.arguments, q.decl.arguments, differs)
}

// compareArguments compares the arguments of two declarations in both directions. It returns the error that differs
// makes for the first difference.
func compareArguments(want, have wire.Table, differs func(what string, want, have any) error) error {
	for _, f := range want {
		if v, there := have.Find(f.Name); !there || !sameValue(f.Value, v) {
			return differs(f.Name, f.Value, v)
		}
	}

	for _, f := range have {
		if _, there := want.Find(f.Name); !there {
			return differs(f.Name, nil, f.Value)
		}
	}

	return nil
}

func sameValue(a, b any) bool {
	n, ok := wire.Int(a)
	m, also := wire.Int(b)
	if ok && also {
		return n == m
	}

	switch a.(type) {
	case string, bool:
		return a == b
	}

	return false
}

func describeValue(v any) string {
	switch v := v.(type) {
	case nil:
		return "none"
	case bool:
		return fmt.Sprintf("'%t'", v)
	}
	return fmt.Sprintf("the value '%v'", v)
}
