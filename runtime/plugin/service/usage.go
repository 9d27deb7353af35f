package service

import (
	"net"
	"net/netip"

	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/plugin/process"
	"github.com/roboconf/workbench/runtime/plugin/traffic"
)

// Usage returns the CPU time and the memory of the running services, by path.
func (s *Supervisor) Usage() map[string]process.Usage {
	all := map[string]process.Usage{}
	for _, svc := range s.watchedServices() {
		if svc.hasExited() {
			continue
		}

		if usage, known := svc.daemon.Usage(); known {
			all[svc.path] = usage
		}
	}

	return all
}

// Backends returns the numbers of requests and errors that the balancers among the services have counted for their
// backends.
func (s *Supervisor) Backends() (list []message.BackendCount) {
	for _, svc := range s.watchedServices() {
		if spec, _ := svc.snapshot(); !svc.hasExited() {
			if dial := spec.metricsDialer(); dial != nil {
				list = append(list, svc.meter.Read(dial, spec.backendPaths())...)
			}
		}
	}

	return list
}

// backendPaths returns the paths of the instances that a balancer imports from its own application.
func (spec commandSpec) backendPaths() (paths []string) {
	for _, imported := range spec.call.View.Imports {
		for _, from := range imported.From {
			if from.Prefix == agent.BackendPrefix && from.App == spec.call.Who.App {
				paths = append(paths, from.Path)
			}
		}
	}

	return paths
}

// metricsDialer returns a function that connects to the metrics of a service that has backends. It returns nil for
// other services.
func (spec commandSpec) metricsDialer() traffic.Dial {
	port := spec.expandVariables("$metrics_port")
	if port == "" || spec.backendPaths() == nil {
		return nil
	}

	host := "127.0.0.1"
	if a, err := netip.ParseAddr(spec.expandVariables("$ROBOCONF_LISTEN_metrics_port")); err == nil &&
		!a.IsUnspecified() {
		host = a.String()
	}

	return func() (net.Conn, error) { return net.DialTimeout("tcp", net.JoinHostPort(host, port), traffic.Timeout) }
}

// QueuedRequests returns the number of incoming connections of this machine that have sent data which no program has
// read yet. They wait for a worker, whether they have been accepted or not.
func QueuedRequests() int {
	all, err := queryOpenSockets()
	if err != nil {
		all, _ = socketsInProc(0, false) // it is empty if the system does not tell
	}

	return countQueued(all)
}

func countQueued(sockets []socket) (count int) {
	listens := map[uint16]bool{}
	for _, s := range sockets {
		if s.state == listening {
			listens[s.port] = true
		}
	}

	for _, s := range sockets {
		if s.state == established && s.unread && listens[s.port] {
			count++
		}
	}

	return count
}
