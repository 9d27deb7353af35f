package brokertest

import (
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"
)

var connectionChecks = []check{
	{"connection: the server says what it can do", checkServerProperties},
	{"connection: 200 channels at once work side by side", checkManyChannels},
	{"connection: 50 connections at once", checkManyConnections},
	{"connection: an error of a channel ends only the channel; its number serves again", checkChannelErrors},
	{"connection: more channels than agreed are refused", checkChannelMax},
	{"heartbeat: the server sends them (15.5)", checkHeartbeatSent},
	{"heartbeat: the server drops a silent client (15.5)", checkHeartbeatMissed},
	{"heartbeat: none are sent when the client wants none", checkHeartbeatNone},
	{"connection: closing in order is answered", checkOrderlyClose},
}

// checkServerProperties verifies that the broker announces the required capabilities, its product and its version,
// speaks AMQP 0-9, and allows frames of 4096 bytes and 200 channels.
func checkServerProperties(t *testing.T, b *bench) {
	conn := b.connect(t)
	capabilities, ok := conn.Properties["capabilities"].(amqp.Table)
	if !ok {
		t.Fatalf("the server's properties are %v", conn.Properties)
	}

	for _, name := range []string{
		"publisher_confirms", "consumer_cancel_notify", "basic.nack",
		"connection.blocked", "authentication_failure_close", "per_consumer_qos",
	} {
		if capabilities[name] != true {
			t.Errorf("%s is %v", name, capabilities[name])
		}
	}

	for _, name := range []string{"product", "version"} {
		if text, ok := conn.Properties[name].(string); !ok || text == "" {
			t.Errorf("%s is %v", name, conn.Properties[name])
		}
	}

	if conn.Major != 0 || conn.Minor != 9 {
		t.Errorf("it speaks %d.%d", conn.Major, conn.Minor)
	}
	if conn.Config.FrameSize < 4096 || conn.Config.ChannelMax < 200 {
		t.Errorf("it agrees to frames of %d, %d channels", conn.Config.FrameSize, conn.Config.ChannelMax)
	}
}

// checkManyChannels verifies that 200 channels of one connection can each send and receive a message concurrently.
func checkManyChannels(t *testing.T, b *bench) {
	conn := b.connect(t)
	x := b.declareExchange(t, confirmChannel(t, conn), "direct", nil)
	var work sync.WaitGroup
	for i := range 200 {
		work.Go(func() {
			ch, err := conn.Channel()
			if err != nil {
				t.Error(err)
				return
			}

			err = roundTrip(replyContext(t).Done(), ch, x, sprintf("%d", i))
			if err != nil {
				t.Errorf("channel %d: %v", i, err)
			}
		})
	}

	work.Wait()
}

// roundTrip sends a message through an exchange to its own queue and waits for it.
func roundTrip(timeout <-chan struct{}, ch *amqp.Channel, exchange, key string) error {
	q, err := ch.QueueDeclare("", false, true, true, false, nil)
	if err != nil {
		return err
	}

	if err := ch.QueueBind(q.Name, key, exchange, false, nil); err != nil {
		return err
	}

	deliveries, err := ch.Consume(q.Name, "", true, false, false, false, nil)
	if err != nil {
		return err
	}

	if err := ch.Publish(exchange, key, false, false, amqp.Publishing{Body: []byte(key)}); err != nil {
		return err
	}

	select {
	case d := <-deliveries:
		if string(d.Body) != key {
			return errors.New("got " + string(d.Body))
		}
		return nil
	case <-timeout:
		return errors.New("nothing came")
	}
}

// checkManyConnections verifies that 50 connections can each send and receive a message concurrently.
func checkManyConnections(t *testing.T, b *bench) {
	x := b.declareExchange(t, b.openChannel(t), "direct", nil)
	var work sync.WaitGroup
	for i := range 50 {
		work.Go(func() {
			conn, err := b.dialAs(b.User, b.Password)
			if err != nil {
				t.Error(err)
				return
			}
			defer conn.Close()

			ch, err := conn.Channel()
			if err == nil {
				err = roundTrip(replyContext(t).Done(), ch, x, sprintf("%d", i))
			}
			if err != nil {
				t.Errorf("connection %d: %v", i, err)
			}
		})
	}

	work.Wait()
}

// checkChannelErrors verifies that an error closes only its own channel, that the broker ignores frames on a closing
// channel, and that the number of that channel can be used again.
func checkChannelErrors(t *testing.T, b *bench) {
	conn := b.connect(t)
	other := confirmChannel(t, conn)
	q := b.declareQueue(t, other, nil)
	for range 10 { // enough to detect channel numbers that are not released
		ch := plainChannel(t, conn)
		if _, err := ch.QueueDeclarePassive(uniqueName(t), true,
			false, false, false, nil); replyCode(err) != amqp.NotFound {
			t.Fatal(err)
		}
	}
	publishTexts(t, other, q, "unharmed")

	// Frames on a channel that is being closed are ignored.
	r := b.connectRaw(t, tuning{})
	r.openChannel(1)
	r.sendMethod(1, 50, 10, uint16(0), uniqueName(t), uint8(1), noTable) // passive
	r.publish(1, "", q, 0, []byte("dropped"))
	r.expectMethod(1, 20, 40)
	r.publish(1, "", q, 0, []byte("dropped"))
	r.sendMethod(1, 20, 41) // channel.close-ok
	r.openChannel(1)
	r.publish(1, "", q, 0, []byte("new life"))
	deliveries := consume(t, plainChannel(t, conn), q)
	expectDeliveries(t, deliveries, false, "unharmed", "new life")
}

// checkChannelMax verifies that a connection cannot have more channels than were negotiated, and that closing a channel
// makes room for another.
func checkChannelMax(t *testing.T, b *bench) {
	conn, err := amqp.DialConfig("amqp://"+b.Address+"/", amqp.Config{
		SASL:       []amqp.Authentication{&amqp.PlainAuth{Username: b.User, Password: b.Password}},
		ChannelMax: 3,
	})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()

	var last *amqp.Channel
	for range 3 {
		last = plainChannel(t, conn)
	}

	if _, err := conn.Channel(); err == nil {
		t.Error("a fourth channel where three were agreed")
	}

	if err := last.Close(); err != nil {
		t.Fatal(err)
	}

	plainChannel(t, conn) // a new channel is possible again
}

func checkHeartbeatSent(t *testing.T, b *bench) {
	r := b.connectRaw(t, tuning{heartbeat: 1})
	for range 2 {
		f, err := r.readFrame()
		if err != nil {
			t.Fatal(err)
		}
		if f.kind != frameHeartbeat || f.channel != 0 || len(f.payload) != 0 {
			t.Fatalf("got the %v", f)
		}
		r.write(encodeFrame(frameHeartbeat, 0, nil))
	}
}

// checkHeartbeatMissed verifies that the broker disconnects a client that sends no heartbeats, also after a slow
// negotiation.
func checkHeartbeatMissed(t *testing.T, b *bench) {
	for _, slowly := range []bool{false, true} { // a slow negotiation must not disable the heartbeat check
		t.Run(sprintf("slowly=%v", slowly), func(t *testing.T) {
			t.Parallel()

			began := time.Now()

			r := b.connectRaw(t, tuning{heartbeat: 1, slowly: slowly})
			if err := r.waitForDisconnect(); err != nil {
				t.Fatal(err)
			}

			// Two intervals without data. Brokers check at different times.
			if took := time.Since(began); took < time.Second || took > time.Minute {
				t.Errorf("a silent client is dropped after %v", took)
			}
		})
	}
}

func checkHeartbeatNone(t *testing.T, b *bench) {
	r := b.connectRaw(t, tuning{})
	r.conn.SetReadDeadline(time.Now().Add(2500 * time.Millisecond))
	if f, err := r.readFrame(); err == nil {
		t.Errorf("got the %v", f)
	} else if !strings.Contains(err.Error(), "timeout") {
		t.Errorf("a client without heartbeats is dropped: %v", err)
	}
}

func checkOrderlyClose(t *testing.T, b *bench) {
	r := b.connectRaw(t, tuning{})
	r.openChannel(3)
	r.sendMethod(3, 20, 40, uint16(200), "bye", uint16(0), uint16(0))
	r.expectMethod(3, 20, 41)
	r.sendMethod(0, 10, 50, uint16(200), "bye", uint16(0), uint16(0))
	r.expectMethod(0, 10, 51) // RabbitMQ then waits for the client to close the TCP connection
}
