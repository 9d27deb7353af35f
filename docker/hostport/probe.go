package hostport

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"net/url"
	"runtime"
	"syscall"
	"time"

	"github.com/roboconf/workbench/model"
)

// OnThisHost reports whether the engine at an address opens published ports on this host. An engine in a virtual
// machine of this host forwards them here.
func OnThisHost(engine string) bool {
	u, err := url.Parse(engine)
	if err != nil || (u.Scheme != "tcp" && u.Scheme != "ssh") {
		return true
	}

	address, _ := netip.ParseAddr(u.Hostname()) // a host name results in the zero value
	return address.IsLoopback() || u.Hostname() == "localhost"
}

// Listens reports whether a program on this host listens on a port.
func Listens(p model.PublishedPort) bool {
	var socket io.Closer
	var err error
	network := p.Protocol + "4"
	address := netip.AddrPortFrom(p.Address, p.Host).String()

	if p.Address.Is6() {
		network = p.Protocol + "6"
	}

	if p.Protocol == "udp" {
		socket, err = net.ListenPacket(network, address)
	} else {
		socket, err = net.Listen(network, address)
	}

	if err == nil {
		_ = socket.Close() // nothing was received
	}

	// The result of binding is not conclusive in two cases. A user may not be allowed to bind a low port. And Go sets
	// SO_REUSEADDR, with which BSD binds one address of a port although another socket has all addresses; Linux does
	// not, see socket(7). In these cases a connection decides.
	unsure := errors.Is(err, syscall.EACCES) || (err == nil && runtime.GOOS != "linux")
	isLocal := p.Address.IsLoopback() || p.Address.IsUnspecified()
	if unsure && p.Protocol == "tcp" && isLocal {
		if socket, err = net.DialTimeout(network, address, 200*time.Millisecond); err == nil {
			_ = socket.Close() // nothing was sent
		}
		return err == nil
	}

	return errors.Is(err, syscall.EADDRINUSE)
}
