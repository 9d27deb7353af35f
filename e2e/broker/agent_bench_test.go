//go:build e2e && unix

package broker_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"
	"time"

	amqp091 "github.com/rabbitmq/amqp091-go"

	"github.com/roboconf/workbench/e2e/rabbittest"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agentd"
	"github.com/roboconf/workbench/runtime/agentd/agentdtest"
	"github.com/roboconf/workbench/runtime/broker"
	"github.com/roboconf/workbench/runtime/broker/brokertest"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/bus/amqp"
	"github.com/roboconf/workbench/runtime/bus/amqp/amqptest"
	"github.com/roboconf/workbench/runtime/bus/bustest/local"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/mock"
)

// export returns the n-th publication of a database.
func export(n int) *message.ImportAdd {
	return &message.ImportAdd{
		App: "app", Prefix: "Db", Path: "/db", Gen: 1, Seq: uint64(n) + 2,
		Vars: []model.Variable{
			{Name: "Db.ip", Value: model.Text(fmt.Sprintf("10.0.%d.%d", n/250%250, n%250))},
			{Name: "Db.port", Value: model.Text("3306")},
		},
	}
}

// report prints the median and the upper percentiles of a sample.
func report(b *testing.B, took []time.Duration) {
	slices.Sort(took)
	b.ReportMetric(float64(took[len(took)/2].Microseconds()), "p50-µs")
	b.ReportMetric(float64(took[len(took)*99/100].Microseconds()), "p99-µs")
}

// BenchmarkExportToRecipe measures the time from a publication to the beginning of the update recipe on another
// machine. The limit is 1.5 times the time in which a bare client publishes and consumes the same message,
// persistent, confirmed and acknowledged.
func BenchmarkExportToRecipe(b *testing.B) {
	embedded := func(b *testing.B) bus.Settings {
		return amqptest.Embedded(brokertest.StartEmbedded(b, broker.Config{Dir: b.TempDir()})).Settings
	}
	rabbitmq := func(b *testing.B) bus.Settings { return rabbittest.Settings(rabbittest.Shared(b)) }
	for name, open := range map[string]func(*testing.B) bus.Settings{"embedded": embedded, "rabbitmq": rabbitmq} {
		b.Run(name, func(b *testing.B) {
			s := open(b)
			b.Run("bare", func(b *testing.B) { bare(b, s, "") })
			b.Run("routed", func(b *testing.B) { bare(b, s, "routed") })
			b.Run("agent", func(b *testing.B) { throughAgent(b, amqp.Opener(amqp.Config{Settings: s})) })
		})
	}
}

// BenchmarkInside measures the share of the agent alone: the bus is in the same process.
func BenchmarkInside(b *testing.B) { throughAgent(b, local.New().Opener(local.Config{})) }

// bare publishes and consumes with the client library alone: directly to the queue, or through a topic exchange like
// agents.
func bare(b *testing.B, s bus.Settings, exchange string) {
	c, err := amqp091.Dial(fmt.Sprintf("amqp://%s:%s@%s/%s", s.User, s.Password, s.Addresses[0], s.VHost))
	if err != nil {
		b.Fatal(err)
	}
	defer c.Close()

	send, err := c.Channel()
	if err != nil {
		b.Fatal(err)
	}

	hear, err := c.Channel()
	if err != nil {
		b.Fatal(err)
	}

	if err := send.Confirm(false); err != nil {
		b.Fatal(err)
	}

	q, err := hear.QueueDeclare("bare."+b.Name(), true, false, false, false, nil)
	if err != nil {
		b.Fatal(err)
	}

	if exchange != "" {
		if err := hear.ExchangeDeclare(exchange, amqp091.ExchangeTopic, true, false, false, false, nil); err != nil {
			b.Fatal(err)
		}

		if err := hear.QueueBind(q.Name, q.Name, exchange, false, nil); err != nil {
			b.Fatal(err)
		}
	}

	deliveries, err := hear.Consume(q.Name, "", false, false, false, false, nil)
	if err != nil {
		b.Fatal(err)
	}

	ids := message.NewIDs("bare", 0)
	var took []time.Duration
	for n := 0; b.Loop(); n++ {
		e := &message.Envelope{
			ID:     ids.Next(),
			Time:   time.Now(),
			Domain: "default",
			Body:   export(n),
			From:   message.From{Kind: message.FromManager, Epoch: "e", Seq: 1},
		}

		body, err := message.Encode(e)
		if err != nil {
			b.Fatal(err)
		}

		begun := time.Now()

		confirm, err := send.PublishWithDeferredConfirm(exchange, q.Name, true, false, amqp091.Publishing{
			DeliveryMode: amqp091.Persistent,
			Body:         body,
		})
		if err != nil {
			b.Fatal(err)
		}

		d := <-deliveries
		took = append(took, time.Since(begun))
		if err := d.Ack(false); err != nil {
			b.Fatal(err)
		}

		confirm.Wait()
	}

	report(b, took)

	if _, err := hear.QueueDelete(q.Name, false, false, false); err != nil {
		b.Fatal(err)
	}

	if exchange != "" {
		if err := hear.ExchangeDelete(exchange, false, false); err != nil {
			b.Fatal(err)
		}
	}
}

// throughAgent measures up to the start of the recipe.
func throughAgent(b *testing.B, open bus.Opener) {
	manager := agentdtest.NewManager(b, open)
	begins := make(chan time.Time, 16)
	any := mock.New("any", mock.Options{Ran: func(c *plugin.Call) {
		if c.Op == lifecycle.Update {
			begins <- time.Now()
		}
	}})

	c := agentd.Config{
		App:       "app",
		Scope:     "/vm",
		Address:   "10.0.0.7",
		Dir:       filepath.Join(b.TempDir(), "agent"),
		Bus:       open,
		Any:       any,
		Heartbeat: time.Hour,
	}

	agentdtest.Run(b, c)
	manager.Beat("/vm")
	manager.Send("/vm", agentdtest.Model("/vm"))
	manager.State("/vm", lifecycle.DeployedStarted)
	manager.Result(manager.Send("/vm", &message.InstanceRequest{Path: "/vm/page", Status: lifecycle.DeployedStarted}))

	to := message.Importers("app", "Db", false)
	manager.Publish(to, export(-1))
	manager.State("/vm/page", lifecycle.DeployedStarted)

	var took []time.Duration
	for n := 0; b.Loop(); n++ {
		manager.Forget()
		begun := time.Now()
		manager.Publish(to, export(n))
		took = append(took, (<-begins).Sub(begun))
		// wait for its status, so that the broker is idle, as for the bare client
		manager.State("/vm/page", lifecycle.DeployedStarted)
	}

	report(b, took)
}
