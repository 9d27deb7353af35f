package node

import (
	"cmp"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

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

var (
	prismaProvider  = regexp.MustCompile(`(?s)datasource\s+\w+\s*\{[^}]*?provider\s*=\s*"(\w+)"`)
	prismaVariable  = regexp.MustCompile(`\b(?:url|directUrl)\s*[=:]\s*env\(["'](\w+)["']\)`)
	prismaProviders = map[string]detect.Service{
		"postgresql": detect.PostgreSQL, "postgres": detect.PostgreSQL,
		"mysql": detect.MariaDB, "mongodb": detect.MongoDB,
	}
)

// runtimePackages returns the packages whose code may run.
func (p *project) running() []*manifest {
	if p.app == p.root {
		return p.packages()
	}
	return append(p.withLibraries(p.app), p.root)
}

// prismaSchema returns the Prisma schema and its package, or nil if the program has none.
func (p *project) prismaSchema() (*manifest, string) {
	for _, m := range p.running() {
		name := p.First(m.path("prisma/schema.prisma"), m.path("schema.prisma"), m.path("prisma/schema/schema.prisma"))
		usesPrisma := m.uses("prisma") != "" || p.root.uses("prisma") != ""
		if name != "" && usesPrisma {
			return m, name
		}
	}
	return nil, ""
}

// proposeServices proposes the services that the drivers suggest.
func (p *project) addServices(d *detect.Description) {
	embedded := p.app.needs("sqlite3", "better-sqlite3") != ""
	for _, driver := range drivers {
		for _, m := range p.running() {
			if name := m.needs(driver.packages...); name != "" {
				need := detect.Need{Service: driver.service, Driver: name, At: p.at(m, name)}
				d.NeedOneDatabase(need, embedded)
			}
		}
	}

	d.LegacyMongoDB = p.hasLegacyMongoDB()
	p.chooseSettings(d)

	m, schema := p.prismaSchema()
	if m == nil {
		return
	}

	_, config := p.config(m, "prisma.config")
	provider := group(prismaProvider, p.Text(schema))

	variables := map[string]string{}
	for _, found := range prismaVariable.FindAllStringSubmatch(p.Text(schema)+config, -1) {
		variables[found[1]] = "{url}"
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
var lockedLegacy = regexp.MustCompile(`/[^@/]+/mongodb/-/mongodb-([12]|3\.[01])\.`)

// hasLegacyMongoDB reports whether the driver is older than 3.2, which came with Mongoose 5.5.
func (p *project) hasLegacyMongoDB() bool {
	upTo := func(name string, last uint64) bool {
		major, known := majorOf(p.app.all()[name])
		return known && major <= last
	}
	return upTo("mongoose", 4) || upTo("mongodb", 2) || lockedLegacy.MatchString(p.Text(p.manager.lock))
}

var (
	developmentSettings = regexp.MustCompile(`(?m)^\s*["']?development["']?\s*:\s*\{`)
	// productionVariable matches settings for production that come from variables.
	productionVariable = regexp.MustCompile(`(?s)\bproduction["']?\s*:.*(use_env_variable|env\b)`)
)

// chooseNodeEnv keeps NODE_ENV at development if Sequelize or Knex select their database by it, and the production
// settings are missing or unchanged from the template.
func (p *project) chooseSettings(d *detect.Description) {
	configFiles := []string{"config.json", "config.js", "database.json", "database.js", "knexfile.js"}
	for _, m := range p.Search(developmentSettings, configFiles...) {
		if p.app.uses("sequelize", "knex") != "" && !productionVariable.MatchString(p.Code(m.At.File)) {
			d.Env = map[string]string{"NODE_ENV": "development"}
			p.Note(m.At,
				"NODE_ENV is development, because no settings for production read a variable; .env may set another value")
			return
		}
	}
}

var setupScript = regexp.MustCompile(`(?i)^((init|setup|create)\W?(\w+\W)?(db|database)|(db|database)\W?(init|setup|create))$`)

// setupCommand returns the command that creates the tables, or "" if there is none.
func (p *project) setupLine() string {
	for _, script := range slices.Sorted(maps.Keys(p.root.Scripts)) {
		if setupScript.MatchString(script) {
			return p.runLine(script)
		}
	}
	return ""
}

var (
	migrationScripts = []string{
		"migrate:deploy", "db:migrate:deploy", "db:migrate", "migrate", "migration:run", "migrate:latest",
	}
	// unsafeMigration matches commands that ask questions, write migrations or drop data.
	unsafeMigration = regexp.MustCompile(
		`\b(dev|reset|push|fresh|refresh|drop|undo|rollback|down|generate|seed|make)\b`)
	syncsModels = regexp.MustCompile(`\.sync\(|[uU]mzug`)
	migration   = regexp.MustCompile(`\bmigrat(e|ion)|\bdb push`)
)

// releaseCommand returns the command that migrates the database. It returns "" if there is none, or if the start
// command migrates.
func (p *project) releaseLine(start []command) string {
	if runs(start, migration) {
		return ""
	}

	if m, schema := p.prismaSchema(); m != nil && p.HasDir(path.Join(path.Dir(schema), "migrations")) {
		return inFolder(m, p.programLine("prisma migrate deploy"))
	}

	m := p.app
	for _, script := range migrationScripts {
		all := p.commands(m, m.Scripts[script])
		// A script that only names its tool expects arguments.
		if len(all) > 0 && len(all[0].words) > 1 && !runs(all, unsafeMigration) {
			return inFolder(m, p.runLine(script))
		}
	}

	knexfile, _ := p.config(m, "knexfile")
	drizzle, drizzleConfig := p.config(m, "drizzle.config")
	hasMigrations := p.HasDir(m.path("migrations"))
	hasSequelizeFiles := hasMigrations || p.Has(m.path(".sequelizerc"))

	line := ""
	switch {
	case knexfile != "" && m.uses("knex") != "" && (hasMigrations || strings.Contains(p.Text(knexfile), "directory")):
		line = "knex migrate:latest"
	case m.uses("sequelize-cli") != "" && hasSequelizeFiles:
		line = "sequelize db:migrate"
	case m.uses("sequelize") != "" && hasSequelizeFiles && len(p.Search(syncsModels)) == 0:
		p.Warn(p.at(m, "sequelize"), "no migration runs, because sequelize-cli is no dependency; add it")
		return ""
	case m.uses("node-pg-migrate") != "" && hasMigrations:
		line = "node-pg-migrate up"
	case m.uses("drizzle-kit") != "" && drizzle != "" &&
		p.HasDir(m.path(cmp.Or(option(drizzleConfig, "out"), "drizzle"))):
		line = "drizzle-kit migrate"
	default:
		return ""
	}

	return inFolder(m, p.programLine(line))
}
