package amqp

import (
	"context"
	"errors"
	"fmt"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/message"
)

// The limits of queues.
const (
	queueBytes     = 64 << 20
	deliveryLimit  = 5
	agentExpires   = 7 * 24 * time.Hour
	maxDeadLetters = 10_000
	deadTTL        = 7 * 24 * time.Hour
	// Listing dead letters delivers them again, which must not exceed the limit of deliveries.
	deadLetterDeliveryLimit = 1_000_000
)

// Configure declares the exchanges, the queue and the bindings of the client, and starts to consume.
func (l *connection) Configure(ctx context.Context, bound []message.Target, passive func(error)) error {
	if err := l.declare(); err != nil {
		return err
	}

	if err := l.Bind(append([]message.Target{l.dialer.id.Own()}, bound...)); err != nil {
		return err
	}

	queue := l.dialer.id.Own().Queue(l.dialer.id.Domain)
	var err error
	l.deliveries, err = l.consumeCh.Consume(queue, "", false, false, false, false, nil)
	if err != nil {
		return l.dialer.classifyError("consume queue "+queue, err)
	}

	return l.waitUntilActive(ctx, queue, passive)
}

// declare declares the objects that the client needs. Existing ones with the same settings do not change.
func (l *connection) declare() error {
	domain := l.dialer.id.Domain
	exchanges := []struct{ name, kind string }{
		{message.UnroutedExchange(domain), amqp.ExchangeFanout},
		{message.DeadExchange(domain), amqp.ExchangeTopic},
		{message.Manager("").Exchange(domain), amqp.ExchangeTopic},
		{message.Importers("", "", true).Exchange(domain), amqp.ExchangeTopic},
	}

	for _, e := range exchanges {
		if err := l.publishCh.ExchangeDeclare(e.name, e.kind, true, false, false, false, nil); err != nil {
			return l.publishError("declare exchange "+e.name, err)
		}
	}

	if l.dialer.id.Manager() {
		if err := l.declareDead(); err != nil {
			return err
		}
	}

	name := l.dialer.id.Own().Queue(domain)
	args := l.queueArgs(deliveryLimit)

	args["x-single-active-consumer"] = true
	args["x-dead-letter-exchange"] = message.DeadExchange(domain)
	args["x-max-length-bytes"] = int64(queueBytes)
	args["x-overflow"] = "reject-publish"
	if !l.dialer.id.Manager() {
		args["x-expires"] = agentExpires.Milliseconds()
	}

	return l.declareQueue(name, args)
}

// declareDead declares the queue of dead letters, which belongs to the manager.
func (l *connection) declareDead() error {
	domain := l.dialer.id.Domain

	name := message.DeadQueue(domain)
	args := l.queueArgs(deadLetterDeliveryLimit)
	args["x-max-length"] = int64(maxDeadLetters)
	args["x-message-ttl"] = deadTTL.Milliseconds()
	if err := l.declareQueue(name, args); err != nil {
		return err
	}

	// expired heartbeats are not stored
	for _, key := range []string{letterKey, "app.#", "machine.#", "import.#", "export.#"} {
		if err := l.publishCh.QueueBind(name, key, message.DeadExchange(domain), false, nil); err != nil {
			return l.publishError("bind queue "+name, err)
		}
	}

	return nil
}

// queueArgs returns the arguments that select the type of a queue (MS-70).
func (l *connection) queueArgs(deliveries int) amqp.Table {
	if l.dialer.cfg.Settings.Quorum {
		return amqp.Table{"x-queue-type": "quorum", "x-delivery-limit": int64(deliveries)}
	}
	return amqp.Table{"x-queue-type": "classic"}
}

func (l *connection) declareQueue(name string, args amqp.Table) error {
	if _, err := l.publishCh.QueueDeclare(name, true, false, false, false, args); err != nil {
		return l.publishError("declare queue "+name, err)
	}
	return nil
}

// declareApp declares the exchange of an application.
func declareApp(ch *amqp.Channel, domain, name string) error {
	args := amqp.Table{"alternate-exchange": message.UnroutedExchange(domain)}
	if err := ch.ExchangeDeclare(name, amqp.ExchangeTopic, true, false, false, false, args); err != nil {
		return err
	}
	return nil
}

// waitUntilActive waits until this client receives the messages of its queue, which is the case if it is the only
// consumer or has got a message. Another consumer may be a previous connection of the same process that the broker has
// not closed yet, so it is only reported through passive after a grace period.
func (l *connection) waitUntilActive(ctx context.Context, queue string, passive func(error)) error {
	since := time.Now()
	pause := time.NewTicker(200 * time.Millisecond)
	defer pause.Stop()

	for said := false; ; {
		q, err := l.publishCh.QueueDeclarePassive(queue, true, false, false, false, nil)
		switch {
		case err != nil:
			return l.publishError("look at queue "+queue, err)
		case q.Consumers <= 1:
			return nil
		case !said && time.Since(since) >= l.dialer.conflictGracePeriod():
			said = true
			passive(fmt.Errorf("%w: %s: it consumes the queue %s, so this client gets no messages until the other "+
				"one ends: stop one of them",
				bus.ErrConflict, clientName(l.dialer.id), queue))
		}

		select {
		case <-pause.C:
		case d, ok := <-l.deliveries:
			if !ok {
				return errors.New("the connection ended while another client consumed the queue")
			}
			l.earlyDelivery = &d
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
