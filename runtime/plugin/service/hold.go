package service

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/plugin/process"
)

// The files with which a balancer holds requests, in the folder of its configuration.
const (
	// holdPorts is written by a service that can hold requests. It has the ports of its backends.
	holdPorts = "hold.ports"
	// holdSocket is a Unix socket of the agent. The service connects to it before it passes a request on, and waits
	// until that fails. The agent accepts nothing, and the kernel resets the queue when the socket is closed
	// (net/unix/af_unix.c, unix_release_sock). So an agent that dies holds no request.
	holdSocket = "hold.sock"
)

// requestTime is how long Hold waits for the end of a request. It counts from the request, so an idle WebSocket or a
// stream of events delays nothing. The restart of the backend waits for a slower request, in awaitRequests.
const requestTime = time.Second

// Hold makes new requests wait at the published ports and in the balancers of the machine, and returns when the quick
// ones are answered. release lets them go, and may be called several times. After an error, nothing is held.
func (s *Supervisor) Hold(ctx context.Context) (release func(), err error) {
	s.visitors.Hold()
	var held []*service
	release = sync.OnceFunc(func() {
		s.visitors.Release()
		for _, v := range held {
			v.gate.Release()
		}
	})

	var ports []string
	for _, v := range s.services() {
		want, _ := v.current()

		if v.exited() {
			continue
		}

		text, err := os.ReadFile(filepath.Join(want.call.ConfigDir, holdPorts))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}

		if err == nil {
			err = v.gate.HoldAtSocket(func() (net.Listener, error) {
				return listenForBalancer(filepath.Join(want.call.ConfigDir, holdSocket), want.RunAs)
			})
		}

		if err != nil {
			release()
			return release, i18n.Errorf("hold the requests of %s: %w", v.path, err)
		}

		held = append(held, v)
		ports = append(ports, strings.Fields(string(text))...)
	}

	if len(ports) > 0 {
		awaitAnswers(ctx, held, ports)
	}

	retry.Until(ctx, func() bool { return s.visitors.Answered(requestTime) })
	return release, nil
}

// listenForBalancer opens the holdSocket at path, and gives it to the account of the balancer.
func listenForBalancer(path, account string) (net.Listener, error) {
	_ = os.Remove(path) // an agent that was killed leaves it

	socket, err := net.Listen("unix", path)
	if err != nil {
		return nil, err
	}

	if err := process.Own(path, account); err != nil {
		return nil, errors.Join(err, socket.Close())
	}

	return socket, nil
}

// awaitAnswers waits until no recent request is at a backend. A request that has just passed the socket may have no
// connection yet, but it has one when its thread sleeps.
func awaitAnswers(ctx context.Context, balancers []*service, ports []string) {
	ctx, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()

	var threads []int
	for _, v := range balancers {
		threads = append(threads, threadsOf(v.daemon.Members())...)
	}

	retry.Until(ctx, func() bool {
		threads = slices.DeleteFunc(threads, func(id int) bool { return !process.Busy(id) })
		return len(threads) == 0 && !slices.ContainsFunc(connections(), func(c connection) bool {
			return c.sinceSent < requestTime && slices.Contains(ports, strconv.Itoa(int(c.remotePort)))
		})
	})
}

func threadsOf(pids []int) (threads []int) {
	for _, pid := range pids {
		entries, _ := os.ReadDir("/proc/" + strconv.Itoa(pid) + "/task") // it may have ended
		for _, e := range entries {
			id, _ := strconv.Atoi(e.Name()) // the kernel writes a number
			threads = append(threads, id)
		}
	}

	return threads
}

// connection is a TCP connection that is open, or is being opened.
type connection struct {
	remotePort uint16
	// The other fields are 0 if they are not known.
	id                       uint64
	remote                   netip.Addr
	localPort                uint16
	sent, received           uint32 // segments with data
	queued                   uint32 // bytes that the peer has not taken yet
	sinceSent, sinceReceived time.Duration
}

// connections returns those of the machine. The tables in /proc are the second choice, because they have no times, and
// a line for each request of the last minute.
func connections() []connection {
	list, err := diagnoseConnections()
	if err == nil {
		return list
	}

	all, _ := sockets(0, false)
	for _, s := range all {
		if _, digits, _ := strings.Cut(s.remote, ":"); s.state == established || s.state == synSent {
			port, _ := strconv.ParseUint(digits, 16, 16) // the kernel writes a number
			list = append(list, connection{remotePort: uint16(port)})
		}
	}

	return list
}
