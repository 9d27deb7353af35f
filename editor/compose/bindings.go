package compose

import (
	"cmp"
	"errors"
	"net/url"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/services"
)

// Binding connects the program to a service that it needs.
type Binding struct {
	detect.Need
	// Server is the name of the application's service that meets the need. It is "" if a package must be added for
	// ProgramComponent instead.
	Server string
	// Added is set if Server is not part of the Compose file.
	Added bool
	// Variables holds the sorted names of the variables that the program gets for the service.
	Variables []string
	// Addresses lists where the program reaches the server on its own machine, such as localhost:5432.
	Addresses []string
}

// ProgramComponent is the component that all processes of the program extend.
const ProgramComponent = "Program"

// setProgramVariables sets the variables of the program's description on the template service. Values from the shell
// and from .env take precedence, except over the public address.
func (c *conversion) setProgramVariables(p *program, base *types.ServiceConfig) {
	for _, name := range sortedKeys(p.Env) {
		value := escapeDollars(p.Env[name])
		if strings.HasPrefix(p.Env[name], detect.Secret) {
			p.secrets = append(p.secrets, name)
		} else {
			base.Environment[name] = new("${" + name + ":-" + value + "}")
		}
	}

	for name, value := range p.Address { // the order does not matter
		base.Environment[name] = new(c.markAgentTemplate(escapeDollars(value)))
	}
}

// shareSecrets makes the first process that needs a secret export a random value for it, and the others import that.
// Jobs come first, because the other processes wait for them.
func (c *conversion) shareSecrets() {
	var jobs, others []string
	for _, p := range c.programs {
		jobs = append(jobs, p.jobs...)
		others = append(others, p.processes[len(p.jobs):]...)
	}

	owners := map[string]*service{}
	for _, name := range slices.Concat(jobs, others) {
		s := c.findService(name)
		for _, secret := range s.program.secrets {
			variable := secret
			if owner := owners[secret]; owner == nil {
				s.secrets = append(s.secrets, secret)
			} else {
				variable = owner.component + "_0_" + secret
				s.importedVariables = append(s.importedVariables, owner.component+"."+secret)
			}

			value := strings.ReplaceAll(escapeDollars(c.secretForm(secret)), detect.Secret, "{{"+variable+"}}")
			s.Environment[secret] = new(c.markAgentTemplate("${" + secret + ":-" + value + "}"))

			if owners[secret] == nil && s.replicas > 0 {
				owners[secret] = s
			}
		}
	}
}

// serverImages describes the images that provide a service, following their pages on Docker Hub. Each entry has the URL
// scheme and the port. The other parts of the URL are lists separated by spaces: the variables of the image, then the
// default value.
var serverImages = map[detect.Service]struct{ scheme, port, user, password, database string }{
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

// providedService returns what a service of the Compose file provides, or "" if it is not a known server.
func (c *conversion) providedService(s types.ServiceConfig) detect.Service {
	name, _, _ := strings.Cut(path.Base(c.resolveVariables(s.Image)), ":")
	provided, _ := detect.ServiceNamed(name) // "" for other images
	if _, known := serverImages[provided]; !known {
		return ""
	}

	return provided
}

// hasOnlyServers reports whether the Compose files contain the servers of a program, but not the program.
func (c *conversion) hasOnlyServers() bool {
	hasServer := false
	for _, s := range c.project.Services { // the order does not affect the result
		mountsCode := slices.ContainsFunc(s.Volumes, func(v types.ServiceVolumeConfig) bool {
			return v.Type == types.VolumeTypeBind
		})
		isServer := c.providedService(s) != ""
		mayBeProgram := !isServer && !c.isInfrastructure(s) && (mountsCode || !isDeveloperTool(c.resolveVariables(s.Image)))
		if s.Build != nil || mayBeProgram {
			return false
		}

		hasServer = hasServer || isServer
	}

	return hasServer
}

// addMissingProgram adds the project's programs if the Compose files contain only their servers, as is common, and
// otherwise Source.FrontEnds.
func (c *conversion) addMissingProgram() error {
	if len(c.source.FrontEnds) > 0 {
		c.callable = c.publishedServers()
		return c.addPrograms(c.source.FrontEnds)
	}

	if !c.hasOnlyServers() || c.source.Describe == nil {
		return nil
	}

	file := ""
	if name := FindDockerfile(c.dir); name != "" {
		file = filepath.Join(c.dir, name)
	}

	programs, err := c.source.programs(file)
	switch {
	case errors.Is(err, detect.ErrNoProgram):
		return nil
	case err != nil:
		return i18n.Errorf("%w; to run only its servers: roboconf init --from %s", err, c.app.Sources[0])
	}

	return c.addProgramsAfterTool(programs)
}

// infrastructureImage matches the images of other products that projects run for their program.
var infrastructureImage = regexp.MustCompile(`(^|/|-)(keycloak|localstack|azurite|dynamodb|minio|mc|kafka|zookeeper|` +
	`prometheus|grafana|loki|tempo|jaegertracing|zipkin|opentelemetry|kibana|temporalio|ollama|qdrant|flower|pgweb|` +
	`pgadmin4|phpmyadmin|adminer|commander|mssql|pgbouncer)($|[/:@-])`)

// isInfrastructure reports whether a service runs a known product, so that it is not the project's program, whatever it
// mounts.
func (c *conversion) isInfrastructure(s types.ServiceConfig) bool {
	name := c.resolveVariables(s.Image)
	isKnown := infrastructureImage.MatchString(name) || services.KindOf("", name) != ""

	return c.isMigrationTool(s) || (isKnown && !c.source.EarlierModel)
}

// isDeveloperTool reports whether an image is a tool that developers commonly run beside their servers.
func isDeveloperTool(image string) bool {
	tools := strings.Fields("admin mailhog mailpit mailcatcher maildev mongo-express redisinsight minio elasticsearch")
	return slices.ContainsFunc(tools, func(word string) bool { return strings.Contains(image, word) })
}

// bindServices connects the program to the services that it needs. Each service comes from the Compose file, from an
// added image, or from a package.
func (c *conversion) bindServices(p *program, base *types.ServiceConfig) error {
	for _, need := range p.Needs {
		need.At = p.Part.Locate(need.At)
		need.Local = c.localServer(need.Service)
		b := Binding{Need: need}
		for _, name := range slices.Backward(sortedKeys(c.project.Services)) {
			if c.providedService(c.project.Services[name]) == need.Service {
				b.Server = name
			}
		}

		b.Added = b.Server == "" && (need.Service.Facet() == "" || need.Local != nil)
		if b.Added {
			b.Server = c.addServer(need.Service, *cmp.Or(need.Local, &detect.Local{}))
		}

		fillPlaceholders := func(text string) string { return c.markAgentTemplate(need.Service.Imported(text)) }
		if b.Server == "" {
			p.facets = append(p.facets, need.Service.Facet())
		} else {
			fillPlaceholders = c.placeholderFiller(need.Service, c.project.Services[b.Server])
			base.DependsOn[b.Server] = types.ServiceDependency{Condition: types.ServiceConditionHealthy, Required: true}
			c.relayServer(p, &b)
			c.joinNetworksOf(c.project.Services[b.Server], base)
		}

		variables := p.Bindings(p.Project, need.Service)
		b.Variables = sortedKeys(variables)
		for _, name := range b.Variables {
			base.Environment[name] = new(fillPlaceholders(variables[name]))
		}

		if need.Schema != "" && !c.serverAppliesMigrations(p, b) {
			text, err := need.SchemaDockerfile(p.Project.Debian)
			if err != nil {
				return err
			}

			c.addFile(p.generatedFile(detect.SchemaProcess), text)
			p.hasSharedSchema = need.IsSchemaShared
			p.schema = &process{
				name:      detect.SchemaProcess,
				sqlFile:   p.Part.SchemaPath(need),
				variables: types.MappingWithEquals{},
			}

			for name, text := range need.Service.SchemaVariables() { // the order does not matter
				p.schema.variables[name] = new(fillPlaceholders(text))
			}
		}

		c.addBinding(b)
	}

	return nil
}

// localServer returns what the first program that has a fixed address for a service expects of it, or nil. All programs
// share that server.
func (c *conversion) localServer(s detect.Service) *detect.Local {
	for _, p := range c.programs {
		for _, need := range p.Needs {
			if need.Service == s && need.Local != nil {
				return need.Local
			}
		}
	}

	return nil
}

// addBinding adds a binding to the application, or merges it with that of another program for the same service.
func (c *conversion) addBinding(b Binding) {
	at := slices.IndexFunc(c.app.Bindings, func(other Binding) bool { return other.Service == b.Service })
	if at < 0 {
		c.app.Bindings = append(c.app.Bindings, b)
		return
	}

	first := &c.app.Bindings[at]
	first.Variables = slices.Compact(slices.Sorted(slices.Values(slices.Concat(first.Variables, b.Variables))))
	first.Addresses = slices.Compact(slices.Concat(first.Addresses, b.Addresses))
}

// placeholderFiller returns a function that fills the placeholders of a binding with the settings of a server.
func (c *conversion) placeholderFiller(provided detect.Service, s types.ServiceConfig) func(string) string {
	server := serverImages[provided]

	setting := func(list string) string {
		names := strings.Split(list, " ")
		for _, name := range names[:len(names)-1] {
			if value, set := s.Environment[name]; set && value != nil {
				return strings.TrimSuffix(*value, passMark)
			} else if set || (len(s.EnvFiles) > 0 && c.dotenvValue(name) != "") {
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

	urlPattern := server.scheme + "://{host}:{port}/{database}"
	if parts["user"] != "" {
		urlPattern = server.scheme + "://{user}:{password}@{host}:{port}/{database}"
	}

	if provided == detect.MongoDB && parts["user"] != "" {
		urlPattern += "?authSource=admin"
	}

	return func(text string) string {
		text = strings.ReplaceAll(text, "{url}", urlPattern)
		return detect.Fill(text, func(part string) string {
			if strings.Contains(text, "://") && (part == "user" || part == "password") {
				return escaped(part)
			}
			return parts[part]
		})
	}
}

// ServerURL returns the URL of a server whose image runs on host with the given variables. It returns "" if the server
// is not known.
func ServerURL(provided detect.Service, host string, variables map[string]string) string {
	if _, known := serverImages[provided]; !known {
		return ""
	}

	var s types.ServiceConfig
	s.Name = host

	s.Environment = types.MappingWithEquals{}
	for name, value := range variables { // the order does not matter
		s.Environment[name] = &value
	}

	return (&conversion{reader: &reader{}}).placeholderFiller(provided, s)("{url}")
}
