package relay

import "syscall"

// lateSourcePort lets connect choose the port of a bound socket. bind would choose it among those that no connection of
// the last minute had, which allows only some hundred a second (ip(7), IP_BIND_ADDRESS_NO_PORT).
func lateSourcePort(_, _ string, c syscall.RawConn) error {
	const bindAddressNoPort = 24
	return c.Control(func(fd uintptr) {
		_ = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_IP, bindAddressNoPort, 1) // missing before Linux 4.2
	})
}
