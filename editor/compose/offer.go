package compose

import (
	"fmt"
	"path"
	"strings"
)

// offer is a built-in package that has recipes for the program of an image.
type offer struct {
	name, product string
	facet         string // that of its bindings; "" if it has none
}

// offers are those for the last part of the name of an image.
var offers = map[string]offer{
	"postgres":          {"postgresql", "PostgreSQL 15", "sql"},
	"postgresql":        {"postgresql", "PostgreSQL 15", "sql"},
	"mariadb":           {"mariadb", "MariaDB 10.11", "sql"},
	"mysql":             {"mariadb", "MariaDB 10.11", "sql"},
	"redis":             {"redis", "Redis 7.0", "cache"},
	"valkey":            {"redis", "Redis 7.0", "cache"},
	"memcached":         {"memcached", "Memcached 1.6", "cache"},
	"rabbitmq":          {"rabbitmq", "RabbitMQ 3.10", "amqp"},
	"eclipse-mosquitto": {"mosquitto", "Mosquitto 2.0", "mqtt"},
	"openldap":          {"openldap", "OpenLDAP 2.5", "ldap"},
	"haproxy":           {"haproxy", "HAProxy 2.6 as a balancer", ""},
	"nginx":             {"nginx", "nginx 1.22 as a balancer", ""},
	"tomcat":            {"tomcat", "Tomcat 10.1", ""},
	"prometheus":        {"prometheus", "Prometheus 2.42", ""},
}

// offerPackage adds a note if a package could take the place of a service. The conversion keeps the image, because its
// version and its settings may matter.
func (c *conversion) offerPackage(s *service) {
	name, _, _ := strings.Cut(s.image, "@")
	name, _, _ = strings.Cut(path.Base(name), ":")
	o, known := offers[name]
	if !known || s.Build != nil {
		return
	}
	var consumers []string
	for _, other := range c.services {
		for _, d := range other.imports {
			if d.on == s && o.facet != "" {
				consumers = append(consumers, other.component)
			}
		}
	}
	command := "roboconf add " + o.name
	if len(consumers) > 0 {
		command += fmt.Sprintf(" --for %s; in their recipes, replace the address and the account by $%s_0_url",
			strings.Join(consumers, ","), o.facet)
	}
	c.note(s.Name, Offered, "image", "the package %s has recipes for %s; to use it, delete %s and its imports, then: %s",
		o.name, o.product, s.component, command)
}
