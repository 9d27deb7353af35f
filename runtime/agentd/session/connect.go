package session

import (
	"cmp"
	"context"
	"io"
	"net"
	"strconv"
	"time"

	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/plugin/service"
)

// relayPort relays a connection to a port of the machine, until both directions have ended.
func (h *helper) relayPort(ctx context.Context, instance service.ExecContext, number string) error {
	port, err := strconv.ParseUint(number, 10, 16)
	if err != nil {
		return err
	}

	conn, err := dial(ctx, instance.Address, cmp.Or(uint16(port), instance.Port))
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()

	if err := h.Send(execwire.Ready, nil); err != nil {
		return err
	}

	sent := make(chan struct{})
	go func() {
		defer close(sent)
		if h.copyInput(ctx, conn) == nil {
			_ = conn.(*net.TCPConn).CloseWrite() // the server may be gone
		}
	}()

	if _, err := io.Copy(h.Stream(execwire.Output), conn); err != nil {
		return err
	}

	err = h.Send(execwire.OutputEnd, nil)
	<-sent
	return err
}

// dial connects to a port on the loopback interface, or at the address of the machine.
func dial(ctx context.Context, address string, port uint16) (net.Conn, error) {
	hosts := []string{"127.0.0.1", "::1", address}
	if net.ParseIP(address).IsLoopback() { // machines that are processes share the other loopback addresses
		hosts = []string{address, "127.0.0.1", "::1"}
	}

	dialer := net.Dialer{Timeout: 3 * time.Second}
	for _, host := range hosts {
		if conn, err := dialer.DialContext(ctx, "tcp", net.JoinHostPort(host, strconv.Itoa(int(port)))); err == nil {
			return conn, nil
		}
	}

	return nil, i18n.Errorf("nothing listens on port %d of its machine", port)
}
