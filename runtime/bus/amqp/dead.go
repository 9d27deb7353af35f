package amqp

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/bus/reconnect"
	"github.com/roboconf/workbench/runtime/message"
)

// The headers of dead letters that clients publish.
const (
	headerReason   = "x-rbc-reason"
	headerDetail   = "x-rbc-detail"
	headerExchange = "x-rbc-exchange" // original exchange, routing key and queue
	headerKey      = "x-rbc-key"
	headerQueue    = "x-rbc-queue"
)

// letterKey is the routing key of dead letters that clients publish. Those of the broker keep their original key.
const letterKey = "letter"

// publishDeadLetter publishes an unreadable message as a dead letter. It does not use a reject of the protocol,
// because that cannot contain a reason. It copies only the body and the identifying properties, because headers could
// make the broker send copies elsewhere.
func (l *connection) publishDeadLetter(p reconnect.Publication) error {
	in := p.Dead.In
	msg := amqp.Publishing{
		DeliveryMode: amqp.Persistent,
		MessageId:    in.ID,
		Type:         in.Type,
		Timestamp:    time.Now(),
		AppId:        truncateProperty(clientName(l.dialer.id)),
		Body:         in.Body,
		Headers: amqp.Table{
			headerReason:   p.Dead.Reason,
			headerDetail:   p.Dead.Detail,
			headerExchange: in.Exchange,
			headerKey:      in.Key,
			headerQueue:    l.dialer.id.Own().Queue(l.dialer.id.Domain),
		},
	}

	exchange := message.DeadExchange(l.dialer.id.Domain)
	if _, err := l.publishCh.PublishWithDeferredConfirm(exchange, letterKey, false, false, msg); err != nil {
		return l.publishError("publish a dead letter to "+exchange, err)
	}

	return nil
}

// DeadLetters gives access to the dead letters of a domain, which are the messages that no receiver could read or that
// the broker gave up on. Every method opens its own connection. Reading letters does not remove them.
type DeadLetters struct {
	d     *dialer
	queue string
}

// Letter is a dead letter.
type Letter struct {
	// Ref identifies the letter. It is a hash of the content, so it does not change.
	Ref string
	// ID and Type are properties that the sender set. They may be wrong.
	ID, Type string
	// Reason is size, syntax, version or schema (MS-50, MS-51) for a message that could not be read. It is rejected,
	// expired, maxlen or delivery_limit for a message that the broker gave up on. Detail explains the reason, and may
	// be empty.
	Reason, Detail string
	// Exchange and Key say where the message was published, Queue is the queue that it was removed from.
	Exchange, Key, Queue string
	At                   time.Time
	Size                 int
	Body                 []byte // only set by Show
}

// ErrNoLetter means that no dead letter has the given name.
var ErrNoLetter = errors.New("there is no such dead letter")

// OpenDeadLetters returns a handle for the dead letters of a domain, without connecting yet. cfg must be the manager's
// configuration.
func OpenDeadLetters(cfg Config, domain string) (*DeadLetters, error) {
	d, err := newDialer(cfg, bus.Identity{Domain: domain})
	if err != nil {
		return nil, fmt.Errorf("look for the dead letters of %s: %w", domain, err)
	}
	return &DeadLetters{d: d, queue: message.DeadQueue(d.id.Domain)}, nil
}

// List returns up to limit of the oldest letters, without their bodies.
func (d *DeadLetters) List(ctx context.Context, limit int) ([]Letter, error) {
	var list []Letter
	err := d.walkLetters(ctx, func(_ *letterChannel, m *amqp.Delivery, l Letter) (bool, error) {
		l.Body = nil
		list = append(list, l)
		return len(list) < limit, nil
	})
	if err != nil {
		return nil, fmt.Errorf("list dead letters: %w", err)
	}

	return list, nil
}

// Show returns the letter with the given Ref or ID, including its body. It returns ErrNoLetter if there is none.
func (d *DeadLetters) Show(ctx context.Context, name string) (Letter, error) {
	var found *Letter
	err := d.walkLetters(ctx, func(_ *letterChannel, _ *amqp.Delivery, l Letter) (bool, error) {
		if l.hasName(name) {
			found = &l
		}
		return found == nil, nil
	})

	if err == nil && found == nil {
		err = ErrNoLetter
	}

	if err != nil {
		return Letter{}, fmt.Errorf("show dead letter %s: %w", name, err)
	}

	return *found, nil
}

// Replay publishes letters again to their original destination: the letters with the given Refs or IDs, or all letters
// if no name is given. It returns how many it has published. A broadcast reaches all current subscribers, and those
// that already know the message ignore it (MS-60). A letter whose queue is gone stays in place.
func (d *DeadLetters) Replay(ctx context.Context, names ...string) (int, error) {
	n, err := d.consumeLetters(ctx, names, d.replay)
	if err != nil {
		return n, fmt.Errorf("replay dead letters: %w", err)
	}
	return n, nil
}

// Purge removes the letters with the given Refs or IDs, or all letters if no name is given. It returns how many it has
// removed.
func (d *DeadLetters) Purge(ctx context.Context, names ...string) (int, error) {
	n, err := d.consumeLetters(ctx, names,
		func(context.Context, *letterChannel, *amqp.Delivery, Letter) error { return nil })
	if err != nil {
		return n, fmt.Errorf("purge dead letters: %w", err)
	}
	return n, nil
}

type letterFunc func(context.Context, *letterChannel, *amqp.Delivery, Letter) error

// letterChannel is the channel that reads letters.
type letterChannel struct {
	*amqp.Channel
	returns chan amqp.Return // messages that were published again and found no queue
}

// consumeLetters calls do for each selected letter that exists now, and then removes the letter. A letter for which do
// fails stays in place. It returns the number of removed letters and the first error.
func (d *DeadLetters) consumeLetters(ctx context.Context, names []string, do letterFunc) (int, error) {
	treated := 0
	found := 0
	var failure error
	err := d.walkLetters(ctx, func(ch *letterChannel, m *amqp.Delivery, l Letter) (bool, error) {
		if len(names) > 0 && !l.hasAnyName(names) {
			return true, nil
		}

		found++

		if err := do(ctx, ch, m, l); err != nil {
			if failure == nil {
				failure = err
			}
			return !ch.IsClosed(), nil
		}

		treated++
		return true, m.Ack(false)
	})

	switch {
	case err != nil:
		return treated, err
	case failure == nil && found == 0 && len(names) > 0:
		return 0, fmt.Errorf("%s: %w", strings.Join(names, ", "), ErrNoLetter)
	}

	return treated, failure
}

// replay publishes one letter again. It waits until the broker has confirmed it.
func (d *DeadLetters) replay(ctx context.Context, ch *letterChannel, m *amqp.Delivery, l Letter) error {
	if l.Exchange == "" {
		return fmt.Errorf("letter %s: its origin is unknown", l.Ref)
	}

	// Agents can write dead letters too, so the origin in a letter must not lead out of the domain.
	if !strings.HasPrefix(l.Exchange, message.Prefix(d.d.id.Domain)) {
		return fmt.Errorf("letter %s: its origin %q is not in the domain %s", l.Ref, l.Exchange, d.d.id.Domain)
	}

	confirm, err := ch.PublishWithDeferredConfirm(l.Exchange, l.Key, true, false, amqp.Publishing{
		DeliveryMode: amqp.Persistent,
		ContentType:  "application/json",
		MessageId:    m.MessageId,
		Type:         m.Type,
		Timestamp:    time.Now(),
		Body:         m.Body,
		UserId:       d.d.userName(),
	})
	if err != nil {
		return fmt.Errorf("letter %s: %w", l.Ref, err)
	}

	taken, err := confirm.WaitContext(ctx)
	switch {
	case err != nil:
		return fmt.Errorf("letter %s: %w", l.Ref, err)
	case !taken:
		return fmt.Errorf("letter %s: the broker refused it", l.Ref)
	}

	select {
	case <-ch.returns: // a return arrives before the confirmation
		return fmt.Errorf("letter %s: no queue receives %s %s any more", l.Ref, l.Exchange, l.Key)
	default:
		return nil
	}
}

// walkLetters calls do for each letter, the oldest first, until do returns false. Letters that are not acknowledged
// stay in the queue.
func (d *DeadLetters) walkLetters(
	ctx context.Context, do func(*letterChannel, *amqp.Delivery, Letter) (bool, error),
) error {
	conn, raw, err := d.d.connectAny(ctx)
	if err != nil {
		return err
	}
	defer raw.Close()
	defer conn.Close()

	stop := context.AfterFunc(ctx, func() { raw.Close() })
	defer stop()

	ch, err := conn.Channel()
	if err != nil {
		return err
	}

	left, err := ch.QueueDeclarePassive(d.queue, true, false, false, false, nil)
	if said := (*amqp.Error)(nil); errors.As(err, &said) && said.Code == amqp.NotFound {
		return nil // no manager has connected yet
	}

	if err != nil {
		return err
	}

	if ch, err = conn.Channel(); err != nil {
		return err
	}

	if err := ch.Confirm(false); err != nil {
		return err
	}

	at := &letterChannel{ch, ch.NotifyReturn(make(chan amqp.Return, 1))}
	for range left.Messages {
		m, ok, err := ch.Get(d.queue, false)
		if err != nil || !ok {
			return errors.Join(err, ctx.Err())
		}

		if more, err := do(at, &m, parseLetter(&m)); err != nil || !more {
			return err
		}
	}

	return nil
}

// parseLetter builds a Letter from a delivery. It uses the headers that a client has set, or else the headers of the
// broker.
func parseLetter(m *amqp.Delivery) Letter {
	l := Letter{ID: m.MessageId, Type: m.Type, At: m.Timestamp, Size: len(m.Body), Body: m.Body}

	text := func(t amqp.Table, key string) string {
		s, _ := t[key].(string)
		return s
	}

	l.Reason = text(m.Headers, headerReason)
	if l.Reason != "" {
		l.Detail = text(m.Headers, headerDetail)
		l.Queue = text(m.Headers, headerQueue)
		l.Exchange = text(m.Headers, headerExchange)
		l.Key = text(m.Headers, headerKey)
	} else if deaths, _ := m.Headers["x-death"].([]any); len(deaths) > 0 {
		death, _ := deaths[0].(amqp.Table)
		l.Reason = text(death, "reason")
		l.Queue = text(death, "queue")
		l.Exchange = text(death, "exchange")
		l.Key = m.RoutingKey

		if at, ok := death["time"].(time.Time); ok {
			l.At = at
		}
	}

	sum := sha256.New()
	fmt.Fprintf(sum, "%q %q %q %q %q %d", l.ID, l.Reason, l.Queue, l.Exchange, l.Key, l.At.Unix())
	sum.Write(m.Body)
	l.Ref = hex.EncodeToString(sum.Sum(nil)[:6])

	return l
}

func (l *Letter) hasName(name string) bool { return name != "" && (l.Ref == name || l.ID == name) }

func (l *Letter) hasAnyName(names []string) bool {
	for _, name := range names {
		if l.hasName(name) {
			return true
		}
	}
	return false
}
