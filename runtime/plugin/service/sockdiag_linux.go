package service

import (
	"encoding/binary"
	"errors"
	"net/netip"
	"syscall"
	"time"
)

// From sock_diag(7), linux/inet_diag.h and net/tcp_states.h.
const (
	diagByFamily    = 20 // SOCK_DIAG_BY_FAMILY
	diagInfo        = 2  // INET_DIAG_INFO, an attribute with a struct tcp_info
	diagMessageSize = 72 // of struct inet_diag_msg
	tcpEstablished  = 1
	tcpSynSent      = 2
)

// diagRequest is a message with a struct inet_diag_req_v2.
type diagRequest struct {
	syscall.NlMsghdr
	family, protocol, extensions, _ uint8
	states                          uint32
	_                               [48]byte
}

// diagnoseConnections asks the kernel for the connections. It fails without the module tcp_diag.
func diagnoseConnections() (list []connection, err error) {
	fd, err := syscall.Socket(syscall.AF_NETLINK, syscall.SOCK_RAW|syscall.SOCK_CLOEXEC, syscall.NETLINK_INET_DIAG)
	if err != nil {
		return nil, err
	}
	defer syscall.Close(fd)
	for _, family := range []uint8{syscall.AF_INET, syscall.AF_INET6} {
		r := diagRequest{
			family: family, protocol: syscall.IPPROTO_TCP, extensions: 1 << (diagInfo - 1),
			states: 1<<tcpEstablished | 1<<tcpSynSent,
		}
		r.Len, r.Type, r.Flags = uint32(binary.Size(r)), diagByFamily, syscall.NLM_F_REQUEST|syscall.NLM_F_DUMP
		data, _ := binary.Append(nil, binary.NativeEndian, r) // it has a fixed size
		if _, err := syscall.Write(fd, data); err != nil {
			return nil, err
		}
		if list, err = readConnections(fd, list); err != nil {
			return nil, err
		}
	}
	return list, nil
}

// readConnections appends the answer to one request.
func readConnections(fd int, list []connection) ([]connection, error) {
	buffer := make([]byte, 32<<10)
	for {
		n, err := syscall.Read(fd, buffer)
		if err != nil {
			return nil, err
		}
		messages, err := syscall.ParseNetlinkMessage(buffer[:n])
		if err != nil {
			return nil, err
		}
		for _, m := range messages {
			switch {
			case m.Header.Type == syscall.NLMSG_DONE && string(m.Data) == "\x00\x00\x00\x00": // the error number
				return list, nil
			case m.Header.Type != diagByFamily || len(m.Data) < diagMessageSize:
				return nil, errors.ErrUnsupported
			}
			list = append(list, parseConnection(m.Data))
		}
	}
}

// parseConnection reads a struct inet_diag_msg with its attributes.
func parseConnection(data []byte) connection {
	state, c := data[1], connection{
		localPort: binary.BigEndian.Uint16(data[4:]), remotePort: binary.BigEndian.Uint16(data[6:]),
		id: binary.NativeEndian.Uint64(data[44:]), // idiag_cookie
	}
	if c.remote = netip.AddrFrom16([16]byte(data[24:])).Unmap(); data[0] == syscall.AF_INET {
		c.remote = netip.AddrFrom4([4]byte(data[24:]))
	}
	// The offsets in struct tcp_info (linux/tcp.h, since 4.6).
	const lastDataSent, lastDataRecv, dataSegsIn, dataSegsOut = 44, 52, 152, 156
	for at := diagMessageSize; state == tcpEstablished && at+syscall.SizeofRtAttr+dataSegsOut+4 <= len(data); {
		if binary.NativeEndian.Uint16(data[at+2:]) == diagInfo {
			field := func(offset int) uint32 { return binary.NativeEndian.Uint32(data[at+syscall.SizeofRtAttr+offset:]) }
			c.sent, c.sinceSent = field(dataSegsOut), time.Duration(field(lastDataSent))*time.Millisecond
			c.received, c.sinceReceived = field(dataSegsIn), time.Duration(field(lastDataRecv))*time.Millisecond
		}
		at += max(int(binary.NativeEndian.Uint16(data[at:]))+3, syscall.SizeofRtAttr) &^ 3
	}
	return c
}
