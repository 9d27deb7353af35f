//go:build e2e && unix

package broker_test

import (
	"errors"
	"testing"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/roboconf/workbench/e2e/rabbittest"
)

// All tests of a package share one server. The accounts of one test have no access to the objects of another.
func TestShared(t *testing.T) {
	server := rabbittest.Shared(t)
	if again := rabbittest.Shared(t); again != server {
		t.Error("each test starts a server")
	}

	domain := rabbittest.Domain(t)
	if domain == rabbittest.Domain(t) {
		t.Error("two tests have one domain")
	}

	own := "rbc\\." + domain + "\\..*"
	u := rabbittest.User(t, own, own, own)
	conn, err := amqp.DialConfig("amqp://"+server.Endpoint().Address+"/", amqp.Config{
		SASL: []amqp.Authentication{&amqp.PlainAuth{Username: u.Name, Password: u.Password}},
		Dial: amqp.DefaultDial(20 * time.Second),
	})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()

	for queue, want := range map[string]int{
		"rbc." + domain + ".q.manager": 0,
		"rbc.other.q.manager":          amqp.AccessRefused,
	} {
		ch, err := conn.Channel()
		if err != nil {
			t.Fatal(err)
		}

		_, err = ch.QueueDeclare(queue, true, false, false, false, nil)
		var refused *amqp.Error
		errors.As(err, &refused)
		if (want == 0) != (err == nil) || (err != nil && refused.Code != want) {
			t.Errorf("%s: %v, want %d", queue, err, want)
		}
	}
}
