package detect

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// Service is a database, a cache or a queue. Its value is the name of its package, or else of its image.
//
// The variables that bind it have the placeholders {url}, {host}, {port}, {database}, {user} and {password}.
type Service string

// The services that a project can get.
const (
	PostgreSQL Service = "postgresql"
	MariaDB    Service = "mariadb"
	MongoDB    Service = "mongodb"
	Memcached  Service = "memcached"
	Redis      Service = "redis"
	RabbitMQ   Service = "rabbitmq"
	Mosquitto  Service = "mosquitto"
	OpenLDAP   Service = "openldap"
)

// serviceInfo holds the names and variables of a service.
type serviceInfo struct {
	Service
	// facet is the facet that the service's package provides, or "" if there is no package.
	facet string
	// aliases are the service's other names in --needs, in the add-ons of app.json, and as an image.
	aliases string
	// urlVariables are the variables for the service's URL. The first is always set, the others only if the project
	// names them.
	urlVariables string
	// prefixes are the prefixes of the variables for the parts of the URL, such as DB_ in DB_HOST.
	prefixes string
}

const sqlURLs = "DATABASE_URL DATABASE_URI DB_URL DB_URI SQLALCHEMY_DATABASE_URI SQLALCHEMY_DATABASE_URL DB_CONNECTION_STRING "

// serviceInfos are in the order in which their variables are set, so a later service overrides an earlier one.
var serviceInfos = []serviceInfo{
	{
		MariaDB,
		"mysql",
		"mysql jawsdb cleardb",
		sqlURLs + "MYSQL_URL JAWSDB_URL CLEARDB_DATABASE_URL",
		"DB_ DB DATABASE_ SQL_ MYSQL_ MYSQL",
	},
	{
		PostgreSQL, "postgres", "postgres sql postgis pgvector", sqlURLs + "POSTGRES_URL POSTGRES_URI PG_URL",
		"DB_ DB DATABASE_ SQL_ POSTGRES_ POSTGRESQL_ PG_ PG",
	},
	{
		MongoDB, "", "mongo mongolab",
		"MONGODB_URI MONGO_URI MONGODB_URL MONGO_URL MONGOLAB_URI MONGODBURL MONGOURL MONGOURI",
		"MONGO_ MONGODB_",
	},
	{Memcached, "memcached", "", "CACHE_URL MEMCACHED_URL", "MEMCACHED_"},
	{
		Redis, "redis", "cache valkey rediscloud",
		"REDIS_URL REDIS_URI REDISCLOUD_URL CACHE_URL CELERY_BROKER_URL CELERY_RESULT_BACKEND BROKER_URL",
		"REDIS_ REDIS",
	},
	{
		RabbitMQ,
		"amqp",
		"amqp cloudamqp",
		"AMQP_URL RABBITMQ_URL CLOUDAMQP_URL CELERY_BROKER_URL BROKER_URL",
		"RABBITMQ_ AMQP_",
	},
	{Mosquitto, "mqtt", "mqtt", "MQTT_URL", "MQTT_"},
	{OpenLDAP, "ldap", "ldap", "LDAP_URL", "LDAP_"},
}

func (s Service) index() int {
	return slices.IndexFunc(serviceInfos, func(info serviceInfo) bool { return info.Service == s })
}

// Facet returns the facet that a program imports from the package of a service, or "" if the service has no package.
func (s Service) Facet() string { return serviceInfos[s.index()].facet }

// URLVariable returns the variable that always holds the URL of a service.
func (s Service) URLVariable() string { return strings.Fields(serviceInfos[s.index()].urlVariables)[0] }

// IsSQL reports whether a service is a relational database.
func (s Service) IsSQL() bool { return s == PostgreSQL || s == MariaDB }

// ServiceNamed returns the service with the given name, facet or image name.
func ServiceNamed(name string) (Service, error) {
	var known []string
	for _, info := range serviceInfos {
		if name == string(info.Service) || slices.Contains(strings.Fields(info.aliases), name) {
			return info.Service, nil
		}
		known = append(known, string(info.Service))
	}

	return "", i18n.Errorf("there is no service %q; choose among %s", name, strings.Join(known, ", "))
}

// ParseNeeds returns the services that a user named. The word none names no service, and the result is never nil.
func ParseNeeds(words []string) ([]Service, error) {
	services := []Service{}
	for _, word := range words {
		word = strings.ToLower(strings.TrimSpace(word))
		if word != "none" {
			// the summary shows this prefix for a local server
			s, err := ServiceNamed(strings.TrimPrefix(word, "local-"))
			if err != nil {
				return nil, i18n.Errorf("%w, or none", err)
			}
			services = append(services, s)
		}
	}

	if slices.Contains(services, PostgreSQL) && slices.Contains(services, MariaDB) {
		return nil, i18n.Errorf("postgresql and mariadb would both be DATABASE_URL; choose one, and add the other with: roboconf add")
	}

	return services, nil
}

// Need is a service with the reason why it is proposed.
type Need struct {
	Service Service
	Driver  string // "" if the user asked for it
	At      Place
	// Local is set if the code looks for the service on localhost.
	Local *Local
	// Schema is the SQL file that creates the tables, or a folder of migrations with a trailing slash. It is "" if the
	// program creates them itself, or has none.
	Schema string
	// IsSchemaShared is set if Schema is in Choices.Shared, and so relative to the repository.
	IsSchemaShared bool
}

// Need proposes a service, unless it is proposed already.
func (d *Description) Need(s Service, driver string, at Place) {
	if !d.needs(s) {
		d.Needs = append(d.Needs, Need{Service: s, Driver: driver, At: at})
	}
}

// Bind sets a variable of Variables. The value "" keeps a usual variable from being set.
func (d *Description) Bind(s Service, name, value string) {
	if d.Variables == nil {
		d.Variables = map[Service]map[string]string{}
	}
	if d.Variables[s] == nil {
		d.Variables[s] = map[string]string{}
	}
	d.Variables[s][name] = value
}

func (d *Description) needs(s Service) bool {
	return slices.ContainsFunc(d.Needs, func(n Need) bool { return n.Service == s })
}

func (d *Description) needsSQL() bool {
	return slices.ContainsFunc(d.Needs, func(n Need) bool { return n.Service.IsSQL() })
}

// finalizeNeeds replaces the proposed services with the user's choice. If both relational databases are proposed, it
// keeps PostgreSQL.
func (p *Project) finalizeNeeds(d *Description) {
	mariaDBIndex := slices.IndexFunc(d.Needs, func(n Need) bool { return n.Service == MariaDB })
	hasPostgreSQL := slices.ContainsFunc(d.Needs, func(n Need) bool { return n.Service == PostgreSQL })

	if p.Needs != nil {
		d.Needs = nil
		for _, s := range p.Needs {
			d.Need(s, "", Place{})
		}
	} else if mariaDBIndex >= 0 && hasPostgreSQL {
		p.Note(d.Needs[mariaDBIndex].At,
			"%s gets no server, because there is PostgreSQL; to choose: roboconf init --needs mariadb",
			d.Needs[mariaDBIndex].Driver)
		d.Needs = slices.Delete(d.Needs, mariaDBIndex, mariaDBIndex+1)
	}

	p.noteAlternatives(d)
	slices.SortFunc(d.Needs, func(a, b Need) int { return a.Service.index() - b.Service.index() })
	p.findLocalServers(d)
}
