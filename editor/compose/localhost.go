package compose

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/roboconf/workbench/editor/detect"
)

// addServer adds a service that runs the image of a server with the account that the program expects, and returns its
// name. Only the machines of the application can reach it. The variables and folders follow the images' pages on Docker
// Hub.
func (c *conversion) addServer(provided detect.Service, local detect.Local) string {
	name := string(provided)
	if provided.Facet() != "" { // the application may also have the package of that name
		name = "local-" + name
	}

	s := types.ServiceConfig{Name: c.freeServiceName(name)}
	s.Restart = types.RestartPolicyAlways

	s.Environment = types.MappingWithEquals{}
	set := func(name, value string) {
		if value != "" {
			s.Environment[name] = new(escapeDollars(value))
		}
	}

	dataDir := ""
	switch provided {
	case detect.PostgreSQL:
		s.Image = "postgres:17"
		dataDir = "/var/lib/postgresql/data"
		set("POSTGRES_HOST_AUTH_METHOD", "trust")
		set("POSTGRES_USER", local.User)
		set("POSTGRES_DB", local.Database)

	case detect.MariaDB:
		s.Image = "mariadb:11"
		dataDir = "/var/lib/mysql"
		set("MARIADB_DATABASE", cmp.Or(local.Database, "app"))

		if local.User != "" && local.User != "root" {
			set("MARIADB_RANDOM_ROOT_PASSWORD", "yes")
			set("MARIADB_USER", local.User)
			set("MARIADB_PASSWORD", cmp.Or(local.Password, local.User))
		} else {
			set("MARIADB_ROOT_PASSWORD", local.Password)
			if local.Password == "" {
				set("MARIADB_ALLOW_EMPTY_ROOT_PASSWORD", "yes")
			}
		}

	case detect.Redis:
		s.Image = "redis:7"
		dataDir = "/data"
		if !c.source.RedisDumpsOnly {
			s.Command = []string{lineMark, DurableCommand(s.Image)}
		}

	case detect.RabbitMQ:
		s.Image = "rabbitmq:4"
		dataDir = "/var/lib/rabbitmq"
		set("RABBITMQ_DEFAULT_USER", local.User)
		set("RABBITMQ_DEFAULT_PASS", local.Password)
		set("RABBITMQ_DEFAULT_VHOST", local.Database)

	default:
		s.Image = "mongo:8"
		dataDir = "/data/db"

		if local.Legacy {
			s.Image = "mongo:4.4"
		}

		if local.Password != "" {
			set("MONGO_INITDB_ROOT_USERNAME", local.User)
			set("MONGO_INITDB_ROOT_PASSWORD", local.Password)
		}

		set("MONGO_INITDB_DATABASE", local.Database)
	}

	s.Volumes = []types.ServiceVolumeConfig{{Type: types.VolumeTypeVolume, Source: s.Name, Target: dataDir}}
	c.project.Services[s.Name] = s
	return s.Name
}

// avoidServerPorts moves the program's port away from the ports at which it looks for its servers, unless the user
// chose the port.
func (c *conversion) avoidServerPorts(p *program) {
	var taken []int
	for _, s := range c.project.Services { // the order does not matter, because the list is only searched
		for _, port := range s.Ports {
			if c.providedService(s) != "" {
				taken = append(taken, portNumber(c.resolveVariables(port.Published)))
			}
		}
	}

	for p.isGenerated() && p.Project.Port == 0 && slices.Contains(taken, int(p.Port)) {
		p.Port++
	}
}

// relayServer lets the program reach a server on localhost, as it does on a developer's machine. The port is the one
// that the Compose file publishes, or else the port in the code, or else the server's default port.
func (c *conversion) relayServer(p *program, b *Binding) {
	containerPort := portNumber(serverImages[b.Service].port)
	port := containerPort
	if b.Local != nil {
		port = cmp.Or(int(b.Local.Port), port)
	}

	for _, published := range c.project.Services[b.Server].Ports {
		if int(published.Target) == containerPort {
			port = cmp.Or(portNumber(c.resolveVariables(published.Published)), port)
		}
	}

	address := fmt.Sprint("localhost:", port)
	isRelayed := slices.ContainsFunc(p.localhost, func(relay string) bool {
		return strings.HasPrefix(relay, fmt.Sprint(port, ":"))
	})
	if port != int(p.Port) && !isRelayed {
		b.Addresses = []string{address}
		p.localhost = append(p.localhost, fmt.Sprintf("%d:%s:%d", port, b.Server, containerPort))
	}
}
