package amqp_test

import (
	"sync"
	"testing"

	amqp091 "github.com/rabbitmq/amqp091-go"

	"github.com/roboconf/workbench/runtime/broker"
	"github.com/roboconf/workbench/runtime/broker/brokertest"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/bus/amqp/amqptest"
	"github.com/roboconf/workbench/runtime/bus/bustest"
)

const memoryLimit = 32 << 20

// full publishes to a queue without a consumer until the broker accepts nothing more; release deletes the messages.
func full(t *testing.T, s bus.Settings) (release func()) {
	t.Helper()

	const queue = "full"

	channel := func() *amqp091.Channel {
		ch, err := amqptest.Dial(t, s).Channel()
		if err != nil {
			t.Fatal(err)
		}
		return ch
	}

	ch := channel()
	if _, err := ch.QueueDeclare(queue, false, false, false, false, nil); err != nil {
		t.Fatal(err)
	}

	var publishing sync.WaitGroup
	publishing.Go(func() { // it waits when the broker stops reading
		for range 2 * memoryLimit >> 20 {
			if ch.Publish("", queue, false, false, amqp091.Publishing{Body: make([]byte, 1<<20)}) != nil {
				return
			}
		}
	})

	return sync.OnceFunc(func() {
		if _, err := channel().QueueDelete(queue, false, false, false); err != nil {
			t.Error(err)
		}
		publishing.Wait()
	})
}

// TestContractOnOurBroker runs the contract of the bus on the embedded broker.
func TestContractOnOurBroker(t *testing.T) {
	t.Parallel()

	b := brokertest.StartEmbedded(t, broker.Config{Dir: t.TempDir(), MemoryLimit: memoryLimit})
	settings := amqptest.Embedded(b).Settings
	f := amqptest.Fixture(settings)
	f.Full = func(t *testing.T) func() { return full(t, settings) }
	f.Restart = func(t *testing.T) { b.Restart(t) }
	bustest.Run(t, f)
}

func TestTooLargeForTheBroker(t *testing.T) {
	t.Parallel()
	amqptest.TooLargeForTheBroker(t, amqptest.Embedded(brokertest.StartEmbedded(t, broker.Config{MaxBody: 200_000})))
}

// onEmbedded runs a test on an embedded broker of its own. Package e2e/broker runs the same tests on RabbitMQ.
func onEmbedded(t *testing.T, test func(*testing.T, *amqptest.Server)) {
	t.Parallel()
	t.Run("embedded", func(t *testing.T) {
		test(t, amqptest.Embedded(brokertest.StartEmbedded(t, broker.Config{Dir: t.TempDir()})))
	})
}

func onEmbeddedTLS(t *testing.T, test func(*testing.T, amqptest.StartTLS)) {
	t.Parallel()
	t.Run("embedded", func(t *testing.T) {
		test(t, func(t *testing.T, c brokertest.Certificates) *amqptest.Server {
			return amqptest.Embedded(brokertest.StartEmbedded(t, broker.Config{Dir: t.TempDir(), TLS: c.Server(t)}))
		})
	})
}

func TestBadMessagesOfEverySort(t *testing.T) { onEmbedded(t, amqptest.BadMessagesOfEverySort) }

func TestForgedLettersStayInTheirDomain(t *testing.T) {
	onEmbedded(t, amqptest.ForgedLettersStayInTheirDomain)
}

func TestDeadLetters(t *testing.T) { onEmbedded(t, amqptest.DeadLetters) }

func TestReplayOfLettersWhoseQueueIsGone(t *testing.T) {
	onEmbedded(t, amqptest.ReplayOfLettersWhoseQueueIsGone)
}

func TestExpiredMessagesAreDeadLetters(t *testing.T) {
	onEmbedded(t, amqptest.ExpiredMessagesAreDeadLetters)
}

func TestExpiredHeartbeatsAreNoLetters(t *testing.T) {
	onEmbedded(t, amqptest.ExpiredHeartbeatsAreNoLetters)
}

func TestRefusedLogins(t *testing.T) { onEmbedded(t, amqptest.RefusedLogins) }

func TestRefusedObjects(t *testing.T) { onEmbedded(t, amqptest.RefusedObjects) }

func TestWordsOfRefusedMessages(t *testing.T) { onEmbedded(t, amqptest.WordsOfRefusedMessages) }

func TestNameOfTheTokenIsLearned(t *testing.T) { onEmbedded(t, amqptest.NameOfTheTokenIsLearned) }

func TestAgentsCannotTouchTheQueuesOfOthers(t *testing.T) {
	onEmbedded(t, amqptest.AgentsCannotTouchTheQueuesOfOthers)
}

func TestContractWithTheRightsOfAgents(t *testing.T) {
	onEmbedded(t, amqptest.ContractWithTheRightsOfAgents)
}

func TestNobodySpeaksForOthers(t *testing.T) { onEmbedded(t, amqptest.NobodySpeaksForOthers) }

func TestTLS(t *testing.T) { onEmbeddedTLS(t, amqptest.TLS) }

func TestTLSOfAnExpiredBroker(t *testing.T) { onEmbeddedTLS(t, amqptest.TLSOfAnExpiredBroker) }
