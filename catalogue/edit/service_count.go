package edit

import (
	"context"
	"fmt"
	"maps"
	"math"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/editor/compose"
	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/services"
)

// maxReplicas is the highest count that SetCount scales up to, because it writes a block for each replica.
const maxReplicas = 99

// SetCount sets the number of replicas of a service. Each new replica gets a machine of its own. The remaining replicas
// keep their paths, and therefore their machines and volumes. If a single replica has published a port, a load balancer
// takes over that port.
func (d *Draft) SetCount(ctx context.Context, name string, count int) error {
	return d.setCount(ctx, name, count, keepHostNames)
}

// AddSharedReplica gives a service a second replica like SetCount, and also sends the calls to its host name through a
// load balancer.
func (d *Draft) AddSharedReplica(ctx context.Context, name string) error {
	return d.setCount(ctx, name, 2, replaceHostNames)
}

func (d *Draft) setCount(ctx context.Context, name string, count int, hosts hostNamePolicy) error {
	s, err := d.findService(name)
	switch {
	case err != nil:
		return err
	case count < 1:
		return &FixableError{
			Reason:   i18n.Textf("%s needs at least one replica; stop or delete the service instead", name),
			Remedy:   i18n.Textf("Delete %s", name),
			Fix:      func(_ context.Context, d *Draft) error { return d.Delete(name) },
			Replaces: true,
		}
	case count == 1 && len(s.Copies) > 1 && d.isClusterServer(s.Component):
		return d.RemoveFailover(name)
	case count != len(s.Copies) && d.isPartOfCluster(s):
		return d.refuseToResize(s)
	case count > len(s.Copies) && d.CanFailOver(s):
		return d.offerFailover(s)
	case count > maxReplicas && count > len(s.Copies):
		return i18n.Errorf("for more than %d replicas, write count: in the instances file", maxReplicas)
	}

	ed := &serviceEditor{Draft: d}
	balancer := ""
	if count > len(s.Copies) {
		ed.checkReplicable(s)
		balancer = ed.putBehindBalancer(ctx, s)
	}

	for now := s; ed.err == nil && len(now.Copies) < count; {
		before := len(now.Copies)
		ed.addReplica(ed.Services().At(firstReplicaPath(s)))
		now = ed.Services().At(firstReplicaPath(s))
		if len(now.Copies) != before+1 {
			ed.refuse("%s cannot be copied alone; copy its instance instead", name)
		}
	}

	if count > len(s.Copies) {
		ed.shareCalls(s, hosts)
	}

	for n := len(s.Copies); n > count && ed.err == nil; n-- {
		ed.removeReplica(s, s.Copies[n-1])
	}

	replicas := i18n.Plural(count, "%d replica", "%d replicas")
	d.SetTitle(firstReplicaPath(s), "%s has %s", name, replicas)
	d.question = i18n.Textf("Scale %s to %s?", name, replicas)

	if balancer != "" {
		d.SetTitle(firstReplicaPath(s), "%s has %s, behind %s", name, replicas, balancer)
	}

	return ed.err
}

// checkReplicable records an error if a second replica of the service cannot work, and adds a caution if it might not
// work.
func (ed *serviceEditor) checkReplicable(s *services.Service) {
	volumes := ed.writableVolumes(s, s.Copies[0])
	if ed.BehindProxy { // The cluster gives all replicas the same uploads.
		volumes = slices.DeleteFunc(volumes, func(item string) bool {
			v, _ := image.ParseVolume(item)
			return v.Kind == image.Named && v.NamedForPlainFiles() && ed.Model().Images[s.Component] != nil
		})
	}

	switch {
	case s.Job:
		ed.refuse("%s is a job, so a second replica would do the same work twice; keep one", s.Name)
	case s.Copies[0].Machine == "":
		ed.refuse("%s is on no machine; correct that first", s.Name)
	case len(s.Copies) > 1:
	case ed.kindOf(s) != "" && !ed.importsPrefix(s.Component, s.Component):
		ed.refuse("a second %s would not have the data of the first; %s", s.Name, singleServerAdvice(s.Kind))
	case len(volumes) > 0:
		ed.caution("%s may keep data in %s: its replicas would have different data, or corrupt what they share",
			s.Name, strings.Join(volumes, ", "))
	}
}

// singleServerAdvice says how to live with a kind of server that cannot have replicas.
func singleServerAdvice(kind services.Kind) i18n.Text {
	switch kind {
	case services.Cache:
		return "keep one and let your code work without it, or bind a managed cache in your environment"
	case services.Queue:
		return "keep one and let your code retry while it is down, or bind a managed queue in your environment"
	}

	return "keep one with backups, or bind a managed service in your environment"
}

// putBehindBalancer moves a service that publishes a host port behind a load balancer, which it adds if necessary. It
// returns the name of the balancer, or "" if none is needed or an error was recorded.
func (ed *serviceEditor) putBehindBalancer(ctx context.Context, s *services.Service) string {
	ports := slices.DeleteFunc(ed.publishedPorts(s), func(item string) bool {
		p, err := parsePort(item)
		return err == nil && p.Host == 0 && len(s.Copies) > 1
	})

	weighs := slices.ContainsFunc(ed.graph().Imports(ed.graph().Component(s.Component)),
		func(i model.Import) bool { return i.Prefix == backendFacet || i.Name == "weight" })

	if len(ports) == 0 || ed.err != nil {
		return ""
	}

	if ed.BehindProxy && ed.widenPorts(s, ports) {
		return ""
	}

	if p, err := parsePort(ports[len(ports)-1]); weighs || len(ports) > 1 || err != nil || p.Protocol != "tcp" ||
		ed.packageOf(s.Component) != nil {
		ed.refuseSecondPublisher(s, ports)
		return ""
	}

	if ed.balancer() == nil {
		name := compose.HAProxy
		if ed.graph().Component("HAProxy") != nil && ed.Model().Package(string(name)) == nil {
			name = compose.Nginx
		}
		ed.recordError(ed.addBalancer(ctx, string(name)))
	}

	if ed.err != nil {
		return ""
	}

	ed.addBackend(ed.balancer(), s)
	return ed.balancer().Name
}

// hostPortPattern matches a port mapping with one fixed port of the host, which is its second group.
var hostPortPattern = regexp.MustCompile(`^(.*:)?(\d+)(:\d+(?:/\w+)?)$`)

// widenPorts replaces each fixed host port of a service with a range, so that each replica in a lab finds a free one. It
// returns false, and changes nothing, if a port follows a variable or is too high for that.
func (ed *serviceEditor) widenPorts(s *services.Service, ports []string) bool {
	widened := slices.Clone(ports)

	for i, item := range ports {
		p, err := model.ParsePublishedPort(item)
		if err != nil || p.Host > math.MaxUint16-maxReplicas {
			return false
		}

		if p.Host != 0 && p.HostLast == 0 {
			widened[i] = hostPortPattern.ReplaceAllString(item, fmt.Sprint("${1}${2}-", p.Host+maxReplicas, "${3}"))
		}
	}

	if !slices.Equal(widened, ports) {
		ed.setPublishedPorts(s, widened...)
		ed.note("in a lab, %s now takes a free port from a range: %s", s.Name, strings.Join(widened, ", "))
	}

	return true
}

// refuseSecondPublisher refuses another replica of a service that publishes ports. For a load balancer, it names the
// services that can get replicas instead.
func (ed *serviceEditor) refuseSecondPublisher(s *services.Service, ports []string) {
	var backends []string
	for _, other := range ed.Services().Services {
		if slices.Contains(ed.Services().BalancersOf(other.Name), s.Name) {
			backends = append(backends, other.Name)
		}
	}

	if backends == nil {
		ed.refuse("%s publishes %s, which only one replica can do; remove the fixed host port, "+
			"or scale the services behind it", s.Name, strings.Join(ports, ", "))
		return
	}

	ed.refuse("%s has the one address that users call (%s), which only one replica can have. For more capacity, add "+
		"replicas to %s. To survive the loss of its machine, add a repair rule, or use "+
		"the load balancer of your provider", s.Name, strings.Join(ports, ", "), strings.Join(backends, ", "))
}

// addReplica adds one replica of a service on a new machine. It increases the count of the last machine where possible,
// and otherwise copies the instance.
func (ed *serviceEditor) addReplica(s *services.Service) {
	last := s.Copies[len(s.Copies)-1]
	machine := ed.instance(last.Machine)

	parent := model.Parent(last.Machine)
	stem := strings.TrimRight(machine.Name, "0123456789")
	next := strconv.Itoa(machine.Count + 1)
	taken := func(name string) bool { return name == stem || refactor.Taken(ed.Model(), parent, name) }
	if !ed.hasOwnMachine(last) {
		stem = kebabCase(s.Component)
	} else if machine.Count > 1 && !taken(stem+next) && len(next) == len(strconv.Itoa(machine.Count)) {
		ed.setProperty(last.Machine, "count", next) // an additional digit would have changed all names (MOD-100)
		return
	}

	name := model.FreeName(stem, taken)
	if ed.hasOwnMachine(last) {
		ed.applyEdits(refactor.Copy(ed.Model(), last.Machine, name))
	} else {
		ed.copyToNewMachine(last, parent+"/"+name)
	}

	for _, key := range slices.Sorted(maps.Keys(machine.Data)) {
		// Only the Docker settings are copied, because other data may name a specific host or address.
		if k := model.DockerName(key); k != model.DockerPorts && strings.HasPrefix(k, "docker.") {
			ed.setProperty(parent+"/"+name, "data."+key, machine.Data[key])
		}
	}
}

// copyToNewMachine adds a machine at the path to, and copies only the replica c onto it, without the other instances of
// its current machine.
func (ed *serviceEditor) copyToNewMachine(c services.Copy, to string) {
	at := c.Path
	text, err := refactor.Text(ed.Model(), at)
	ed.recordError(err)

	if model.Parent(at) != c.Machine {
		ed.refuse("%s cannot be copied alone; copy its instance instead", at)
	}

	ed.recordError(ed.instantiate(model.Parent(to), instanceText(ed.instance(c.Machine).Component, path.Base(to), 1)))
	ed.recordError(ed.instantiate(to, text))

	if ed.err == nil {
		ed.setProperty(to+"/"+ed.instance(to).Children[0].Name, "count", "")
	}
}

// removeReplica deletes a replica, together with its machine if nothing else runs there.
func (ed *serviceEditor) removeReplica(s *services.Service, c services.Copy) {
	ed.checkReplicaRemoval(s, c, slices.DeleteFunc(ed.writableVolumes(s, c), ed.isSharedBy(s)))

	at := c.Path
	if ed.hasOwnMachine(c) {
		at = c.Machine
	}

	ed.applyEdits(refactor.Delete(ed.Model(), at))
}

// isSharedBy returns a function that reports whether all replicas of a service have the same files in a volume. The
// plan of an environment with several hosts still asks before it removes one of them.
func (ed *serviceEditor) isSharedBy(s *services.Service) func(volume string) bool {
	spec := ed.Model().Images[s.Component]

	return func(volume string) bool {
		v, _ := image.ParseVolume(volume) // An invalid one is not named.
		isOfImage := spec != nil && slices.Contains(spec.List(image.KeyVolumes), volume)

		return isOfImage && v.Kind == image.Named && ed.kindOf(s) == ""
	}
}

// checkReplicaRemoval adds cautions about what happens to the data of a replica that is removed, and leaves the given
// volumes behind. It records an error if another service runs inside the replica.
func (ed *serviceEditor) checkReplicaRemoval(s *services.Service, c services.Copy, volumes []string) {
	for below := range model.Walk(ed.instance(c.Path).Children) {
		if !ownsInstance(s, c.Path+below) {
			ed.refuseToRemoveHost(s, c.Path+below)
		}
	}

	if len(volumes) > 0 {
		ed.caution("%s leaves its data in %s; volumes stay until roboconf volume remove", c.Path,
			strings.Join(volumes, ", "))
		ed.caution("a later service on %s would get these data", c.Machine)
	} else if ed.kindOf(s) != "" {
		ed.caution("%s names no volume, so its data may be lost", c.Path)
	}
}

// refuseToRemoveHost refuses to remove a replica of s, because the instance at the path guest runs on it. It offers to
// remove the service of that instance.
func (ed *serviceEditor) refuseToRemoveHost(s *services.Service, guest string) {
	reason := i18n.Textf("%s runs on %s; remove that first", guest, s.Name)
	other := ed.Services().At(guest)
	if other == nil {
		ed.refuse("%s", reason)
		return
	}

	ed.recordError(&FixableError{
		Reason: reason,
		Remedy: i18n.Textf("Delete %s too, with all its replicas", other.Name),
		Fix:    func(_ context.Context, d *Draft) error { return d.Delete(other.Name) },
	})
}
