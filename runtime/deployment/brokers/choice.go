// Package brokers runs the message broker of a deployment.
//
// It starts the chosen broker, restarts it when it ends, and switches the agents to another one. The kinds of brokers
// are adapters that the caller passes in, see Drivers.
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

// Choice is a broker that a user chooses: one of the constants, or the address of an existing broker.
type Choice string

// The brokers that roboconf starts and ends.
const (
	Embedded Choice = "embedded"
	// Sidecar is the embedded broker in a container, for engines whose containers do not reach this host.
	Sidecar  Choice = "beside"
	RabbitMQ Choice = "rabbitmq"
	// Container is RabbitMQ in a container of the local engine.
	Container Choice = "container"
)

// Own reports whether roboconf starts and ends the broker.
func (c Choice) Own() bool { return c == Embedded || c == Sidecar || c == RabbitMQ || c == Container }

// Check returns an error if the choice is no broker.
func (c Choice) Check() error {
	_, err := c.Complete()
	return err
}

// Complete returns the choice for another process, with the credentials and files that this process finds.
func (c Choice) Complete() (Choice, error) {
	if c.Own() {
		return c, nil
	}

	s, err := c.settings()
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

// settings reads the address of an existing broker, see bus.ParseURL. The credentials may be in the environment.
func (c Choice) settings() (bus.Settings, error) {
	address := string(c)
	if !strings.HasPrefix(address, "amqp://") && !strings.HasPrefix(address, "amqps://") {
		const known = "embedded, beside, rabbitmq, container, amqp://HOST, amqps://HOST"
		return bus.Settings{}, i18n.Errorf("use the broker %q: it is none of %s", c.Redacted(), known)
	}

	s, err := bus.ParseURL(withFilesOfCaller(address))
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

// fileParameter matches a parameter of an address that names a file, such as ?cacertfile=ca.pem.
var fileParameter = regexp.MustCompile(`[?&](cacert|cert|key)file=[^&#]+`)

// withFilesOfCaller returns an address whose relative files are found after the manager has left its directory.
func withFilesOfCaller(address string) string {
	return fileParameter.ReplaceAllStringFunc(address, func(parameter string) string {
		name, escaped, _ := strings.Cut(parameter, "=")
		if file, err := url.QueryUnescape(escaped); err == nil && daemon.Path(file) != file {
			return name + "=" + url.QueryEscape(daemon.Path(file))
		}
		return parameter
	})
}

// Network says how the machines of a deployment reach a broker.
type Network struct {
	Here    netip.Addr // address of this host that machines reach
	Apart   i18n.Text  // why they reach none; otherwise ""
	Sidecar bool       // a broker can run in a container beside them
}

// For returns the broker that serves the machines of a network. Brokers of this host only serve those that reach it.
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
