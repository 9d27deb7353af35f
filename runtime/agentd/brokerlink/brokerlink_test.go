package brokerlink

import (
	"io"
	"net"
	"strings"
	"testing"
	"testing/fstest"
)

func TestTheRelayConnectsOnlyToTheBroker(t *testing.T) {
	broker, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer broker.Close()

	go func() {
		if conn, err := broker.Accept(); err == nil {
			_, _ = io.WriteString(conn, "hello")
			_ = conn.Close()
		}
	}()

	ask := func(allowed string) string {
		name, text := AddressFile("shop/web", []string{allowed})
		client, server := net.Pipe()
		go relay(t.Context(), server, fstest.MapFS{name: {Data: []byte(text)}})

		_, _ = io.WriteString(client, broker.Addr().String()+"\n")
		answer, _ := io.ReadAll(client)

		return string(answer)
	}

	if got := ask("broker.invalid:5672"); !strings.HasPrefix(got, "it only connects to") {
		t.Errorf("another address: %q", got)
	}
	if got := ask(broker.Addr().String()); got != "\nhello" {
		t.Errorf("the broker: %q", got)
	}
}
