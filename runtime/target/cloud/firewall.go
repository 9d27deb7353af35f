package cloud

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/target"
)

// Port is a port of a machine.
type Port struct {
	Number   uint16
	Protocol string // tcp, udp or sctp
}

// SSHPort is the port by which a manager connects.
var SSHPort = Port{22, "tcp"}

// String returns the port for users: "80", "53/udp".
func (p Port) String() string {
	return strings.TrimSuffix(fmt.Sprintf("%d/%s", p.Number, p.Protocol), "/tcp")
}

// Firewall says what may reach one machine from outside. The machines of a deployment reach each other on all ports.
type Firewall struct {
	SSH   bool           // SSHPort is open
	Ports []Port         // the ports that the model publishes for this machine, sorted
	Allow []netip.Prefix // the sources, sorted; never empty
}

// Open returns all ports that are open.
func (f Firewall) Open() []Port {
	if !f.SSH || slices.Contains(f.Ports, SSHPort) {
		return f.Ports
	}
	return append([]Port{SSHPort}, f.Ports...)
}

// FirewallOf returns the firewall for a machine with these properties. A port that the model publishes at a loopback
// address stays closed.
func FirewallOf(properties map[string]string) (Firewall, error) {
	f := Firewall{SSH: target.OverSSH(properties)}
	var err error
	f.Allow, err = targetkeys.ParseAllow(properties[target.AllowKey])
	if err != nil {
		return f, &PropertyError{target.AllowKey, err}
	}

	ports, err := model.OpenPorts(properties[target.PortsKey])
	if err != nil {
		return f, &PropertyError{target.PortsKey, err}
	}

	for _, p := range ports {
		f.Ports = append(f.Ports, Port{p.Machine, p.Protocol})
	}

	return f, nil
}

// PropertyError is the error of FirewallOf.
type PropertyError struct {
	Key string
	Err error // its text follows the key
}

func (e *PropertyError) Error() string { return e.Words().String() }
func (e *PropertyError) Unwrap() error { return e.Err }

// Words returns the key and the reason.
func (e *PropertyError) Words() i18n.Text { return i18n.Textf("%s %w", e.Key, e.Err) }
