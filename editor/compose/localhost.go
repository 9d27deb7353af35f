package compose

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/roboconf/workbench/editor/detect"
)

// addServer adds a service that runs the image of a server with the account that the program expects, and returns its
// name. Only the machines of the application can reach it. The variables and folders follow the images' pages on Docker
// Hub.
func (c *conversion) addServer(provided detect.Service, l detect.Local) string {
	name := string(provided)
	if provided.Facet() != "" { // the application may also have the package of that name
		name = "local-" + name
	}

	s := types.ServiceConfig{Name: c.freeName(name)}
	s.Restart = types.RestartPolicyAlways

	s.Environment = types.MappingWithEquals{}
	set := func(name, value string) {
		if value != "" {
			s.Environment[name] = new(literal(value))
		}
	}

	data := ""
	switch provided {
	case detect.PostgreSQL:
		s.Image = "postgres:17"
		data = "/var/lib/postgresql/data"
		set("POSTGRES_HOST_AUTH_METHOD", "trust")
		set("POSTGRES_USER", l.User)
		set("POSTGRES_DB", l.Database)

	case detect.MariaDB:
		s.Image = "mariadb:11"
		data = "/var/lib/mysql"
		set("MARIADB_DATABASE", cmp.Or(l.Database, "app"))

		if l.User != "" && l.User != "root" {
			set("MARIADB_RANDOM_ROOT_PASSWORD", "yes")
			set("MARIADB_USER", l.User)
			set("MARIADB_PASSWORD", cmp.Or(l.Password, l.User))
		} else {
			set("MARIADB_ROOT_PASSWORD", l.Password)
			if l.Password == "" {
				set("MARIADB_ALLOW_EMPTY_ROOT_PASSWORD", "yes")
			}
		}

	case detect.Redis:
		s.Image = "redis:7"
		data = "/data"
		if !c.source.RedisDumpsOnly {
			s.Command = []string{lineMark, DurableCommand(s.Image)}
		}

	case detect.RabbitMQ:
		s.Image = "rabbitmq:4"
		data = "/var/lib/rabbitmq"
		set("RABBITMQ_DEFAULT_USER", l.User)
		set("RABBITMQ_DEFAULT_PASS", l.Password)
		set("RABBITMQ_DEFAULT_VHOST", l.Database)

	default:
		s.Image = "mongo:8"
		data = "/data/db"

		if l.Legacy {
			s.Image = "mongo:4.4"
		}

		if l.Password != "" {
			set("MONGO_INITDB_ROOT_USERNAME", l.User)
			set("MONGO_INITDB_ROOT_PASSWORD", l.Password)
		}

		set("MONGO_INITDB_DATABASE", l.Database)
	}

	s.Volumes = []types.ServiceVolumeConfig{{Type: types.VolumeTypeVolume, Source: s.Name, Target: data}}
	c.project.Services[s.Name] = s
	return s.Name
}

// avoidServerPorts moves the program's port away from the ports at which it looks for its servers, unless the user
// chose the port.
func (c *conversion) avoidServerPorts() {
	p := c.program
	var taken []int
	for _, s := range c.project.Services { // the order does not matter, because the list is only searched
		for _, port := range s.Ports {
			if c.serviceOf(s) != "" {
				taken = append(taken, portNumber(c.resolve(port.Published)))
			}
		}
	}

	for p.isGenerated() && p.Project.Port == 0 && slices.Contains(taken, int(p.Port)) {
		p.Port++
	}
}

// relayServer lets the program reach a server on localhost, as it does on a developer's machine. The port is the one
// that the Compose file publishes, or else the port in the code, or else the server's default port.
func (c *conversion) relayServer(b *Binding) {
	p := c.program

	inner := portNumber(servers[b.Service].port)
	port := inner
	if b.Local != nil {
		port = cmp.Or(int(b.Local.Port), port)
	}

	for _, published := range c.project.Services[b.Server].Ports {
		if int(published.Target) == inner {
			port = cmp.Or(portNumber(c.resolve(published.Published)), port)
		}
	}

	address := fmt.Sprint("localhost:", port)
	isRelayed := slices.ContainsFunc(c.app.Bindings, func(o Binding) bool {
		return slices.Contains(o.Addresses, address)
	})
	if port != int(p.Port) && !isRelayed {
		b.Addresses = []string{address}
		p.localhost = append(p.localhost, fmt.Sprintf("%d:%s:%d", port, b.Server, inner))
	}
}
