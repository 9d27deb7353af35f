package node

import (
	"maps"
	"path"
	"regexp"
	"slices"

	"github.com/roboconf/workbench/editor/detect"
)

var drivers = []struct {
	service  detect.Service
	packages []string
}{
	{detect.PostgreSQL, []string{"pg", "postgres", "pg-promise", "pg-boss", "slonik", "@mikro-orm/postgresql"}},
	{detect.MariaDB, []string{"mysql2", "mysql", "mariadb", "@mikro-orm/mysql"}},
	{detect.MongoDB, []string{"mongoose", "mongodb", "connect-mongo", "monk", "mongojs"}},
	{
		detect.Redis,
		[]string{"redis", "ioredis", "@redis/client", "bullmq", "bull", "bee-queue", "connect-redis", "koa-redis"},
	},
	{detect.Memcached, []string{"memjs", "memcached"}},
	{detect.RabbitMQ, []string{"amqplib", "amqp-connection-manager", "rabbitmq-client"}},
}

// adapters are the packages through which a framework brings its own driver.
var adapters = map[detect.Service][]string{
	detect.PostgreSQL: {"loopback-connector-postgresql", "sails-postgresql", "@fastify/postgres"},
	detect.MariaDB:    {"loopback-connector-mysql", "sails-mysql", "@fastify/mysql"},
	detect.MongoDB:    {"loopback-connector-mongodb", "sails-mongo", "@fastify/mongodb"},
}

var (
	prismaProvider = regexp.MustCompile(`(?s)datasource\s+\w+\s*\{[^}]*?provider\s*=\s*"(\w+)"`)
	prismaVariable = regexp.MustCompile(`\b(?:url|directUrl)\s*[=:]\s*env\(["'](\w+)["']\)`)
	// prismaProcessVariable matches the other way to read a variable in prisma.config.ts, which a build may leave unset.
	prismaProcessVariable = regexp.MustCompile(`\b(?:url|directUrl)\s*:\s*process\.env(?:\.|\[["'])(\w+)`)
	prismaProviders       = map[string]detect.Service{
		"postgresql": detect.PostgreSQL, "postgres": detect.PostgreSQL,
		"mysql": detect.MariaDB, "mongodb": detect.MongoDB,
	}
)

// runtimePackages returns the packages whose code may run.
func (p *project) runtimePackages() []*manifest {
	if p.app == p.root {
		return p.allPackages()
	}
	return append(p.withLibraries(p.app), p.root)
}

// prismaSchema returns the Prisma schema and its package, or nil if the program has none.
func (p *project) prismaSchema() (*manifest, string) {
	for _, m := range p.runtimePackages() {
		name := p.First(m.path("prisma/schema.prisma"), m.path("schema.prisma"), m.path("prisma/schema/schema.prisma"))
		usesPrisma := m.findDependency("prisma") != "" || p.root.findDependency("prisma") != ""
		if name != "" && usesPrisma {
			return m, name
		}
	}
	return nil, ""
}

// bundlingFrameworks bundle their server, so their projects often list its libraries as devDependencies.
var bundlingFrameworks = []string{"SvelteKit", "Nuxt", "Astro", "Nitro", "TanStack Start"}

// findServerDependency returns the first of the names that the server may use from a package, or "".
func (p *project) findServerDependency(m *manifest, names ...string) string {
	if m == p.app && !p.EarlierModel && slices.Contains(bundlingFrameworks, p.framework.name) {
		return m.findDependency(names...)
	}
	return m.findRuntimeDependency(names...)
}

// proposeServices proposes the services that the drivers suggest.
func (p *project) proposeServices(d *detect.Description) {
	embedded := p.findServerDependency(p.app, "sqlite3", "better-sqlite3") != ""
	for _, driver := range drivers {
		names := driver.packages
		if !p.EarlierModel {
			names = slices.Concat(names, adapters[driver.service])
		}

		for _, m := range p.runtimePackages() {
			if name := p.findServerDependency(m, names...); name != "" {
				need := detect.Need{Service: driver.service, Driver: name, At: p.lineOf(m, name)}
				d.NeedOneDatabase(need, embedded)
			}
		}
	}

	d.LegacyMongoDB = p.hasLegacyMongoDB()
	p.chooseNodeEnv(d)

	m, schema := p.prismaSchema()
	if m == nil {
		return
	}

	_, config := p.readConfig(m, "prisma.config")
	provider := firstGroup(prismaProvider, p.Text(schema))

	variables := map[string]string{}
	found := prismaVariable.FindAllStringSubmatch(p.Text(schema)+config, -1)
	if !p.KeepsProcesses() {
		found = append(found, prismaProcessVariable.FindAllStringSubmatch(config, -1)...)
	}

	for _, match := range found {
		variables[match[1]] = "{url}"
	}

	if service, known := prismaProviders[provider]; known {
		d.Need(service, "prisma", p.Find(schema, `"`+provider+`"`))
		d.Variables = map[detect.Service]map[string]string{service: variables}
	} else if provider == "sqlite" && len(variables) > 0 {
		dir := path.Join(path.Dir(schema), "data")
		d.Data = []string{dir + "/"}
		d.Env = map[string]string{}
		for name := range variables {
			d.Env[name] = "file:" + path.Join(detect.AppDir, dir, "app.db")
		}
	}
}

// lockedLegacyDriver matches a MongoDB driver older than 3.2 in the lock file of npm or Yarn.
var lockedLegacyDriver = regexp.MustCompile(`/[^@/]+/mongodb/-/mongodb-([12]|3\.[01])\.`)

// hasLegacyMongoDB reports whether the driver is older than 3.2, which came with Mongoose 5.5.
func (p *project) hasLegacyMongoDB() bool {
	upTo := func(name string, last uint64) bool {
		major, known := singleMajor(p.app.allDependencies()[name])
		return known && major <= last
	}
	return upTo("mongoose", 4) || upTo("mongodb", 2) || lockedLegacyDriver.MatchString(p.Text(p.manager.lockFile))
}

var (
	databaseConfigFiles = []string{"config.json", "config.js", "database.json", "database.js", "knexfile.js"}
	developmentSettings = regexp.MustCompile(`(?m)^\s*["']?development["']?\s*:\s*\{`)
	// productionVariable matches settings for production that come from variables.
	productionVariable = regexp.MustCompile(`(?s)\bproduction["']?\s*:.*(use_env_variable|env\b)`)
)

// conditionalListen matches a server that leaves it to a platform such as Vercel to listen in production.
var conditionalListen = regexp.MustCompile(`\bif\s*\(\s*process\.env\.NODE_ENV\s*!==?\s*["']production["']\s*\)[^}]*\.listen\(`)

// listenMethod matches each call that opens a port.
var listenMethod = regexp.MustCompile(`\.listen\(`)

// chooseNodeEnv keeps NODE_ENV at development if the server only listens then, or if Sequelize or Knex select their
// database by it, and the production settings are missing or unchanged from the template.
func (p *project) chooseNodeEnv(d *detect.Description) {
	for _, m := range p.Search(conditionalListen, ".js", ".mjs", ".cjs", ".ts") {
		if !p.EarlierModel && len(listenMethod.FindAllString(p.Code(m.At.File), 2)) == 1 {
			d.Env = map[string]string{"NODE_ENV": "development"}
			p.Warn(m.At, "NODE_ENV is development, because the server does not listen in production; "+
				"remove this condition before you deploy, or errors may show details of your code")
			return
		}
	}

	for _, m := range p.Search(developmentSettings, databaseConfigFiles...) {
		if p.app.findDependency("sequelize", "knex") != "" && !productionVariable.MatchString(p.Code(m.At.File)) {
			d.Env = map[string]string{"NODE_ENV": "development"}
			p.Note(m.At,
				"NODE_ENV is development, because no settings for production read a variable; .env may set another value")
			return
		}
	}
}

var setupScript = regexp.MustCompile(`(?i)^((init|setup|create)\W?(\w+\W)?(db|database)|(db|database)\W?(init|setup|create))$`)

// setupCommand returns the command that creates the tables, or "" if there is none.
func (p *project) setupCommand() string {
	for _, script := range slices.Sorted(maps.Keys(p.root.Scripts)) {
		if setupScript.MatchString(script) {
			return p.runScriptCommand(script)
		}
	}
	return ""
}
