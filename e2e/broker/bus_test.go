//go:build e2e && unix

package broker_test

import (
	"testing"

	"github.com/roboconf/workbench/e2e/rabbittest"
	"github.com/roboconf/workbench/runtime/broker/brokertest"
	"github.com/roboconf/workbench/runtime/broker/rabbit"
	"github.com/roboconf/workbench/runtime/bus/amqp/amqptest"
	"github.com/roboconf/workbench/runtime/bus/bustest"
)

// TestContractOnRabbitMQ runs the contract of the bus on the reference broker.
func TestContractOnRabbitMQ(t *testing.T) {
	t.Parallel()
	bustest.Run(t, amqptest.Fixture(rabbittest.Settings(rabbittest.Shared(t))))
}

// This part of the contract restarts and blocks the broker. It uses quorum queues, the preferred kind (MS-70).
func TestRabbitMQThatRestartsIsShort(t *testing.T) {
	settings := rabbittest.Settings(rabbittest.Shared(t))
	settings.Quorum = true

	f := amqptest.Fixture(settings)
	f.Restart = func(t *testing.T) { rabbittest.Restart(t) }
	f.Full = func(t *testing.T) (release func()) { return block(t) }
	bustest.Restarts(t, f)
	bustest.Short(t, f)
}

func serverOf(r *rabbit.Server) *amqptest.Server {
	return &amqptest.Server{Settings: rabbittest.Settings(r), Users: rabbitUsers{func() *rabbit.Server { return r }}}
}

// onRabbit runs a test on the shared server. Package amqp runs the same tests on the embedded broker.
func onRabbit(t *testing.T, test func(*testing.T, *amqptest.Server)) {
	t.Parallel()
	t.Run("rabbitmq", func(t *testing.T) { test(t, serverOf(rabbittest.Shared(t))) })
}

func onRabbitTLS(t *testing.T, test func(*testing.T, amqptest.StartTLS)) {
	t.Parallel()
	t.Run("rabbitmq", func(t *testing.T) {
		test(t, func(t *testing.T, c brokertest.Certificates) *amqptest.Server {
			listener := &rabbit.TLS{CA: c.CA, Cert: c.Cert, Key: c.Key}
			return serverOf(rabbittest.Start(t, rabbit.Options{Dir: t.TempDir(), TLS: listener}))
		})
	})
}

func TestBadMessagesOfEverySort(t *testing.T) { onRabbit(t, amqptest.BadMessagesOfEverySort) }

func TestForgedLettersStayInTheirDomain(t *testing.T) {
	onRabbit(t, amqptest.ForgedLettersStayInTheirDomain)
}

func TestDeadLetters(t *testing.T) { onRabbit(t, amqptest.DeadLetters) }

func TestReplayOfLettersWhoseQueueIsGone(t *testing.T) {
	onRabbit(t, amqptest.ReplayOfLettersWhoseQueueIsGone)
}

func TestExpiredMessagesAreDeadLetters(t *testing.T) {
	onRabbit(t, amqptest.ExpiredMessagesAreDeadLetters)
}

func TestExpiredHeartbeatsAreNoLetters(t *testing.T) {
	onRabbit(t, amqptest.ExpiredHeartbeatsAreNoLetters)
}

func TestRefusedLogins(t *testing.T) { onRabbit(t, amqptest.RefusedLogins) }

func TestRefusedObjects(t *testing.T) { onRabbit(t, amqptest.RefusedObjects) }

func TestWordsOfRefusedMessages(t *testing.T) { onRabbit(t, amqptest.WordsOfRefusedMessages) }

func TestNameOfTheTokenIsLearned(t *testing.T) { onRabbit(t, amqptest.NameOfTheTokenIsLearned) }

func TestAgentsCannotTouchTheQueuesOfOthers(t *testing.T) {
	onRabbit(t, amqptest.AgentsCannotTouchTheQueuesOfOthers)
}

func TestContractWithTheRightsOfAgents(t *testing.T) {
	onRabbit(t, amqptest.ContractWithTheRightsOfAgents)
}

func TestNobodySpeaksForOthers(t *testing.T) { onRabbit(t, amqptest.NobodySpeaksForOthers) }

func TestTLS(t *testing.T) { onRabbitTLS(t, amqptest.TLS) }

func TestTLSOfAnExpiredBroker(t *testing.T) { onRabbitTLS(t, amqptest.TLSOfAnExpiredBroker) }
