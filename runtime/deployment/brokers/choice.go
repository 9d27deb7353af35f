// Package brokers runs the message broker of a deployment.
//
// It starts the chosen broker, restarts it when it exits, and switches the agents to another broker. A managed broker
// is one that roboconf starts and stops, see Choice.Own. An external broker runs elsewhere, and is given by its
// address. The caller passes in the adapters for the kinds of brokers, see Drivers.
package brokers

import (
	"cmp"
	"net/netip"
	"net/url"
	"os"
	"regexp"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/daemon"
	"github.com/roboconf/workbench/runtime/bus"
)

// Choice is the broker that a user chooses: one of the constants, or the address of an external broker.
type Choice string

// The managed brokers, which roboconf starts and stops.
const (
	Embedded Choice = "embedded"
	// Sidecar is the embedded broker in a container, for engines whose containers do not reach this host.
	Sidecar  Choice = "beside"
	RabbitMQ Choice = "rabbitmq"
	// Container is RabbitMQ in a container of the local engine.
	Container Choice = "container"
)

// Own reports whether the broker is a managed one, which roboconf starts and stops.
func (c Choice) Own() bool { return c == Embedded || c == Sidecar || c == RabbitMQ || c == Container }

// Check returns an error unless the choice is a managed broker, or a valid address with credentials.
func (c Choice) Check() error {
	_, err := c.Complete()
	return err
}

// Complete returns the choice in a form that another process can use, with the credentials and files that this process
// finds.
func (c Choice) Complete() (Choice, error) {
	if c.Own() {
		return c, nil
	}

	s, err := c.parseSettings()
	if err != nil {
		return "", err
	}

	return Choice(s.URL()), nil
}

// Redacted returns the choice without its secrets, for messages and records.
func (c Choice) Redacted() Choice {
	if s, err := bus.ParseURL(string(c)); err == nil && !c.Own() {
		return Choice(s.String())
	}

	if _, rest, found := strings.Cut(string(c), "@"); found {
		return Choice("...@" + rest)
	}

	return c
}

// parseSettings parses the address of an external broker, see bus.ParseURL. Missing credentials are read from
// environment variables.
func (c Choice) parseSettings() (bus.Settings, error) {
	address := string(c)
	if !strings.HasPrefix(address, "amqp://") && !strings.HasPrefix(address, "amqps://") {
		const known = "embedded, beside, rabbitmq, container, amqp://HOST, amqps://HOST"
		return bus.Settings{}, i18n.Errorf("use the broker %q: it is none of %s", c.Redacted(), known)
	}

	s, err := bus.ParseURL(withAbsoluteFiles(address))
	if err != nil {
		return bus.Settings{}, i18n.Errorf("use the broker %s: %w", c.Redacted(), err)
	}

	s.User = cmp.Or(s.User, os.Getenv("ROBOCONF_BROKER_USER"))
	s.Password = cmp.Or(s.Password, os.Getenv("ROBOCONF_BROKER_PASSWORD"))
	if s.Cert == "" && (s.User == "" || s.Password == "") {
		const advice i18n.Text = "set ROBOCONF_BROKER_USER and ROBOCONF_BROKER_PASSWORD"
		return bus.Settings{}, i18n.Errorf("use the broker %s: no credentials; %s", c.Redacted(), advice)
	}

	return s, nil
}

// fileParameterPattern matches a parameter of an address that names a file, such as ?cacertfile=ca.pem.
var fileParameterPattern = regexp.MustCompile(`[?&](cacert|cert|key)file=[^&#]+`)

// withAbsoluteFiles rewrites the relative file names in an address, so that they are still found after the manager has
// changed its working directory.
func withAbsoluteFiles(address string) string {
	return fileParameterPattern.ReplaceAllStringFunc(address, func(parameter string) string {
		name, escaped, _ := strings.Cut(parameter, "=")
		if file, err := url.QueryUnescape(escaped); err == nil && daemon.Path(file) != file {
			return name + "=" + url.QueryEscape(daemon.Path(file))
		}
		return parameter
	})
}

// Network says how the machines of a deployment reach a broker.
type Network struct {
	Here    netip.Addr // the address of this host that machines can reach
	Apart   i18n.Text  // why machines cannot reach this host, or "" if they can
	Sidecar bool       // A broker can run in a container beside the machines.
}

// For returns the broker that serves the machines of a network. If they cannot reach this host, it replaces Embedded
// with Sidecar, and returns an error for other brokers on this host.
func (c Choice) For(n Network) (Choice, error) {
	switch {
	case c == Sidecar && !n.Sidecar:
		return "", i18n.Errorf("use the broker beside: it stands among machines that are containers, " +
			"and these are processes; embedded serves them")
	case n.Apart == "":
		return c, nil
	case c == Embedded:
		return Sidecar, nil
	case c == RabbitMQ, c == Container:
		return "", i18n.Errorf("use the broker %s: machines could not reach it: %s; "+
			"beside serves them, or the address of one that they reach", c, n.Apart)
	}

	return c, nil
}
