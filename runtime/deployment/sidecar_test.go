package deployment

import "testing"

func TestWhichBrokerServesTheMachines(t *testing.T) {
	t.Parallel()
	const far = "the engine is elsewhere"
	for _, c := range []struct{ want, machines, apart, got string }{ // "" for an error
		{Embedded, Containers, "", Embedded},
		{Embedded, Containers, far, Sidecar},
		{Embedded, Processes, "", Embedded},
		{Sidecar, Containers, "", Sidecar},
		{Sidecar, Containers, far, Sidecar},
		{Sidecar, Processes, "", ""},
		{RabbitMQ, Containers, "", RabbitMQ},
		{RabbitMQ, Containers, far, ""},
		{Container, Containers, far, ""},
		{"amqp://broker.example", Containers, far, "amqp://broker.example"},
	} {
		if got, err := suitableBroker(c.want, c.machines, c.apart); got != c.got || (err == nil) != (c.got != "") {
			t.Errorf("%s for %s, %q: %q, %v, want %q", c.want, c.machines, c.apart, got, err, c.got)
		}
	}
}
