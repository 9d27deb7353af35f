package node

import (
	"cmp"
	"path"
	"regexp"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

var drivers = []struct {
	service  detect.Service
	packages []string
}{
	{detect.PostgreSQL, []string{"pg", "postgres", "pg-promise", "pg-boss", "slonik", "@mikro-orm/postgresql"}},
	{detect.MariaDB, []string{"mysql2", "mysql", "mariadb", "@mikro-orm/mysql"}},
	{detect.MongoDB, []string{"mongoose", "mongodb", "connect-mongo", "monk"}},
	{detect.Redis, []string{"redis", "ioredis", "@redis/client", "bullmq", "bull", "bee-queue", "connect-redis"}},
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

// running returns the packages whose code may run.
func (p *project) running() []*manifest {
	if p.app == p.root {
		return p.packages()
	}
	return append(p.withLibraries(p.app), p.root)
}

// prismaSchema returns the schema of Prisma with its package; nil if the program has none.
func (p *project) prismaSchema() (*manifest, string) {
	for _, m := range p.running() {
		name := p.First(m.path("prisma/schema.prisma"), m.path("schema.prisma"), m.path("prisma/schema/schema.prisma"))
		if name != "" && (m.uses("prisma") != "" || p.root.uses("prisma") != "") {
			return m, name
		}
	}
	return nil, ""
}

// addServices proposes the services that the drivers suggest.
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
		d.Data, d.Env = []string{dir + "/"}, map[string]string{}
		for name := range variables {
			d.Env[name] = "file:" + path.Join(detect.AppDir, dir, "app.db")
		}
	}
}

var (
	migrationScripts = []string{
		"migrate:deploy", "db:migrate:deploy", "db:migrate", "migrate", "migration:run", "migrate:latest",
	}
	// unsafeMigration matches commands that ask questions, write migrations or drop data.
	unsafeMigration = regexp.MustCompile(
		`\b(dev|reset|push|fresh|refresh|drop|undo|rollback|down|generate|seed|make)\b`)
	migration = regexp.MustCompile(`\bmigrat(e|ion)|\bdb push`)
)

// releaseLine returns the line that migrates the database; "" if there is none, or the start does it.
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
	line := ""
	switch has := p.HasDir(m.path("migrations")); {
	case knexfile != "" && m.uses("knex") != "" && (has || strings.Contains(p.Text(knexfile), "directory")):
		line = "knex migrate:latest"
	case m.uses("sequelize-cli") != "" && (has || p.Has(m.path(".sequelizerc"))):
		line = "sequelize db:migrate"
	case m.uses("node-pg-migrate") != "" && has:
		line = "node-pg-migrate up"
	case m.uses("drizzle-kit") != "" && drizzle != "" &&
		p.HasDir(m.path(cmp.Or(option(drizzleConfig, "out"), "drizzle"))):
		line = "drizzle-kit migrate"
	default:
		return ""
	}
	return inFolder(m, p.programLine(line))
}
