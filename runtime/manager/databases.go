package manager

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// database is an instance that keeps what a job has done (LC-179).
type database struct {
	path    string
	prefix  string // that the job imports from it; "" for the parent of the job
	values  string // see DataOf
	binding bool
	durable bool // its data outlast its machine
	lost    bool
}

// databasesOf returns the exporters that a job needs. If some are durable, the others are taken for caches. A script
// without any works on its parent.
func (a *app) databasesOf(job int32) (list []database) {
	n := &a.nodes[job]
	for _, need := range bind.Needs(a.graph, a.graph.Component(n.decl.Component)) {
		for i := range int32(len(a.nodes)) {
			if e := &a.nodes[i]; e.used && !need.Optional && !a.isJob(i) && a.gives(i, need.Prefix, job) {
				binding := model.Consumers(a.graph, e.decl) != nil
				list = append(list, database{
					path:    e.path,
					prefix:  need.Prefix,
					values:  a.ownValues(i),
					binding: binding,
					durable: a.durable(i),
				})
			}
		}
	}

	if slices.ContainsFunc(list, func(d database) bool { return d.durable }) {
		return slices.DeleteFunc(list, func(d database) bool { return !d.durable })
	}
	if list == nil && !a.graph.Policy(n.decl.Component).Image {
		return []database{{path: a.nodes[n.parent].path}}
	}

	return list
}

// PlacesOfData are the variables by which the packages of the catalogue say where data are.
var PlacesOfData = []string{"folder", "database", "vhost"}

// dataPrefix tells a result of DataOf from the digest of all values, which older stores have in its place.
const dataPrefix = "data:"

// DataOf returns a text that differs if a binding may name other data. Its account does not count. If it says where
// on its server the data are, only that does.
func DataOf(g *model.Graph, path string, find model.Finder) string {
	var places, others []model.Variable
	for _, v := range model.ResolvedExports(g, path, find(path), "", find) {
		_, name := model.SplitName(v.Name)

		if scheme, rest, isURL := strings.Cut(v.Value.Text, "://"); isURL {
			v.Value.Text = scheme + "://" + rest[strings.LastIndexByte(rest, '@')+1:]
		}

		if slices.Contains(PlacesOfData, name) && !model.IsStandIn(find(path)) {
			places = append(places, v)
		} else if name != "user" && name != "password" {
			others = append(others, v)
		}
	}

	if places == nil {
		places = others
	}

	return dataPrefix + message.Values{Own: places}.Digest()
}

// ownValues returns DataOf an instance; "" while its values are not those of the model.
func (a *app) ownValues(i int32) string {
	if n := &a.nodes[i]; n.state == lifecycle.DeployedStarted && n.outdated == "" {
		return DataOf(a.graph, n.path, a.find)
	}
	return ""
}

// withPresentBindings marks the bindings as lost that name other data, because these may be empty.
func (a *app) withPresentBindings(s success) success {
	for k, d := range s.databases {
		i, there := a.paths[d.path]
		if !there || !d.binding || d.lost {
			continue
		}

		if now := a.ownValues(i); now != "" && now != d.values {
			s.databases = slices.Clone(s.databases)
			s.databases[k].lost = strings.HasPrefix(d.values, dataPrefix)
			s.databases[k].values = now
		}
	}

	return s
}

// gives reports whether the model lets an importer get a prefix from an instance.
func (a *app) gives(i int32, prefix string, importer int32) bool {
	from := &a.nodes[i]
	to := &a.nodes[importer]
	consumers := model.Consumers(a.graph, from.decl)
	return bind.Publishes(a.graph, a.graph.Component(from.decl.Component), prefix) &&
		a.graph.Admits(consumers, to.decl.Component) && model.Reaches(consumers, from.path, to.path)
}

// durable reports whether an instance stands for a service elsewhere, or has a machine with a volume.
func (a *app) durable(i int32) bool {
	hasVolume := func(properties map[string]string) bool {
		properties = model.WithDockerNames(properties)
		return slices.ContainsFunc(sortedKeys(properties), func(key string) bool {
			return properties[key] != "" &&
				(key == model.DockerVolumes || strings.HasPrefix(key, model.DockerMountPrefix) ||
					strings.HasSuffix(key, ".use-block-storage"))
		})
	}

	h := a.hostOf(i)
	return model.IsStandIn(a.nodes[i].decl) || hasVolume(a.nodes[h.node].decl.Data) ||
		(h.choice != nil && hasVolume(h.choice.properties))
}

// hasDatabases reports whether a job still has one of its databases, and one for each of their prefixes that it
// imports.
func (a *app) hasDatabases(job int32, s success) bool {
	var kept []string
	for _, d := range s.databases {
		if i, there := a.paths[d.path]; there && !d.lost && (d.prefix == "" || a.gives(i, d.prefix, job)) {
			kept = append(kept, d.prefix)
		}
	}

	if len(kept) == len(s.databases) {
		return true
	}

	lacks := func(imp model.Import) bool {
		return !slices.Contains(kept, imp.Prefix) &&
			slices.ContainsFunc(s.databases, func(d database) bool { return d.prefix == imp.Prefix })
	}

	return kept != nil && !slices.ContainsFunc(a.graph.Imports(a.graph.Component(a.nodes[job].decl.Component)), lacks)
}

// loseDatabases records that the instances at a path and below it are removed, or have lost their disk. Importers
// wait for a job that is gone together with its database, because a user may delete the volume meanwhile.
func (a *app) loseDatabases(top string, removed bool) {
	gone := func(path string) bool {
		i, there := a.paths[path]
		return !there || model.Within(path, top) || a.nodes[i].state == lifecycle.NotDeployed
	}

	for _, path := range sortedKeys(a.successes) {
		s := a.successes[path]
		s.databases = slices.Clone(s.databases)
		s.diskLost = s.diskLost || model.Within(path, top)
		for k, d := range s.databases {
			if model.Within(d.path, top) && (removed || !d.durable) {
				s.databases[k].lost = true
				s.runs = nil
			}

			if decl := a.find(d.path); !removed && gone(path) && gone(d.path) && decl != nil && !model.IsStandIn(decl) {
				s.withheld = true
			}
		}

		a.successes[path] = s
	}
}

// loseVolumes ends the successes on the databases of a machine. Each counts as a binding, so that rerun waits for it.
func (m *Manager) loseVolumes(a *app, machine string) {
	for _, path := range sortedKeys(a.successes) {
		s := a.successes[path]
		s.databases = slices.Clone(s.databases)
		for k, d := range s.databases {
			if model.Within(d.path, machine) {
				s.databases[k].lost = true
				s.databases[k].binding = true
				s.runs = nil
			}
		}

		a.successes[path] = s
	}

	m.touch(a)
}

// rerun stops and starts a job whose binding comes back empty. The job waits for that, and its importers for the job.
func (m *Manager) rerun(a *app, job int32, s success) {
	n := &a.nodes[job]

	returns := func(d database) bool {
		i, there := a.paths[d.path]
		return there && d.lost && d.binding && a.nodes[i].shouldRun() && a.reachable(a.nodes[i].host)
	}
	if n.state != lifecycle.DeployedStarted || !n.shouldRun() || len(n.children) > 0 || !a.reachable(n.host) ||
		!slices.ContainsFunc(s.databases, returns) || a.isPending(job) {
		return
	}

	m.touch(a)

	for _, state := range []lifecycle.State{lifecycle.DeployedStopped, lifecycle.DeployedStarted} {
		m.send(a, n.host, &message.InstanceRequest{Path: n.path, Status: state}, "")
	}
}
