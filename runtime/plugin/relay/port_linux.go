package relay

import "syscall"

// deferSourcePort lets connect choose the port of a bound socket. bind would choose among the ports that no connection
// has used in the last minute, which allows only a few hundred connections a second (ip(7), IP_BIND_ADDRESS_NO_PORT).
func deferSourcePort(_, _ string, c syscall.RawConn) error {
	const bindAddressNoPort = 24
	return c.Control(func(fd uintptr) {
		_ = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_IP, bindAddressNoPort, 1) // missing before Linux 4.2
	})
}
