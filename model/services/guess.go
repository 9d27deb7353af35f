package services

import (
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
func server(names string) *regexp.Regexp {
	return regexp.MustCompile(`(?i)^(` + names + `)([-_]?(db|server|stack|primary|master|replica))*\d*$`)
}

var servers = []struct {
	kind Kind
	name *regexp.Regexp
}{
	{SQL, server("postgres|postgresql|postgis|pgvector|timescale|mysql|mariadb|percona|mssql|cockroach|clickhouse")},
	{Cache, server("redis|valkey|keydb|memcached")},
	{Queue, server("rabbitmq|(cp-)?kafka|redpanda|nats|activemq|(eclipse-)?mosquitto|beanstalkd")},
	{Search, server("elasticsearch|opensearch|solr|meilisearch|typesense")},
	{Database, server("db|database|mongo|cassandra|couchdb|influxdb|neo4j|etcd|(cp-)?zookeeper")},
	{Database, regexp.MustCompile(`[a-z](Db|DB|Database)\d*$`)},
}

// kindOf recognises a server by its image, or else by the name of its component.
func kindOf(component, image string) Kind {
	image = path.Base(image)
	for _, name := range []string{image[:strings.IndexAny(image+":", ":@")], component} {
		for _, s := range servers {
			if s.name.MatchString(name) {
				return s.kind
			}
		}
	}

	return ""
}

// classifyServices sets Kind, Listens and Entry of each service. A known server is not an entry point if HTTP clients
// have another entry point, because its port is then published for developers.
func (m *Map) describe(app *model.Application) {
	for k := range m.Services {
		s := &m.Services[k]
		if c := app.Graph.Component(s.Component); c != nil && !s.Job {
			s.Kind = kindOf(s.Component, app.Traits[s.Component].Image)
			s.Listens = s.Kind != "" || slices.ContainsFunc(app.Graph.Exports(c), isPort)
		}
	}

	entries := slices.DeleteFunc(Entries(app), func(at string) bool { return m.At(at) == nil })
	other := slices.ContainsFunc(entries, func(at string) bool { return m.At(at).Kind == "" })
	for _, at := range entries {
		m.At(at).Entry = m.At(at).Kind == "" || !other
	}
}

// guessDependencies adds to m.Guessed the services that mention a host name of another service, which is one of its
// aliases or the name of its machine.
func (m *Map) guess(traits map[string]model.Traits) {
	bearers := map[string][]string{}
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
			bearers[host] = append(bearers[host], s.Name)
		}
	}

	for _, d := range m.Dependencies {
		known[[2]string{d.From, d.To}] = true
	}

	for _, s := range m.Services {
		for host := range strings.FieldsSeq(traits[s.Component].Hosts) {
			for _, to := range bearers[host] {
				if pair := [2]string{s.Name, to}; !known[pair] && !slices.Contains(bearers[host], s.Name) {
					known[pair] = true
					m.Guessed = append(m.Guessed, Dependency{From: s.Name, To: to})
				}
			}
		}
	}
}
