package detect

import (
	"slices"
)

// Service is a database, a cache or a queue. Its value is the name of its package, or else of its image.
//
// The variables that bind it have the placeholders {url}, {host}, {port}, {database}, {user} and {password}.
type Service string

// The services that drivers suggest.
const (
	PostgreSQL Service = "postgresql"
	MariaDB    Service = "mariadb"
	Redis      Service = "redis"
	Memcached  Service = "memcached"
	RabbitMQ   Service = "rabbitmq"
	MongoDB    Service = "mongodb"
)

// Need is a service with the reason why it is proposed.
type Need struct {
	Service Service
	Driver  string
	At      Place
}

// Need proposes a service, unless it is proposed already.
func (d *Description) Need(s Service, driver string, at Place) {
	if !slices.ContainsFunc(d.Needs, func(n Need) bool { return n.Service == s }) {
		d.Needs = append(d.Needs, Need{s, driver, at})
	}
}

func (p *Project) readAppJSON(*Description) {}
