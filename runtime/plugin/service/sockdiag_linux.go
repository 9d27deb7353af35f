package service

import (
	"encoding/binary"
	"errors"
	"net/netip"
	"strconv"
	"syscall"
	"time"
)

// These constants come from sock_diag(7), linux/inet_diag.h and net/tcp_states.h.
const (
	diagByFamily    = 20 // SOCK_DIAG_BY_FAMILY
	diagInfo        = 2  // INET_DIAG_INFO, an attribute with a struct tcp_info
	diagMessageSize = 72 // the size of struct inet_diag_msg
	tcpEstablished  = 1
	tcpSynSent      = 2
	tcpListen       = 10
)

// diagRequest is a message with a struct inet_diag_req_v2.
type diagRequest struct {
	syscall.NlMsghdr
	family, protocol, extensions, _ uint8
	states                          uint32
	_                               [48]byte
}

// queryConnections asks the kernel for the TCP connections that are open or being opened.
func queryConnections() ([]connection, error) {
	return querySockDiag(1<<tcpEstablished|1<<tcpSynSent, parseConnection)
}

// queryListeners asks the kernel for the listening TCP sockets.
func queryListeners() ([]socket, error) { return querySockDiag(1<<tcpListen, parseSocket) }

// queryOpenSockets asks the kernel for the TCP sockets that are listening or established.
func queryOpenSockets() ([]socket, error) {
	return querySockDiag(1<<tcpListen|1<<tcpEstablished, parseSocket)
}

// parseSocket reads a struct inet_diag_msg of a socket that is listening or established.
func parseSocket(data []byte) socket {
	s := socket{
		local:  addressAt(data, 8),
		port:   binary.BigEndian.Uint16(data[4:]),
		state:  listening,
		inode:  strconv.FormatUint(uint64(binary.NativeEndian.Uint32(data[68:])), 10),
		unread: binary.NativeEndian.Uint32(data[56:]) > 0, // idiag_rqueue
	}

	if data[1] == tcpEstablished {
		s.state = established
	}

	return s
}

// querySockDiag asks the kernel for the TCP sockets whose state is in a bit mask. It fails without the module tcp_diag.
func querySockDiag[T any](states uint32, parse func(message []byte) T) (list []T, err error) {
	fd, err := syscall.Socket(syscall.AF_NETLINK, syscall.SOCK_RAW|syscall.SOCK_CLOEXEC, syscall.NETLINK_INET_DIAG)
	if err != nil {
		return nil, err
	}
	defer syscall.Close(fd)

	for _, family := range []uint8{syscall.AF_INET, syscall.AF_INET6} {
		r := diagRequest{family: family, protocol: syscall.IPPROTO_TCP, extensions: 1 << (diagInfo - 1), states: states}
		r.Len = uint32(binary.Size(r))
		r.Type = diagByFamily
		r.Flags = syscall.NLM_F_REQUEST | syscall.NLM_F_DUMP

		data, _ := binary.Append(nil, binary.NativeEndian, r) // it has a fixed size
		if _, err := syscall.Write(fd, data); err != nil {
			return nil, err
		}

		if list, err = readSockets(fd, list, parse); err != nil {
			return nil, err
		}
	}

	return list, nil
}

// readSockets reads the response to one request, and appends its sockets to list.
func readSockets[T any](fd int, list []T, parse func([]byte) T) ([]T, error) {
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
			list = append(list, parse(m.Data))
		}
	}
}

// addressAt reads an address in a struct inet_diag_msg.
func addressAt(data []byte, offset int) netip.Addr {
	if data[0] == syscall.AF_INET {
		return netip.AddrFrom4([4]byte(data[offset:]))
	}
	return netip.AddrFrom16([16]byte(data[offset:])).Unmap()
}

// parseConnection reads a struct inet_diag_msg with its attributes.
func parseConnection(data []byte) connection {
	state := data[1]

	c := connection{
		localPort:  binary.BigEndian.Uint16(data[4:]),
		remotePort: binary.BigEndian.Uint16(data[6:]),
		remote:     addressAt(data, 24),
		id:         binary.NativeEndian.Uint64(data[44:]), // idiag_cookie
		queued:     binary.NativeEndian.Uint32(data[60:]), // idiag_wqueue
	}

	// These are offsets in struct tcp_info (linux/tcp.h, since 4.6).
	const lastDataSent, lastDataRecv, dataSegsIn, dataSegsOut = 44, 52, 152, 156
	for at := diagMessageSize; state == tcpEstablished && at+syscall.SizeofRtAttr+dataSegsOut+4 <= len(data); {
		if binary.NativeEndian.Uint16(data[at+2:]) == diagInfo {
			field := func(offset int) uint32 {
				return binary.NativeEndian.Uint32(data[at+syscall.SizeofRtAttr+offset:])
			}
			c.sent = field(dataSegsOut)
			c.sinceSent = time.Duration(field(lastDataSent)) * time.Millisecond
			c.received = field(dataSegsIn)
			c.sinceReceived = time.Duration(field(lastDataRecv)) * time.Millisecond
		}

		at += max(int(binary.NativeEndian.Uint16(data[at:]))+3, syscall.SizeofRtAttr) &^ 3
	}

	return c
}
