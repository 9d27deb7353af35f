package swarm

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/moby/moby/api/types/swarm"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

// findRunningTask returns the task that runs the machine, and its node. It returns a notRunningError if the service has
// no running task.
func (s session) findRunningTask(ctx context.Context) (swarm.Task, swarm.Node, error) {
	service, tasks, err := s.findServiceAndTasks(ctx)
	at := slices.IndexFunc(tasks, isRunning)
	if err == nil && at < 0 {
		m := s.explainWaiting(ctx, machineState(service, tasks), service)
		err = notRunningError{cmp.Or(m.Waiting, i18n.Raw(m.Reason))}
	}

	if err != nil {
		return swarm.Task{}, swarm.Node{}, err
	}

	found, err := s.api.NodeInspect(ctx, tasks[at].NodeID, client.NodeInspectOptions{})
	return tasks[at], found.Node, err
}

// notRunningError says why a service has no running task.
type notRunningError struct{ reason i18n.Text }

func (e notRunningError) Error() string    { return e.reason.String() }
func (e notRunningError) Words() i18n.Text { return e.reason }

// nodeAddress returns the address of a node. For a manager node it uses the manager address, because the node status
// may say 0.0.0.0.
func nodeAddress(n swarm.Node) string {
	if host, _, err := net.SplitHostPort(valueOrZero(n.ManagerStatus).Addr); err == nil {
		return host
	}
	return n.Status.Addr
}

// Facts returns the node, image, memory limit and published ports of the machine's task. If no task runs, it only
// describes the service and gives the reason. It implements cluster.Engine.
func (h *Handler) Facts(ctx context.Context, spec target.Spec) (facts cluster.Facts, err error) {
	err = h.withSession(ctx, "inspect the machine", spec, func(ctx context.Context, s session) error {
		task, n, err := s.findRunningTask(ctx)
		if idle, ok := errors.AsType[notRunningError](err); ok {
			facts.Kind = i18n.Textf("service %s (%s)", s.serviceName(), idle)
			return nil
		} else if err != nil {
			return err
		}

		facts = cluster.Facts{
			Kind:   i18n.Textf("service %s on %s", s.serviceName(), n.Description.Hostname),
			Image:  containerOf(task.Spec).Image,
			Memory: valueOrZero(valueOrZero(task.Spec.Resources).Limits).MemoryBytes,
			Node:   n.Description.Hostname,
		}

		for _, p := range slices.Compact(slices.SortedFunc(
			slices.Values(task.Status.PortStatus.Ports), swarm.PortConfig.Compare)) { // IPv6 repeats the ports.
			facts.Endpoints = append(facts.Endpoints, cluster.Endpoint{
				Host:     nodeAddress(n),
				Port:     int(p.PublishedPort),
				Machine:  int(p.TargetPort),
				Protocol: string(p.Protocol),
			})
		}

		return nil
	})

	return facts, err
}

// nodeEndpointKey returns the name of the target property that sets the engine endpoint of a node.
func nodeEndpointKey(n swarm.Node) string {
	return strings.Replace(keyNode, "<NAME>", n.Description.Hostname, 1)
}

// nodeEndpoint returns the endpoint of a node's engine. Unless the target sets one, it is an SSH URL for the node's
// address, with the same user and port as for the manager node.
func (s settings) nodeEndpoint(n swarm.Node) string {
	u := url.URL{Scheme: "ssh"}
	if manager, err := url.Parse(s.endpoint); err == nil && manager.Scheme == u.Scheme {
		u = *manager
	}

	u.Host = strings.TrimSuffix(net.JoinHostPort(nodeAddress(n), u.Port()), ":")
	return cmp.Or(strings.TrimSpace(s.nodeEndpoints[n.Description.Hostname]), u.String())
}

// connectToNode returns a connection to the engine of a node. It is needed because a swarm forwards neither exec nor
// requests about volumes and images.
func (s session) connectToNode(ctx context.Context, n swarm.Node) (*connection, error) {
	if n.ID == s.node.NodeID {
		return s.connection, nil
	}

	c, err := s.handler.connect(ctx, s.nodeEndpoint(n), func(c *connection) error {
		if c.node.NodeID != n.ID {
			return i18n.Errorf("%s is another engine", c.engine.Host())
		}
		return nil
	})
	if err != nil {
		return nil, classifiedErrorf(target.Invalid,
			"this needs the engine of the node %s: %v; give the host of the manager "+
				"access to it, or set %s = ssh://USER@HOST in the target and push",
			n.Description.Hostname, err, nodeEndpointKey(n))
	}

	return c, nil
}

// Shell runs a command in the machine's container, or a shell if command is empty, and returns its exit code. It
// implements cluster.Engine.
func (h *Handler) Shell(ctx context.Context, spec target.Spec, t cluster.Terminal, command []string) (int, error) {
	exit := 0
	err := h.withSession(ctx, "open a shell on", spec, func(limited context.Context, s session) error {
		task, n, err := s.findRunningTask(limited)
		if err != nil {
			return err
		}

		if len(command) == 0 {
			command = cluster.Shell(installerOf(task.Spec) != "")
		}

		c, err := s.connectToNode(limited, n)
		if err == nil {
			exit, err = c.engine.Shell(ctx,
				valueOrZero(task.Status.ContainerStatus).ContainerID, docker.Terminal(t), command)
		}

		return err
	})

	return exit, err
}

// FollowLog passes each log line of the machine's service after the given time to onLine. With a zero time, it starts
// with the last 200 lines. The log of a service covers all nodes, and continues with the next task. It implements
// cluster.Engine.
func (h *Handler) FollowLog(
	ctx context.Context, spec target.Spec, after time.Time, onLine func(time.Time, string),
) error {
	return h.withSession(ctx, "read the log of the machine", spec, func(limited context.Context, s session) error {
		service, err := s.findService(limited)
		if err != nil {
			return err
		}

		o := client.ServiceLogsOptions{ShowStdout: true, ShowStderr: true, Timestamps: true, Follow: true, Tail: "200"}
		if !after.IsZero() {
			o.Since = after.Add(1).Format(time.RFC3339Nano)
			o.Tail = "all"
		}

		logs, err := s.api.ServiceLogs(ctx, service.ID, o)
		if err != nil {
			return err
		}
		defer logs.Close()

		return docker.ReadLog(logs, func(line docker.LogLine) { onLine(line.Time, line.Text) })
	})
}
