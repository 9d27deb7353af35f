package edit

import (
	"context"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/editor/compose"
	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/services"
)

// maxReplicas is the highest count that SetCount scales up to, because it writes a block for each replica.
const maxCopies = 99

// SetCount sets the number of replicas of a service. Each new replica gets a machine of its own. The remaining replicas
// keep their paths, and therefore their machines and volumes. If a single replica has published a port, a load balancer
// takes over that port.
func (d *Draft) SetCount(ctx context.Context, name string, count int) error {
	s, err := d.service(name)
	switch {
	case err != nil:
		return err
	case count < 1:
		return i18n.Errorf("%s needs at least one copy; delete the service instead", name)
	case count > maxCopies && count > len(s.Copies):
		return i18n.Errorf("for more than %d copies, write count: in the instances file", maxCopies)
	}

	x := &designer{Draft: d}
	balancer := ""
	if count > len(s.Copies) {
		x.checkCopyable(s)
		balancer = x.balance(ctx, s)
	}

	for now := s; x.err == nil && len(now.Copies) < count; {
		before := len(now.Copies)
		x.addCopy(x.Services().At(first(s)))
		now = x.Services().At(first(s))
		if len(now.Copies) != before+1 {
			x.refuse("%s cannot be copied alone; copy its instance instead", name)
		}
	}

	for n := len(s.Copies); n > count && x.err == nil; n-- {
		x.removeCopy(s, s.Copies[n-1])
	}

	copies := i18n.Plural(count, "%d copy", "%d copies")
	d.Entitle(first(s), "%s has %s", name, copies)

	if balancer != "" {
		d.Entitle(first(s), "%s has %s, behind %s", name, copies, balancer)
	}

	return x.err
}

// checkReplicable records an error if a second replica of the service cannot work, and adds a caution if it might not
// work.
func (x *designer) checkCopyable(s *services.Service) {
	switch volumes := x.volumes(s, s.Copies[0]); {
	case s.Job:
		x.refuse("%s is a job; a second copy would do its work twice", s.Name)
	case s.Copies[0].Machine == "":
		x.refuse("%s is on no machine; correct that first", s.Name)
	case len(s.Copies) > 1:
	case x.kindOf(s) != "" && !x.imports(s.Component, s.Component):
		x.refuse("a second %s would not have the data of the first; keep one, with backups", s.Name)
	case len(volumes) > 0:
		x.caution("%s may keep data in %s: its copies would have different data, or damage those that they share",
			s.Name, strings.Join(volumes, ", "))
	}
}

// putBehindBalancer moves a service that publishes a host port behind a load balancer, which it adds if necessary. It
// returns the name of the balancer, or "" if none is needed or an error was recorded.
func (x *designer) balance(ctx context.Context, s *services.Service) string {
	ports := slices.DeleteFunc(x.published(s), func(item string) bool {
		p, err := parsePort(item)
		return err == nil && p.Host == 0 && len(s.Copies) > 1
	})

	weighs := slices.ContainsFunc(x.graph().Imports(x.graph().Component(s.Component)),
		func(i model.Import) bool { return i.Prefix == backendFacet || i.Name == "weight" })

	if len(ports) == 0 || x.err != nil {
		return ""
	}

	if p, err := parsePort(ports[len(ports)-1]); weighs || len(ports) > 1 || err != nil || p.Protocol != "tcp" ||
		x.packageOf(s.Component) != nil {
		x.refuse("%s publishes %s, which only one copy can have", s.Name, strings.Join(ports, ", "))
		return ""
	}

	if x.balancer() == nil {
		name := compose.HAProxy
		if x.graph().Component("HAProxy") != nil && x.Model().Package(string(name)) == nil {
			name = compose.Nginx
		}
		x.try(x.addBalancer(ctx, string(name)))
	}

	if x.err != nil {
		return ""
	}

	x.serve(x.balancer(), s)
	return x.balancer().Name
}

// addReplica adds one replica of a service on a new machine. It increases the count of the last machine where possible,
// and otherwise copies the instance.
func (x *designer) addCopy(s *services.Service) {
	last := s.Copies[len(s.Copies)-1]
	machine := x.instance(last.Machine)

	parent := model.Parent(last.Machine)
	stem := strings.TrimRight(machine.Name, "0123456789")
	next := strconv.Itoa(machine.Count + 1)
	taken := func(name string) bool { return name == stem || refactor.Taken(x.Model(), parent, name) }
	if !x.alone(last) {
		stem = identifier(s.Component)
	} else if machine.Count > 1 && !taken(stem+next) && len(next) == len(strconv.Itoa(machine.Count)) {
		x.setProperty(last.Machine, "count", next) // an additional digit would have changed all names (MOD-100)
		return
	}

	name := model.FreeName(stem, taken)
	if x.alone(last) {
		x.edit(refactor.Copy(x.Model(), last.Machine, name))
	} else {
		x.copyApart(last, parent+"/"+name)
	}

	for _, key := range slices.Sorted(maps.Keys(machine.Data)) {
		// Only the Docker settings are copied, because other data may name a specific host or address.
		if k := model.DockerName(key); k != model.DockerPorts && strings.HasPrefix(k, "docker.") {
			x.setProperty(parent+"/"+name, "data."+key, machine.Data[key])
		}
	}
}

// copyToNewMachine adds a machine at the path to, and copies only the replica c onto it, without the other instances of
// its current machine.
func (x *designer) copyApart(c services.Copy, to string) {
	at := c.Path
	text, err := refactor.Text(x.Model(), at)
	x.try(err)

	if model.Parent(at) != c.Machine {
		x.refuse("%s cannot be copied alone; copy its instance instead", at)
	}

	x.try(x.instantiate(model.Parent(to), instanceText(x.instance(c.Machine).Component, path.Base(to), 1)))
	x.try(x.instantiate(to, text))

	if x.err == nil {
		x.setProperty(to+"/"+x.instance(to).Children[0].Name, "count", "")
	}
}

// removeReplica deletes a replica, together with its machine if nothing else runs there.
func (x *designer) removeCopy(s *services.Service, c services.Copy) {
	x.cautionData(s, c)
	at := c.Path
	if x.alone(c) {
		at = c.Machine
	}

	x.edit(refactor.Delete(x.Model(), at))
}

// checkReplicaRemoval adds cautions about what happens to the data of a replica that is removed. It records an error if
// another service runs inside the replica.
func (x *designer) cautionData(s *services.Service, c services.Copy) {
	for below := range model.Walk(x.instance(c.Path).Children) {
		if !owns(s, c.Path+below) {
			x.refuse("%s runs on %s; remove that first", c.Path+below, s.Name)
		}
	}

	if volumes := x.volumes(s, c); len(volumes) > 0 {
		x.caution("%s leaves its data in %s; volumes stay until roboconf volume remove", c.Path,
			strings.Join(volumes, ", "))
		x.caution("a later service on %s would get these data", c.Machine)
	} else if x.kindOf(s) != "" {
		x.caution("%s names no volume, so its data may be lost", c.Path)
	}
}
