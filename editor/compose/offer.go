package compose

import (
	"path"
	"strings"
)

// offer is a built-in package that has recipes for the program of an image.
type offer struct {
	name, product string
	bindings      bool // each consumer gets an account
}

// offers are those for the last part of the name of an image.
var offers = map[string]offer{
	"postgres":          {"postgresql", "PostgreSQL 15", true},
	"postgresql":        {"postgresql", "PostgreSQL 15", true},
	"mariadb":           {"mariadb", "MariaDB 10.11", true},
	"mysql":             {"mariadb", "MariaDB 10.11", true},
	"redis":             {"redis", "Redis 7.0", true},
	"valkey":            {"redis", "Redis 7.0", true},
	"memcached":         {"memcached", "Memcached 1.6", true},
	"rabbitmq":          {"rabbitmq", "RabbitMQ 3.10", true},
	"eclipse-mosquitto": {"mosquitto", "Mosquitto 2.0", true},
	"openldap":          {"openldap", "OpenLDAP 2.5", true},
	"haproxy":           {"haproxy", "HAProxy 2.6 as a balancer", false},
	"nginx":             {"nginx", "nginx 1.22 as a balancer", false},
	"tomcat":            {"tomcat", "Tomcat 10.1", false},
	"prometheus":        {"prometheus", "Prometheus 2.42", false},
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
			if d.on == s && o.bindings {
				consumers = append(consumers, other.component)
			}
		}
	}
	command := "roboconf add " + o.name
	if len(consumers) > 0 {
		command += " --for " + strings.Join(consumers, ",")
	}
	c.note(s.Name, Offered, "image", "the package %s has recipes for %s; to use it, delete %s and its imports, then: %s",
		o.name, o.product, s.component, command)
}
