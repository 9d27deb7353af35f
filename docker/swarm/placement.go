package swarm

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/swarm"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

// inventory is a snapshot of the nodes, services, tasks and volume records of a swarm. Swarm has no dry run, so
// reserveNode repeats the filters of Swarm's scheduler on this snapshot.
type inventory struct {
	nodes    []*node // sorted by name
	services []swarm.Service
	// tasks maps the ID of a service to its tasks, the newest first.
	tasks         map[string][]swarm.Task
	volumeRecords map[string]swarm.Config
}

// node is a swarm node with the resources that are still free on it.
type node struct {
	swarm.Node
	free swarm.Resources
	// portUsers maps the portName of each published port to the service or machine that uses it.
	portUsers   map[string]i18n.Text
	volumeCount int
}

func (n *node) name() string { return n.Description.Hostname }

func (s session) loadInventory(ctx context.Context) (inventory, error) {
	nodes, nodesErr := s.api.NodeList(ctx, client.NodeListOptions{})
	services, servicesErr := s.api.ServiceList(ctx, client.ServiceListOptions{})
	tasks, tasksErr := s.listTasks(ctx, nil)
	records, err := s.listVolumeRecords(ctx)
	return newInventory(nodes.Items, services.Items, tasks, records), cmp.Or(nodesErr, servicesErr, tasksErr, err)
}

// newInventory returns the inventory of a swarm, with the nodes sorted by name. The resources and ports that the
// services use are already reserved on the nodes.
func newInventory(
	nodes []swarm.Node, services []swarm.Service, tasks []swarm.Task, records map[string]swarm.Config,
) inventory {
	inv := inventory{services: services, volumeRecords: records, tasks: map[string][]swarm.Task{}}
	for _, n := range nodes {
		inv.nodes = append(inv.nodes, &node{Node: n, free: n.Description.Resources, portUsers: map[string]i18n.Text{}})
	}

	slices.SortFunc(inv.nodes, func(a, b *node) int { return strings.Compare(a.name()+" "+a.ID, b.name()+" "+b.ID) })

	for _, t := range tasks {
		inv.tasks[t.ServiceID] = append(inv.tasks[t.ServiceID], t)
	}

	for _, c := range records {
		if n := inv.findNode(c.Spec.Labels[labelNode]); n != nil {
			n.volumeCount++
		}
	}

	for _, service := range services {
		inv.reserveForService(service)
	}

	return inv
}

// reserveForService subtracts the resources and ports that a service uses from its nodes.
func (inv inventory) reserveForService(service swarm.Service) {
	user := i18n.Textf("the service %s", service.Spec.Name)
	ports := valueOrZero(service.Spec.EndpointSpec).Ports
	reserved := valueOrZero(valueOrZero(service.Spec.TaskTemplate.Resources).Reservations)

	for _, p := range service.Endpoint.Ports {
		// The routing mesh opens the port on every node.
		if p.PublishMode != swarm.PortConfigPublishModeHost {
			for _, n := range inv.nodes {
				n.portUsers[portName(p)] = user
			}
		}
	}

	if n := inv.findNode(containerOf(service.Spec.TaskTemplate).Labels[labelNode]); n != nil {
		n.reserve(user, reserved, ports) // This also applies before the task is scheduled.
		return
	}

	for _, t := range inv.tasks[service.ID] {
		if n := inv.findNode(t.NodeID); n != nil && !isTerminated(t) {
			n.reserve(user, reserved, slices.Concat(ports, t.Status.PortStatus.Ports))
		}
	}
}

// findNode returns the node with the given ID, or nil if there is none.
func (inv inventory) findNode(id string) *node {
	if at := slices.IndexFunc(inv.nodes, func(n *node) bool { return n.ID == id }); at >= 0 {
		return inv.nodes[at]
	}
	return nil
}

func portName(p swarm.PortConfig) string { return fmt.Sprintf("%d/%s", p.PublishedPort, p.Protocol) }

// reserve subtracts resources from the free resources of the node, and marks the ports as taken by user.
func (n *node) reserve(user i18n.Text, reserved swarm.Resources, ports []swarm.PortConfig) {
	n.free.NanoCPUs -= reserved.NanoCPUs
	n.free.MemoryBytes -= reserved.MemoryBytes
	for _, p := range ports {
		n.portUsers[portName(p)] = user
	}
}

// unavailableState returns the state that keeps a node from getting tasks: down, drained or paused. It returns "" for
// an available node.
func unavailableState(n swarm.Node) i18n.Text {
	switch {
	case n.Status.State != swarm.NodeStateReady:
		return "[[node]]down"
	case n.Spec.Availability == swarm.NodeAvailabilityDrain:
		return "[[node]]drained"
	case n.Spec.Availability == swarm.NodeAvailabilityPause:
		return "[[node]]paused"
	}

	return ""
}

// meetsConstraint reports whether the node satisfies a placement constraint. As in NodeMatches of SwarmKit, values are
// case-insensitive, and a missing label counts as empty.
func (n *node) meetsConstraint(c targetkeys.Constraint) bool {
	value := map[string]string{
		"node.id": n.ID, "node.hostname": n.name(), "node.ip": n.Status.Addr, "node.role": string(n.Spec.Role),
		"node.platform.os": n.Description.Platform.OS, "node.platform.arch": n.Description.Platform.Architecture,
	}[c.Attribute]

	if label, ok := strings.CutPrefix(c.Attribute, "node.labels."); ok {
		value = n.Spec.Labels[label]
	} else if label, ok := strings.CutPrefix(c.Attribute, "engine.labels."); ok {
		value = n.Description.Engine.Labels[label]
	} else if subnet, err := netip.ParsePrefix(c.Value); err == nil && c.Attribute == "node.ip" {
		address, _ := netip.ParseAddr(value) // No subnet contains an invalid address.
		return subnet.Contains(address) == c.Equal
	}

	return strings.EqualFold(value, c.Value) == c.Equal
}

// whyUnsuitable returns why the node cannot run a machine, as a phrase that follows the name of the node. It returns ""
// if the node can run the machine.
func (n *node) whyUnsuitable(s settings) i18n.Text {
	for _, text := range s.constraints {
		// readSettings has checked the syntax.
		if c, _ := targetkeys.ParseConstraint(text); !n.meetsConstraint(c) {
			return i18n.Textf("does not meet %s", text)
		}
	}

	switch need := s.reservation(); {
	case unavailableState(n.Node) != "":
		return i18n.Textf("is %s", unavailableState(n.Node))
	case n.Description.Platform.OS != "linux":
		return "does not run Linux"
	case n.missingDriver(s) != "":
		return i18n.Textf("lacks the volume driver %s", n.missingDriver(s))
	case need.MemoryBytes > max(n.free.MemoryBytes, 0):
		return i18n.Textf("has %s left for %s = %s",
			formatMemory(n.free.MemoryBytes), cluster.MemoryKey, formatMemory(need.MemoryBytes))
	case need.NanoCPUs > max(n.free.NanoCPUs, 0):
		return i18n.Textf("has %s left for %s = %s",
			formatCPUs(n.free.NanoCPUs), cluster.CPUsKey, formatCPUs(need.NanoCPUs))
	}

	for _, p := range s.publishedPorts() {
		if user := n.portUsers[portName(p)]; user != "" && p.PublishedPort != 0 {
			return i18n.Textf("has given the port %s to %s", portName(p), user)
		}
	}

	return ""
}

// missingDriver returns a driver of the machine's volumes that the node lacks, or "".
func (n *node) missingDriver(s settings) string {
	for _, v := range s.Volumes {
		driver := s.driverOf(v).Name
		isDriver := func(p swarm.PluginDescription) bool {
			return p.Type == "Volume" && (p.Name == driver || p.Name == driver+":latest")
		}

		if driver != localDriver && !slices.ContainsFunc(n.Description.Engine.Plugins, isDriver) {
			return driver
		}
	}

	return ""
}

// findVolumeNode returns the node that has the volumes of a machine, or else the volumes that must be with them. It
// returns nil if none of them exists yet. It fails if the machine must not share one of them with its current user, if
// a record has an unknown format, or if they are not all on one node of the swarm.
func (inv inventory) findVolumeNode(s settings) (found *node, err error) {
	s = s.withRecords(inv.volumeRecords)
	for _, v := range s.Volumes {
		name := s.volumeName(v)
		record, recorded := inv.volumeRecords[name]
		user := s.conflictingService(inv.services, v)
		n := inv.findNode(record.Spec.Labels[labelNode])
		switch {
		case user != "":
			return nil, i18n.Errorf("the service %s uses its volume %s; destroy that deployment first, "+
				"or see roboconf orphans", user, name)
		case !recorded:
		case checkRecordFormat(record) != nil:
			return nil, checkRecordFormat(record)
		case s.checkSharedDriver(record) != nil:
			return nil, s.checkSharedDriver(record)
		case s.reachesAllNodes(v):
		case n == nil:
			return nil, i18n.Errorf("its volume %s is on the node %s, which has left the swarm; "+
				"after docker config rm %[1]s, it gets a new one", name, record.Spec.Labels[labelHostname])
		case found != nil && found != n:
			return nil, i18n.Errorf("its volumes are on two nodes, %s and %s; give up one with docker config rm %s",
				found.name(), n.name(), name)
		default:
			found = n
		}
	}

	for _, name := range s.groupVolumeNames() {
		found = cmp.Or(found, inv.findNode(inv.volumeRecords[name].Spec.Labels[labelNode]))
	}

	return found, nil
}

// planVolumes notes that the new volumes of a machine will be on a node, so that their other users follow.
func (inv inventory) planVolumes(s settings, n *node) {
	s = s.withRecords(inv.volumeRecords)
	for _, v := range s.volumesOfOneNode() {
		if _, recorded := inv.volumeRecords[s.volumeName(v)]; !recorded {
			inv.volumeRecords[s.volumeName(v)] = swarm.Config{Spec: s.newRecord(v, n)}
		}
	}
}

// maxNodesInError is how many nodes an error names.
const maxNodesInError = 5

// reserveNode chooses a node that can run a machine, and reserves the machine's resources and ports on it. A machine
// with existing volumes gets their node. Otherwise it prefers the node with the fewest volumes, and then with the most
// unreserved memory.
func (inv inventory) reserveNode(s settings) (*node, error) {
	s = s.withRecords(inv.volumeRecords)
	pinned, err := inv.findVolumeNode(s)
	if err != nil {
		return nil, err
	}
	if pinned != nil && pinned.whyUnsuitable(s) != "" {
		return nil, i18n.Errorf("its volumes are on the node %s, which %s", pinned.name(), pinned.whyUnsuitable(s))
	}

	var suitable []*node
	var obstacles []i18n.Text
	for _, n := range inv.nodes {
		if text := n.whyUnsuitable(s); text == "" {
			suitable = append(suitable, n)
		} else {
			obstacles = append(obstacles, i18n.Textf("%s %s", n.name(), text))
		}
	}

	if more := len(obstacles) - maxNodesInError; more > 0 {
		obstacles = append(obstacles[:maxNodesInError], i18n.Textf("and %d more", more))
	}

	if suitable == nil {
		return nil, i18n.Errorf("no node can run it: %s", i18n.Join("; ", obstacles...))
	}

	best := cmp.Or(pinned, slices.MinFunc(suitable, func(a, b *node) int {
		return cmp.Or(cmp.Compare(a.volumeCount, b.volumeCount), cmp.Compare(b.free.MemoryBytes, a.free.MemoryBytes))
	}))
	if pinned == nil {
		best.volumeCount += len(s.volumesOfOneNode())
	}

	best.reserve(i18n.Raw(s.spec.Key.Scope), s.reservation(), s.publishedPorts())
	return best, nil
}

// countSuitableNodes returns how many nodes could run a machine.
func (inv inventory) countSuitableNodes(s settings) (count int) {
	if pinned, _ := inv.findVolumeNode(s); pinned != nil { // reserveNode reports the error.
		return 1
	}

	for _, n := range inv.nodes {
		if n.whyUnsuitable(s) == "" {
			count++
		}
	}

	return count
}
