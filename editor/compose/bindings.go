package compose

import (
	"cmp"
	"errors"
	"net/url"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/internal/i18n"
)

// Binding is a service that the program gets.
type Binding struct {
	detect.Need
	// Server is the service of the application that provides it; "" if its package must be added for ProgramComponent.
	Server string
	// Added is set if that service is no part of the Compose file.
	Added bool
	// Variables are sorted.
	Variables []string
	// Addresses are those at which the program reaches the server on its own machine, such as localhost:5432.
	Addresses []string
}

// ProgramComponent is the component that all processes of the program extend.
const ProgramComponent = "Program"

// setVariables sets the variables of the description. Those of the shell and of .env win.
func (c *conversion) setVariables(like *types.ServiceConfig) {
	p := c.program
	for _, name := range sortedKeys(p.Env) {
		value := literal(p.Env[name])
		if strings.HasPrefix(p.Env[name], detect.Secret) {
			p.secrets = append(p.secrets, name)
		} else {
			like.Environment[name] = new("${" + name + ":-" + value + "}")
		}
	}
}

// shareSecrets lets the first process export a random value for each secret, and the others import it.
func (c *conversion) shareSecrets() {
	var owner *service
	for _, name := range c.program.processes {
		s := c.named(name)
		for _, secret := range c.program.secrets {
			variable := secret
			if owner == nil {
				s.secrets = append(s.secrets, secret)
			} else {
				variable = owner.component + "_0_" + secret
				s.variables = append(s.variables, owner.component+"."+secret)
			}

			rest := literal(strings.TrimPrefix(c.program.Env[secret], detect.Secret))
			s.Environment[secret] = new(c.fill("${" + secret + ":-{{" + variable + "}}" + rest + "}"))
		}

		if owner == nil && s.copies > 0 {
			owner = s
		}
	}
}

// servers has the images that provide a service (their pages on Docker Hub): the scheme of their URL, their port, and
// for each part of that URL the variables of the image, then its default.
var servers = map[detect.Service]struct{ scheme, port, user, password, database string }{
	detect.PostgreSQL: {
		"postgresql", "5432", "POSTGRES_USER postgres", "POSTGRES_PASSWORD ", "POSTGRES_DB POSTGRES_USER postgres",
	},
	detect.MariaDB: {
		"mysql", "3306", "MARIADB_USER MYSQL_USER root",
		"MARIADB_PASSWORD MYSQL_PASSWORD MARIADB_ROOT_PASSWORD MYSQL_ROOT_PASSWORD ",
		"MARIADB_DATABASE MYSQL_DATABASE mysql",
	},
	detect.MongoDB: {
		"mongodb", "27017", "MONGO_INITDB_ROOT_USERNAME ", "MONGO_INITDB_ROOT_PASSWORD ", "MONGO_INITDB_DATABASE app",
	},
	detect.Redis:     {"redis", "6379", "", "", "0"},
	detect.Memcached: {"memcached", "11211", "", "", ""},
	detect.RabbitMQ: {
		"amqp", "5672", "RABBITMQ_DEFAULT_USER guest", "RABBITMQ_DEFAULT_PASS guest", "RABBITMQ_DEFAULT_VHOST %2F",
	},
}

// serviceOf returns what a service of the Compose file provides; "" if it is no known server.
func (c *conversion) serviceOf(s types.ServiceConfig) detect.Service {
	name, _, _ := strings.Cut(path.Base(c.resolve(s.Image)), ":")
	provided, _ := detect.ServiceNamed(name) // "" for others
	if _, known := servers[provided]; !known {
		return ""
	}

	return provided
}

// addMissingProgram adds the project's program to Compose files that only have its servers, as many projects use them.
func (c *conversion) addMissingProgram() error {
	hasServer := false
	for _, s := range c.project.Services { // any order: the result is the same
		mountsCode := slices.ContainsFunc(s.Volumes, func(v types.ServiceVolumeConfig) bool {
			return v.Type == types.VolumeTypeBind
		})
		if s.Build != nil || (mountsCode && c.serviceOf(s) == "") ||
			(c.serviceOf(s) == "" && !isCompanion(c.resolve(s.Image))) {
			return nil
		}
		hasServer = hasServer || c.serviceOf(s) != ""
	}

	if !hasServer || c.source.Describe == nil {
		return nil
	}

	file := ""
	if name := FindDockerfile(c.dir); name != "" {
		file = filepath.Join(c.dir, name)
	}

	p, err := c.source.Describe(file)
	switch {
	case errors.Is(err, detect.ErrNoProgram):
		return nil
	case err != nil:
		return i18n.Errorf("%w; to run only its servers: roboconf init --from %s", err, c.app.Sources[0])
	}

	return c.addProgram(*p)
}

// isCompanion reports whether an image is a usual tool beside the servers of a developer.
func isCompanion(image string) bool {
	return slices.ContainsFunc(strings.Fields("admin mailhog mailpit mailcatcher maildev mongo-express redisinsight minio elasticsearch"),
		func(word string) bool { return strings.Contains(image, word) })
}

// bindServices gives the program its services: those of the Compose file, images, or packages.
func (c *conversion) bindServices(like *types.ServiceConfig) error {
	p := c.program
	for _, need := range p.Needs {
		b := Binding{Need: need}
		for _, name := range slices.Backward(sortedKeys(c.project.Services)) {
			if c.serviceOf(c.project.Services[name]) == need.Service {
				b.Server = name
			}
		}

		b.Added = b.Server == "" && (need.Service.Facet() == "" || need.Local != nil)
		if b.Added {
			b.Server = c.addServer(need.Service, *cmp.Or(need.Local, &detect.Local{}))
		}

		value := func(text string) string { return c.fill(need.Service.Imported(text)) }
		if b.Server == "" {
			p.facets = append(p.facets, need.Service.Facet())
		} else {
			value = c.served(need.Service, c.project.Services[b.Server])
			like.DependsOn[b.Server] = types.ServiceDependency{Condition: types.ServiceConditionHealthy, Required: true}
			c.relayServer(&b)
		}

		variables := p.Bindings(p.Project, need.Service)
		b.Variables = sortedKeys(variables)
		for _, name := range b.Variables {
			like.Environment[name] = new(value(variables[name]))
		}

		if need.Schema != "" {
			text, err := need.SchemaDockerfile(c.program.Project.Debian)
			if err != nil {
				return err
			}

			c.file(schemaFile, text)
			p.schema = &process{name: detect.SchemaProcess, loads: need.Schema, variables: types.MappingWithEquals{}}
			for name, text := range need.Service.SchemaVariables() { // any order: each has its own name
				p.schema.variables[name] = new(value(text))
			}
		}

		c.app.Bindings = append(c.app.Bindings, b)
	}

	return nil
}

// served returns the function that fills the placeholders of a binding with the settings of a server.
func (c *conversion) served(provided detect.Service, s types.ServiceConfig) func(string) string {
	server := servers[provided]

	setting := func(list string) string {
		names := strings.Split(list, " ")
		for _, name := range names[:len(names)-1] {
			if value, set := s.Environment[name]; set && value != nil {
				return strings.TrimSuffix(*value, passMark)
			} else if set || (len(s.EnvFiles) > 0 && c.dotenv[name] != "") {
				return "${" + name + "}"
			}
		}

		return names[len(names)-1]
	}

	parts := map[string]string{
		"host": s.Name, "port": server.port, "user": setting(server.user), "password": setting(server.password),
		"database": setting(server.database),
	}

	escaped := func(part string) string {
		if hasVariable(parts[part]) {
			return parts[part]
		}
		return strings.ReplaceAll(url.QueryEscape(strings.ReplaceAll(parts[part], "$$", "$")), "+", "%20")
	}

	whole := server.scheme + "://{host}:{port}/{database}"
	if parts["user"] != "" {
		whole = server.scheme + "://{user}:{password}@{host}:{port}/{database}"
	}

	if provided == detect.MongoDB && parts["user"] != "" {
		whole += "?authSource=admin"
	}

	return func(text string) string {
		text = strings.ReplaceAll(text, "{url}", whole)
		return detect.Fill(text, func(part string) string {
			if strings.Contains(text, "://") && (part == "user" || part == "password") {
				return escaped(part)
			}
			return parts[part]
		})
	}
}

// ServerURL returns the URL of the image of a server that has some variables; "" if the server is not known.
func ServerURL(provided detect.Service, host string, variables map[string]string) string {
	if _, known := servers[provided]; !known {
		return ""
	}

	var s types.ServiceConfig
	s.Name = host

	s.Environment = types.MappingWithEquals{}
	for name, value := range variables { // any order: each has its own name
		s.Environment[name] = &value
	}

	return new(conversion).served(provided, s)("{url}")
}
