package manager

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// database is an instance that keeps the result of a job (LC-179).
type database struct {
	path       string
	prefix     string // prefix that the job imports from the instance; "" for the parent of the job
	dataDigest string // identifies the data; see DataOf
	binding    bool
	durable    bool // the data outlasts the machine of the instance
	lost       bool
}

// databasesOf returns the exporters that a job needs. If some of them are durable, the others are assumed to be caches
// and are left out. A script job without any exporter works on its parent.
func (a *app) databasesOf(job int32) (list []database) {
	n := &a.nodes[job]
	for _, need := range bind.Needs(a.graph, a.graph.Component(n.decl.Component)) {
		for i := range int32(len(a.nodes)) {
			e := &a.nodes[i]
			isCandidate := e.inUse && !need.Optional && !a.isJob(i)
			if isCandidate && a.canExportTo(i, need.Prefix, job) {
				binding := model.Consumers(a.graph, e.decl) != nil
				list = append(list, database{
					path:       e.path,
					prefix:     need.Prefix,
					dataDigest: a.dataDigest(i),
					binding:    binding,
					durable:    a.isDurable(i),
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

// PlacesOfData lists the variables with which the packages of the catalogue say where data is stored.
var PlacesOfData = []string{"folder", "database", "vhost"}

// dataPrefix distinguishes a result of DataOf from the digest of all values, which older stores have in its place.
const dataPrefix = "data:"

// DataOf returns a digest that changes whenever a binding may refer to different data. The account of the binding is
// ignored. If the binding says where on its server the data is stored, only that location counts.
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

// dataDigest returns the result of DataOf for an instance. It returns "" unless the instance is started with the values
// of the model.
func (a *app) dataDigest(i int32) string {
	n := &a.nodes[i]
	if n.state != lifecycle.DeployedStarted || n.outdatedValues != "" {
		return ""
	}

	if !n.cachedData.isCurrent(a.graph, n.path, a.findDecl) {
		n.cachedData = computeData(a.graph, n.path, a.findDecl)
	}

	return n.cachedData.digest
}

// dataResult is a result of DataOf with its inputs. The manager needs that result after every event, but graphs and
// declarations rarely change. They are replaced, never modified, and so is a dataResult.
type dataResult struct {
	digest string
	graph  *model.Graph
	path   string
	// lookups lists the declarations that DataOf has asked for.
	lookups []declLookup
}

// declLookup is the declaration that was found at a path. It is nil if there was none.
type declLookup struct {
	path string
	decl *model.Instance
}

// computeData calls DataOf, and records what the result depends on.
func computeData(g *model.Graph, path string, find model.Finder) *dataResult {
	r := &dataResult{graph: g, path: path}
	r.digest = DataOf(g, path, func(path string) *model.Instance {
		found := declLookup{path, find(path)}
		if !slices.Contains(r.lookups, found) {
			r.lookups = append(r.lookups, found)
		}

		return found.decl
	})

	return r
}

// isCurrent reports whether DataOf would get the same inputs now. r may be nil.
func (r *dataResult) isCurrent(g *model.Graph, path string, find model.Finder) bool {
	hasChanged := func(l declLookup) bool { return find(l.path) != l.decl }
	return r != nil && r.graph == g && r.path == path && !slices.ContainsFunc(r.lookups, hasChanged)
}

// withCurrentBindings returns s with the current data of its bindings. It marks a binding as lost if the binding now
// refers to different data, because that data may be empty.
func (a *app) withCurrentBindings(s jobSuccess) jobSuccess {
	for k, d := range s.databases {
		i, exists := a.byPath[d.path]
		if !exists || !d.binding || d.lost {
			continue
		}

		if digest := a.dataDigest(i); digest != "" && digest != d.dataDigest {
			s.databases = slices.Clone(s.databases)
			s.databases[k].lost = strings.HasPrefix(d.dataDigest, dataPrefix)
			s.databases[k].dataDigest = digest
		}
	}

	return s
}

// canExportTo reports whether the model lets importer get a prefix from instance i.
func (a *app) canExportTo(i int32, prefix string, importer int32) bool {
	from := &a.nodes[i]
	to := &a.nodes[importer]
	consumers := model.Consumers(a.graph, from.decl)
	return bind.Publishes(a.graph, a.graph.Component(from.decl.Component), prefix) &&
		a.graph.Admits(consumers, to.decl.Component) && model.Reaches(consumers, from.path, to.path)
}

// isDurable reports whether an instance stands for an external service, or is on a machine with a volume.
func (a *app) isDurable(i int32) bool {
	hasVolume := func(properties map[string]string) bool {
		properties = model.WithDockerNames(properties)
		return slices.ContainsFunc(sortedKeys(properties), func(key string) bool {
			isVolumeKey := key == model.DockerVolumes || strings.HasPrefix(key, model.DockerMountPrefix) ||
				strings.HasSuffix(key, ".use-block-storage")
			return isVolumeKey && properties[key] != ""
		})
	}

	h := a.hostOf(i)
	if model.IsStandIn(a.nodes[i].decl) || hasVolume(a.nodes[h.node].decl.Data) {
		return true
	}

	return h.target != nil && hasVolume(h.target.properties)
}

// hasDatabases reports whether the databases of a success are still available to a job. At least one database must
// remain, and there must be one for each of their prefixes that the job still imports.
func (a *app) hasDatabases(job int32, s jobSuccess) bool {
	var kept []string
	for _, d := range s.databases {
		i, exists := a.byPath[d.path]
		if !exists || d.lost {
			continue
		}

		if d.prefix == "" || a.canExportTo(i, d.prefix, job) {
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

// markDatabasesLost records that the instance at path top and its descendants are being removed, or have lost their
// disk. Importers wait for a job that is gone together with its database, because a user may delete the volume in the
// meantime.
func (a *app) markDatabasesLost(top string, removed bool) {
	gone := func(path string) bool {
		i, exists := a.byPath[path]
		return !exists || model.Within(path, top) || a.nodes[i].state == lifecycle.NotDeployed
	}

	for _, path := range sortedKeys(a.successes) {
		s := a.successes[path]
		s.databases = slices.Clone(s.databases)
		s.diskLost = s.diskLost || model.Within(path, top)
		for k, d := range s.databases {
			losesData := removed || !d.durable
			if losesData && model.Within(d.path, top) {
				s.databases[k].lost = true
				s.runs = nil
			}

			decl := a.findDecl(d.path)
			isGoneWithJob := !removed && gone(path) && gone(d.path)
			if isGoneWithJob && decl != nil && !model.IsStandIn(decl) {
				s.withheld = true
			}
		}

		a.successes[path] = s
	}
}

// markVolumesLost marks the databases on a machine as lost in all successes. Each of them then counts as a binding, so
// that rerunJob waits for it.
func (m *Manager) markVolumesLost(a *app, machine string) {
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

	m.markChanged(a)
}

// rerunJob stops and starts a job whose binding comes back empty. The job then waits for the binding, and the importers
// of the job wait for the job.
func (m *Manager) rerunJob(a *app, job int32, s jobSuccess) {
	n := &a.nodes[job]

	comesBackEmpty := func(d database) bool {
		i, exists := a.byPath[d.path]
		isLostBinding := exists && d.lost && d.binding
		return isLostBinding && a.nodes[i].shouldRun() && a.isReachable(a.nodes[i].host)
	}
	isStarted := n.state == lifecycle.DeployedStarted && n.shouldRun()
	canRestart := isStarted && len(n.children) == 0 && a.isReachable(n.host)
	if !canRestart || !slices.ContainsFunc(s.databases, comesBackEmpty) || a.isPending(job) {
		return
	}

	m.markChanged(a)

	for _, state := range []lifecycle.State{lifecycle.DeployedStopped, lifecycle.DeployedStarted} {
		m.send(a, n.host, &message.InstanceRequest{Path: n.path, Status: state}, "")
	}
}
