package launch

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"os"

	"github.com/roboconf/workbench/runtime/agentd/brokerlink"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/bus/amqp"
)

// relayBroker runs the relay of package brokerlink, and returns the exit code.
func (p *Program) relayBroker(ctx context.Context) int {
	if err := brokerlink.Serve(ctx, brokerlink.Socket); err != nil {
		fmt.Fprintln(p.Err, "roboconf-agent:", err)
		return Failed
	}

	return Fine
}

// newOpener returns the opener of a broker. It connects through the relay if the machine has one.
func newOpener(settings bus.Settings, log *slog.Logger) bus.Opener {
	config := amqp.Config{Settings: settings, Log: log}
	if os.Getenv(brokerlink.Variable) != "" {
		config.Connect = func(ctx context.Context, _, address string) (net.Conn, error) {
			return brokerlink.Dial(ctx, brokerlink.Socket, address)
		}
	}

	return amqp.Opener(config)
}

// linkedAddress returns the address of this machine in the subnet of brokerlink.Variable, or "" if it has none.
func linkedAddress() string {
	subnet, err := netip.ParsePrefix(os.Getenv(brokerlink.Variable))
	if err != nil {
		return ""
	}

	addresses, _ := net.InterfaceAddrs() // After an error, the caller looks for an address in another way.
	for _, address := range addresses {
		if own, err := netip.ParsePrefix(address.String()); err == nil && subnet.Contains(own.Addr()) {
			return own.Addr().String()
		}
	}

	return ""
}
