package bus

import (
	"slices"
	"testing"

	"github.com/roboconf/workbench/runtime/message"
)

// counter records the calls that reach a bus.
type counter struct {
	Bus
	calls []string
}

func (c *counter) Bind(to message.Target)   { c.calls = append(c.calls, "+"+to.Prefix) }
func (c *counter) Unbind(to message.Target) { c.calls = append(c.calls, "-"+to.Prefix) }

// MS-11: a subscription that is repeated after a reconnection still ends with one Unbind.
func TestSubscriptionsCountOnce(t *testing.T) {
	c := &counter{}
	listener := Subscriptions{}
	a := message.Importers("app", "A", false)
	b := message.Importers("app", "B", false)

	listener.Unbind(c, a)
	listener.Bind(c, a)
	listener.Bind(c, a)
	listener.Bind(c, b)
	listener.Unbind(c, a)
	listener.Unbind(c, a)
	listener.Bind(c, a)
	if want := []string{"+A", "+B", "-A", "+A"}; !slices.Equal(c.calls, want) {
		t.Errorf("%q reach the bus, want %q", c.calls, want)
	}
}
