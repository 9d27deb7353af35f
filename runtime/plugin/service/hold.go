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

// A balancer holds requests by means of these files in the folder of its configuration.
const (
	// holdPortsFile is written by a service that can hold requests. It lists the ports of its backends.
	holdPortsFile = "hold.ports"
	// holdSocketFile is a Unix socket of the agent. The service connects to it before it forwards a request, and waits
	// until the connection fails. The agent accepts nothing, and the kernel resets the queue when the socket is closed
	// (net/unix/af_unix.c, unix_release_sock). So an agent that dies holds no request.
	holdSocketFile = "hold.sock"
)

// quickRequestTime is how long Hold waits for the end of a request. It counts from the request, so an idle WebSocket or
// a stream of events delays nothing. The restart of the backend waits for slower requests in awaitRequests.
const quickRequestTime = time.Second

// Hold makes new requests wait at the published ports and in the balancers of the machine. It returns when the quick
// requests that are under way have been answered. release lets the waiting requests continue, and may be called several
// times. After an error, nothing is held.
func (s *Supervisor) Hold(ctx context.Context) (release func(), err error) {
	s.publishedGate.Hold()
	var held []*service
	release = sync.OnceFunc(func() {
		s.publishedGate.Release()
		for _, svc := range held {
			svc.gate.Release()
		}
	})

	var ports []string
	for _, svc := range s.watchedServices() {
		spec, _ := svc.snapshot()

		if svc.hasExited() {
			continue
		}

		text, err := os.ReadFile(filepath.Join(spec.call.ConfigDir, holdPortsFile))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}

		if err == nil {
			err = svc.gate.HoldAtSocket(func() (net.Listener, error) {
				return listenForBalancer(filepath.Join(spec.call.ConfigDir, holdSocketFile), spec.RunAs)
			})
		}

		if err != nil {
			release()
			return release, i18n.Errorf("hold the requests of %s: %w", svc.path, err)
		}

		held = append(held, svc)
		ports = append(ports, strings.Fields(string(text))...)
	}

	if len(ports) > 0 {
		awaitBackendResponses(ctx, held, ports)
	}

	retry.Until(ctx, func() bool { return s.publishedGate.Answered(quickRequestTime) })
	return release, nil
}

// listenForBalancer opens the holdSocketFile at path, and gives it to the account of the balancer.
func listenForBalancer(path, account string) (net.Listener, error) {
	_ = os.Remove(path) // an agent that was killed leaves the file behind

	socket, err := net.Listen("unix", path)
	if err != nil {
		return nil, err
	}

	if err := process.Own(path, account); err != nil {
		return nil, errors.Join(err, socket.Close())
	}

	return socket, nil
}

// awaitBackendResponses waits until no recent request of the balancers is open at a backend. A request that has just
// passed the hold socket may have no connection yet, but it has one by the time its thread sleeps.
func awaitBackendResponses(ctx context.Context, balancers []*service, ports []string) {
	ctx, cancel := context.WithTimeout(ctx, quickRequestTime)
	defer cancel()

	var threads []int
	for _, svc := range balancers {
		threads = append(threads, threadsOf(svc.daemon.Members())...)
	}

	retry.Until(ctx, func() bool {
		threads = slices.DeleteFunc(threads, func(id int) bool { return !process.Busy(id) })
		return len(threads) == 0 && !slices.ContainsFunc(listConnections(), func(c connection) bool {
			return c.sinceSent < quickRequestTime && slices.Contains(ports, strconv.Itoa(int(c.remotePort)))
		})
	})
}

func threadsOf(pids []int) (threads []int) {
	for _, pid := range pids {
		entries, _ := os.ReadDir("/proc/" + strconv.Itoa(pid) + "/task") // the process may have exited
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

// listConnections returns the TCP connections of the machine. It uses the tables in /proc only if sock_diag fails,
// because they have no times, and have a line for each request of the last minute.
func listConnections() []connection {
	list, err := queryConnections()
	if err == nil {
		return list
	}

	all, _ := listSockets(0, false)
	for _, s := range all {
		if _, digits, _ := strings.Cut(s.remote, ":"); s.state == established || s.state == synSent {
			port, _ := strconv.ParseUint(digits, 16, 16) // the kernel writes a number
			list = append(list, connection{remotePort: uint16(port)})
		}
	}

	return list
}
