package services

import (
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
)

// Split means that several servers with data serve one consumer, and do not replicate their data. This gives no
// failover, because the consumer finds different data when it moves from one server to another.
type Split struct {
	// Consumer is the name of the importing component.
	Consumer string
	// Prefix is the prefix of its import.
	Prefix  string
	Sources []*Source // the servers, or their bindings
}

// MetricsFacet is the facet of servers whose importer monitors all of them.
const MetricsFacet = "metrics"

// storeNamePattern matches the names of components that usually keep data.
var storeNamePattern = regexp.MustCompile(`(?i)(database|db|store|storage|sql|postgres|mongo|redis|cassandra|elasticsearch|` +
	`etcd|zookeeper|kafka|rabbitmq|ldap|minio)[-_ ]?(server|primary|master)?\d*$`)

// LooksStateful guesses from its name and its command line whether a component keeps data.
func LooksStateful(g *model.Graph, c *model.Component) bool {
	if c == nil {
		return false
	}

	namedLikeStore := slices.ContainsFunc(g.Supers(c), func(c *model.Component) bool {
		return storeNamePattern.MatchString(c.Name)
	})
	return namedLikeStore || strings.Contains(g.Policy(c.Name).Run, "ROBOCONF_DATA_DIR")
}

// Splits returns the imports that lead to several unreplicated servers with data. Optional imports and those of jobs
// are left out, because balancers, monitors and backups use all their exporters on purpose.
func (e *Exporters) Splits() []Split {
	var splits []Split
	stores := storeFinder{app: e.app, byComponent: map[string]bool{}}

	for _, consumer := range e.consumers {
		var seen []string
		for _, i := range e.app.Graph.Imports(consumer) {
			skipped := i.Optional || i.External || i.Prefix == MetricsFacet || slices.Contains(seen, i.Prefix)
			if skipped || len(e.sourcesOfPrefix(i.Prefix)) < 2 || e.app.Graph.Policy(consumer.Name).Job {
				continue
			}
			seen = append(seen, i.Prefix)

			if !slices.ContainsFunc(e.sourcesOfPrefix(i.Prefix), stores.hasData) {
				continue
			}

			sources := slices.DeleteFunc(e.Sources(consumer, i.Prefix), func(s *Source) bool {
				return !stores.hasData(s)
			})
			if stores.onSeveralServers(sources) && !stores.replicateEachOther(sources) && !stores.formCluster(sources) {
				splits = append(splits, Split{Consumer: consumer.Name, Prefix: i.Prefix, Sources: sources})
			}
		}
	}

	return splits
}

// storeFinder recognises the instances that keep data.
type storeFinder struct {
	app         *model.Application
	byComponent map[string]bool
}

// isSoftware reports whether s is an instance other than a machine. It is false for nil.
func (f storeFinder) isSoftware(s *Source) bool {
	return s != nil && !f.app.Graph.IsMachine(f.app.Graph.Component(s.Component))
}

// serverOf returns the instance that hosts s and runs directly on a machine.
func (f storeFinder) serverOf(s *Source) *Source {
	for f.isSoftware(s.Parent) {
		s = s.Parent
	}

	return s
}

// hasData reports whether an instance or its server keeps data, or has a machine with volumes to itself.
func (f storeFinder) hasData(s *Source) bool {
	if !f.isSoftware(s) || f.app.Graph.Policy(s.Component).Job {
		return false
	}

	for ; f.isSoftware(s); s = s.Parent {
		if f.isStore(s.Component) {
			return true
		}
	}

	isDedicated := s != nil && len(s.Children) == 1
	return isDedicated && model.WithDockerNames(s.Data)[model.DockerVolumes] != ""
}

func (f storeFinder) isStore(component string) bool {
	if is, known := f.byComponent[component]; known {
		return is
	}

	g := f.app.Graph
	c := g.Component(component)
	kind := KindOf(component, f.app.Traits[component].Image)
	exportsFolder := slices.ContainsFunc(g.Exports(c), func(v model.Variable) bool {
		return v.Name == component+".folder" && strings.HasPrefix(v.Value.Text, "/") // as the packages of servers do
	})

	f.byComponent[component] = (kind != "" && kind != Cache) || exportsFolder || LooksStateful(g, c)
	return f.byComponent[component]
}

func (f storeFinder) onSeveralServers(sources []*Source) bool {
	return slices.ContainsFunc(sources, func(s *Source) bool { return f.serverOf(s) != f.serverOf(sources[0]) })
}

// formCluster reports whether all sources are, or run on, members of one cluster with a primary or a quorum.
func (f storeFinder) formCluster(sources []*Source) bool {
	return slices.ContainsFunc(Clusters(f.app), func(c *Cluster) bool {
		isOutside := func(s *Source) bool {
			return !slices.ContainsFunc(c.Members, func(member string) bool { return model.Within(s.Path(), member) })
		}

		return c.SharesData() && !slices.ContainsFunc(sources, isOutside)
	})
}

// replicateEachOther reports whether one of the servers imports from another, as replicas and members of a cluster do.
func (f storeFinder) replicateEachOther(sources []*Source) bool {
	g := f.app.Graph
	servers := map[*model.Component][]*Source{} // for each component, up to two servers that have it
	for _, source := range sources {
		server := f.serverOf(source)
		for s := source; f.isSoftware(s); s = s.Parent {
			c := g.Component(s.Component)
			if len(servers[c]) < 2 && !slices.Contains(servers[c], server) {
				servers[c] = append(servers[c], server)
			}
		}
	}

	for importer, importing := range servers { // the order does not change the result
		for exporter, exporting := range servers {
			sameServer := len(importing) == 1 && slices.Equal(importing, exporting)
			exported := func(need bind.Need) bool { return bind.Publishes(g, exporter, need.Prefix) }
			if !sameServer && slices.ContainsFunc(bind.Needs(g, importer), exported) {
				return true
			}
		}
	}

	return false
}
