package service

import (
	"bufio"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"io/fs"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/runtime/plugin/balancer"
	"github.com/roboconf/workbench/runtime/plugin/process"
	"github.com/roboconf/workbench/runtime/plugin/program"
)

// socket is a line of /proc/net/tcp (Linux, Documentation/networking/proc_net_tcp.rst).
type socket struct {
	local  netip.Addr
	port   uint16
	remote string
	state  string
	inode  string
	unread bool // it has received data that no program has read yet
}

// These are the states of sockets (include/net/tcp_states.h).
const (
	established = "01"
	synSent     = "02"
	synReceived = "03"
	closeWait   = "08" // the client has closed its side, and may still read
	listening   = "0A"
)

// listSockets returns the TCP sockets with a local port, or with any port if port is 0. It can be limited to listening
// sockets. ok is false on systems that do not provide this information.
func listSockets(port int, onlyListening bool) (list []socket, ok bool) {
	if onlyListening {
		if all, err := queryListeners(); err == nil {
			return slices.DeleteFunc(all, func(s socket) bool { return port != 0 && int(s.port) != port }), true
		}
	}
	return socketsInProc(port, onlyListening)
}

// socketsInProc is like listSockets, but always reads /proc. It takes milliseconds, because the kernel walks the table
// of connections of the whole host (net/ipv4/tcp_ipv4.c, established_get_first). The listening sockets come first in
// that table.
func socketsInProc(port int, onlyListening bool) (list []socket, ok bool) {
	for _, name := range [...]string{"/proc/net/tcp", "/proc/net/tcp6"} {
		f, err := os.Open(name)
		if err != nil {
			continue
		}

		ok = true
		lines := bufio.NewScanner(f)
		for lines.Scan(); lines.Scan(); { // the first line has the column titles
			w := strings.Fields(lines.Text())
			if len(w) < 10 || (onlyListening && w[3] != listening) {
				break
			}

			local, digits, _ := strings.Cut(w[1], ":")
			if n, _ := strconv.ParseUint(digits, 16, 16); port == 0 || int(n) == port {
				list = append(list, socket{
					local:  parseAddress(local),
					port:   uint16(n),
					remote: w[2],
					state:  w[3],
					inode:  w[9],
					unread: !strings.HasSuffix(w[4], ":00000000"), // tx_queue:rx_queue
				})
			}
		}

		_ = f.Close() // it was only read
	}

	return list, ok
}

// listenOverflows returns how many connections have found a listen queue of this system full, or 0 if that is not
// known.
func listenOverflows() int64 {
	text, _ := os.ReadFile("/proc/net/netstat") // a line of names, then one of values, for TcpExt first

	names, values, _ := strings.Cut(string(text), "\n")
	at := slices.Index(strings.Fields(names), "ListenOverflows")
	counts := strings.Fields(values)
	if at < 0 || at >= len(counts) {
		return 0
	}

	n, _ := strconv.ParseInt(counts[at], 10, 64) // the kernel writes a number
	return n
}

// parseAddress parses an address that is printed as 32-bit words in the byte order of the CPU.
func parseAddress(text string) netip.Addr {
	data, _ := hex.DecodeString(text) // the kernel writes valid digits
	for word := range slices.Chunk(data[:len(data)/4*4], 4) {
		binary.NativeEndian.PutUint32(word, binary.BigEndian.Uint32(word))
	}

	address, _ := netip.AddrFromSlice(data)
	return address.Unmap()
}

// listenerInodes returns the inodes of the sockets that accept connections to an address.
func listenerInodes(at netip.AddrPort) (inodes []string) {
	all, _ := listSockets(int(at.Port()), true)
	for _, s := range all {
		if s.local == at.Addr() || s.local.IsUnspecified() {
			inodes = append(inodes, s.inode)
		}
	}
	return inodes
}

// engineDNS is the address at which Docker resolves the names of containers inside each container.
var engineDNS = netip.AddrFrom4([4]byte{127, 0, 0, 11})

// isInfrastructure reports whether a socket belongs to the engine or to the load balancer for imported replicas.
func (s socket) isInfrastructure() bool {
	return s.local == engineDNS || balancer.Network.Contains(s.local)
}

// findOpenPort reports whether one of the ports is open to other machines. If none is, it returns the other addresses
// that listen. It makes no connection, because servers log each one.
func findOpenPort(ports []uint16, held program.HeldPorts) (reachable bool, otherAddresses []string) {
	if len(ports) == 0 {
		return false, nil
	}

	all, _ := listSockets(0, true)
	for _, s := range all {
		if slices.Contains(ports, s.port) && !s.local.IsLoopback() {
			return true, nil
		} else if !s.isInfrastructure() && held.Target(s.port) == s.port {
			otherAddresses = append(otherAddresses, netip.AddrPortFrom(s.local, s.port).String())
		}
	}

	slices.Sort(otherAddresses)
	return false, slices.Compact(otherAddresses)
}

// isListening reports whether a socket listens at exactly this address.
func isListening(at netip.AddrPort) bool {
	all, _ := listSockets(int(at.Port()), true)
	return slices.ContainsFunc(all, func(s socket) bool { return s.local == at.Addr() })
}

// listenAddressesOf returns the addresses at which some processes listen. If their descriptors cannot be read, it
// returns all listening sockets except the agent's own and the foreign ones, which existed before the processes.
func listenAddressesOf(pids []int, foreign []string) (list []netip.AddrPort) {
	all, _ := listSockets(0, true)
	for _, s := range all {
		if s.isInfrastructure() || slices.Contains(foreign, s.inode) {
			continue
		}

		inodes := []string{s.inode}
		held := false
		hidden := false
		for _, pid := range pids {
			process.AsOwner(pid, func() {
				found, unread := findDescriptor([]int{pid}, inodes)
				held = found.path != ""
				hidden = hidden || unread
			})

			if held {
				break
			}
		}

		if !held && hidden {
			found, _ := findDescriptor([]int{os.Getpid()}, inodes)
			held = found.path == ""
		}

		if held {
			list = append(list, netip.AddrPortFrom(s.local, s.port))
		}
	}

	return list
}

// descriptor is a link in /proc/PID/fd with its target.
type descriptor struct{ path, target string }

// isOpen reports whether the descriptor still refers to the same target.
func (d descriptor) isOpen() bool {
	target, err := os.Readlink(d.path)
	return err == nil && target == d.target
}

// findDescriptor returns the descriptor with which one of the processes holds one of the sockets. hidden means that the
// descriptors of a process cannot be read, as for other accounts in a container.
func findDescriptor(pids []int, inodes []string) (found descriptor, hidden bool) {
	for _, pid := range pids {
		dir := "/proc/" + strconv.Itoa(pid) + "/fd/"
		entries, err := os.ReadDir(dir)
		hidden = hidden || errors.Is(err, fs.ErrPermission)
		for _, e := range entries {
			target, err := os.Readlink(dir + e.Name())
			hidden = hidden || errors.Is(err, fs.ErrPermission)
			inode, isSocket := strings.CutPrefix(strings.TrimSuffix(target, "]"), "socket:[")
			if isSocket && slices.Contains(inodes, inode) {
				return descriptor{dir + e.Name(), target}, false
			}
		}
	}

	return descriptor{}, hidden
}
