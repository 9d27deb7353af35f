package brokers

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
)

func TestWhichBrokerServesTheMachines(t *testing.T) {
	t.Parallel()

	const far = "the engine is elsewhere"
	for _, c := range []struct {
		want       Choice
		containers bool
		apart      i18n.Text
		got        Choice
	}{ // "" for an error
		{Embedded, true, "", Embedded},
		{Embedded, true, far, Sidecar},
		{Embedded, false, "", Embedded},
		{Sidecar, true, "", Sidecar},
		{Sidecar, true, far, Sidecar},
		{Sidecar, false, "", ""},
		{RabbitMQ, true, "", RabbitMQ},
		{RabbitMQ, true, far, ""},
		{Container, true, far, ""},
		{"amqp://broker.example", true, far, "amqp://broker.example"},
	} {
		got, err := c.want.For(Network{Sidecar: c.containers, Apart: c.apart})
		if got != c.got || (err == nil) != (c.got != "") {
			t.Errorf("%s for containers: %t, %q: %q, %v, want %q", c.want, c.containers, c.apart, got, err, c.got)
		}
	}
}

func TestAddresses(t *testing.T) { // MS-76
	t.Setenv("ROBOCONF_BROKER_USER", "")
	t.Setenv("ROBOCONF_BROKER_PASSWORD", "")

	for _, c := range []struct{ address, want, user, wrong string }{
		{"amqp://u:p@h", "h:5672", "u", ""},
		{"amqps://u:p@h/v", "h:5671", "u", ""},
		{"amqp://u:p@h:1", "h:1", "u", ""},
		{"amqp://h", "", "", "ROBOCONF_BROKER_PASSWORD"},
		{"http://h", "", "", "none of embedded"},
		{"rabbit", "", "", "none of embedded"},
		{"http://u:secret@h", "", "", "none of embedded"},
	} {
		s, err := Choice(c.address).parseSettings()
		switch {
		case c.wrong != "" &&
			(err == nil || !strings.Contains(err.Error(), c.wrong) || strings.Contains(err.Error(), "secret")):
			t.Errorf("%s: %v", c.address, err)
		case c.wrong == "" && (err != nil || s.Addresses[0] != c.want || s.User != c.user):
			t.Errorf("%s: %+v, %v", c.address, s.Addresses, err)
		}
	}
}
