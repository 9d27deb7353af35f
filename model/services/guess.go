package services

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
)

// Kind is what a known server is for.
type Kind string

// The kinds of servers.
const (
	SQL      Kind = "sql"
	Cache    Kind = "cache"
	Queue    Kind = "queue"
	Search   Kind = "search"
	Database Kind = "db" // any other
)

// serverPattern returns a pattern for the given server names. It matches whole names only, because mongo-express and
// flask-redis are clients.
func serverPattern(names string) *regexp.Regexp {
	return regexp.MustCompile(`(?i)^(` + names + `)([-_]?(db|server|stack|primary|master|replica))*\d*$`)
}

var knownServers = []struct {
	kind Kind
	name *regexp.Regexp
}{
	{
		SQL,
		serverPattern("postgres|postgresql|postgis|pgvector|timescale|mysql|mariadb|percona|mssql|cockroach|clickhouse"),
	},
	{Cache, serverPattern("redis|valkey|keydb|memcached")},
	{Queue, serverPattern("rabbitmq|(cp-)?kafka|redpanda|nats|activemq|(eclipse-)?mosquitto|beanstalkd")},
	{Search, serverPattern("elasticsearch|opensearch|solr|meilisearch|typesense")},
	{Database, serverPattern("db|database|mongo|cassandra|couchdb|influxdb|neo4j|etcd|(cp-)?zookeeper")},
	{Database, regexp.MustCompile(`[a-z](Db|DB|Database)\d*$`)},
}

// KindOf recognises a server by its image, or else by the name of its component.
func KindOf(component, image string) Kind {
	for _, name := range []string{imageName(image), component} {
		for _, s := range knownServers {
			if s.name.MatchString(name) {
				return s.kind
			}
		}
	}

	return ""
}

// kindOfCluster returns the kind of a cluster whose own component is not a known server. It is "" for other services.
func kindOfCluster(g *model.Graph, s *Service) Kind {
	if s.Cluster == nil {
		return ""
	}

	for _, c := range g.Supers(g.Component(s.Cluster.Component)) {
		if kind := KindOf(c.Name, ""); kind != "" {
			return kind
		}
	}

	if s.Cluster.HasPrimary() || s.Elects {
		return Database
	}

	return KindOf(s.Name, "")
}

// classifyServices sets Kind, Tool, Listens and Entry of each service. A tool or a known server is not an entry point if
// HTTP clients have a better one, because its port is then published for developers.
func (m *Map) classifyServices(app *model.Application) {
	for k := range m.Services {
		s := &m.Services[k]
		if c := app.Graph.Component(s.Component); c != nil && !s.Job {
			s.Kind = KindOf(s.Component, app.Traits[s.Component].Image)
			s.Kind = cmp.Or(s.Kind, kindOfCluster(app.Graph, s))
			s.Tool = s.Kind == "" && toolOf(app, s.Component) != RoleService
			s.Listens = s.Kind != "" || slices.ContainsFunc(app.Graph.Exports(c), isPort)
		}
	}

	var candidates []*Service
	for _, at := range Entries(app) {
		if s := m.At(at); s != nil {
			candidates = append(candidates, s)
		}
	}

	best := 0
	for _, s := range candidates {
		best = max(best, s.entryRank())
	}

	for _, s := range candidates {
		s.Entry = s.entryRank() == best
		s.Tool = s.Tool && !s.Entry // an application may consist of nothing but such a tool
	}
}

// entryRank returns a number that is higher for the services that users are more likely to open.
func (s *Service) entryRank() int {
	switch {
	case s.Elects:
		return 0
	case s.Kind != "":
		return 1
	case s.Tool:
		return 2
	}

	return 3
}

// guessDependencies adds to m.Guessed the services that mention a host name of another service, which is one of its
// aliases or the name of its machine. It also adds the routes of the proxies that find their backends by labels.
func (m *Map) guessDependencies(traits map[string]model.Traits) {
	servicesByHost := map[string][]string{}
	known := map[[2]string]bool{}
	for _, s := range m.Services {
		if s.Job || s.External {
			continue
		}

		hosts := strings.Fields(traits[s.Component].Aliases)
		for _, c := range s.Copies {
			hosts = append(hosts, strings.ToLower(path.Base(c.Machine)))
		}

		for _, host := range hosts {
			servicesByHost[host] = append(servicesByHost[host], s.Name)
		}
	}

	for _, d := range m.Dependencies {
		known[[2]string{d.From, d.To}] = true
	}

	for _, s := range m.Services {
		callees := m.routedBy(s, traits)
		for host := range strings.FieldsSeq(traits[s.Component].Hosts) {
			if !slices.Contains(servicesByHost[host], s.Name) {
				callees = append(callees, servicesByHost[host]...)
			}
		}

		for _, to := range callees {
			if pair := [2]string{s.Name, to}; !known[pair] {
				known[pair] = true
				m.Guessed = append(m.Guessed, Dependency{From: s.Name, To: to})
			}
		}
	}
}
