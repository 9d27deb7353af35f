package amqp

import (
	"errors"
	"testing"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/bus/bustest"
	"github.com/roboconf/workbench/runtime/bus/reconnect"
)

// Settings that cannot work are refused before the client connects.
func TestWrongSettings(t *testing.T) {
	for name, s := range map[string]bus.Settings{
		"authority that is no PEM": {Addresses: []string{"h:1"}, TLS: true, CA: "x"},
		"key without certificate":  {Addresses: []string{"h:1"}, TLS: true, Key: "x"},
		"no address":               {},
		"address without port":     {Addresses: []string{"localhost"}},
	} {
		if _, err := Open(Config{Settings: s}, bus.Identity{}, bustest.NewRecorder(t)); err == nil {
			t.Errorf("%s is taken", name)
		}
	}
}

// If the connection ends without an error during the login, the broker may just be stopping. Only the second time
// counts as a refusal.
func TestOneSilentEndOfALoginIsNoRefusal(t *testing.T) {
	d, err := newDialer(Config{Settings: bus.Settings{Addresses: []string{"h:1"}, User: "u"}}, bus.Identity{})
	if err != nil {
		t.Fatal(err)
	}

	var h *reconnect.PermanentError
	if errors.As(d.loginError(amqp.ErrCredentials, "h:1"), &h) ||
		!errors.As(d.loginError(amqp.ErrCredentials, "h:1"), &h) {
		t.Error("the first silent end is believed, or the second is not")
	}
}
