package detect

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

// settleRelease keeps the migration that a language found only if the user runs none, and only for a database of the
// application, because .env may name one with real data. Without a migration, it looks for another way to get tables.
func (p *Project) settleRelease(d *Description, hasDriver bool) {
	inFiles := len(d.Data) > 0 && !hasDriver
	switch line := p.Processes[ReleaseProcess]; {
	case line != "" || slices.ContainsFunc(p.Commands(), migration.MatchString):
		d.Release = line
	case d.Release != "" && !d.needsSQL() && !inFiles:
		p.Note(Place{File: p.Manifest}, "no migration runs, because the application has no database of its own; "+
			"for one, write into a Procfile: release: %s", d.Release)
		d.Release = ""
	case d.Release == "" && d.Setup != "" && inFiles && len(d.Needs) == 0 && slices.ContainsFunc(d.Data, hasSQLite.MatchString):
		d.Release = d.setupOnce()
	case d.Release == "" && !migration.MatchString(d.Start):
		for n, need := range d.Needs {
			if need.Service.IsSQL() {
				d.Needs[n].Schema = p.findSchema(need.Service)
			}
		}
	}
}

var (
	migration = regexp.MustCompile(`migrate|upgrade|db:prepare`)
	hasSQLite = regexp.MustCompile(`\.(db|sqlite3?)$|^instance/$`)
)

// setupOnce returns a line that runs Setup while no volume has a database, whatever its name (SQLite, "Database File
// Format", 1.3.1).
func (d *Description) setupOnce() string {
	line := "grep -rq '^SQLite format'"
	for _, v := range d.Volumes() {
		line += Line(" %s", v.Dir)
	}
	return line + " || " + d.Setup
}

// SchemaProcess is the job that loads Need.Schema, and its stage in the Dockerfile.
const SchemaProcess = "schema"

var (
	createTable = regexp.MustCompile(`(?i)\bcreate\s+table\b`)
	// makesTables matches code that creates its tables, or lets a library do that.
	makesTables = regexp.MustCompile(`(?i)create table|\.sql\b["'\n]|\.sync\(|synchronize["']?: *true|migrat(e|ion)|create_all|` +
		`ddl-auto|sql\.init\.mode`)
	// notSchema matches the files that a tool applies in turn, and those of tests.
	notSchema = regexp.MustCompile(`(?i)migrat|changelog|test|^(vendor|node_modules)/`)
	// foreignSyntax matches what only other databases understand.
	foreignSyntax = map[Service]*regexp.Regexp{
		PostgreSQL: regexp.MustCompile(`(?i)\bauto_?increment\b|\bengine\s*=`),
		MariaDB:    regexp.MustCompile(`(?i)\bautoincrement\b|\b(bigserial|timestamptz|jsonb|pg_catalog)\b`),
	}
)

// findSchema returns the one SQL file that users would load by hand; "" for none.
func (p *Project) findSchema(s Service) string {
	files := slices.DeleteFunc(p.Glob("*.sql", "*/*.sql", "*/*/*.sql"), func(name string) bool {
		return notSchema.MatchString(name) || !createTable.MatchString(p.Code(name)) || foreignSyntax[s].MatchString(p.Code(name))
	})
	if len(p.Search(makesTables, append([]string{".java", ".kt", ".php", ".properties", ".json", "application.yml"},
		sourceSuffixes...)...)) > 0 {
		return ""
	} else if len(files) == 0 {
		for _, name := range p.Glob("[Rr][Ee][Aa][Dd][Mm][Ee]*") {
			if found := createTable.FindString(p.Code(name)); found != "" {
				p.Warn(p.Find(name, found), "nothing creates these tables; save the statements as schema.sql, and run roboconf init again")
			}
		}
		return ""
	}
	at := slices.IndexFunc(files, func(name string) bool { return path.Base(name) == "schema.sql" })
	if at < 0 && len(files) > 1 {
		p.Note(Place{File: files[0]}, "no tables are created, because %s has some too; name the right file schema.sql", files[1])
		return ""
	}
	return files[max(at, 0)]
}

// SchemaVariables returns the variables with which SchemaProcess reaches a database, with the placeholders of Service.
func (s Service) SchemaVariables() map[string]string {
	if s == PostgreSQL {
		return map[string]string{
			"PGHOST": "{host}", "PGPORT": "{port}", "PGUSER": "{user}", "PGPASSWORD": "{password}", "PGDATABASE": "{database}",
		}
	}
	return map[string]string{
		"MYSQL_HOST": "{host}", "MYSQL_TCP_PORT": "{port}", "MYSQL_USER": "{user}", "MYSQL_PWD": "{password}", "MYSQL_DATABASE": "{database}",
	}
}

// schemaStages returns the stage of SchemaProcess, if there is one. Such files often drop their tables first, so it only
// loads into a database without any. Like the clients by hand it goes on after an error, but then it fails.
func (d *Description) schemaStages() []Stage {
	at := slices.IndexFunc(d.Needs, func(n Need) bool { return n.Schema != "" })
	if at < 0 {
		return nil
	}
	client, call := "postgresql-client", "psql -qtA"
	tables := "SELECT count(*) FROM pg_stat_user_tables"
	edits := `/^.c(onnect)? /d`
	if d.Needs[at].Service == MariaDB {
		client, call = "mariadb-client-core", `mariadb -fN --default-character-set=utf8mb4 -u "$MYSQL_USER" "$MYSQL_DATABASE"`
		tables = "SELECT count(*) FROM information_schema.tables WHERE table_schema = database()"
		// Dumps of MySQL have a collation of its own, and the tools that write them put the database before each table.
		edits = `s/utf8mb4_0900_ai_ci/utf8mb4_unicode_ci/g; s/^(create|drop) schema/\1 database/I; ` +
			`s/((table|exists|into|references) +)\x60[^\x60]+\x60\./\1/I`
	}
	const own = `(create|drop|alter)\s+(database|user|role)\s|use\s+\S+\s*;|` +
		`grant .* on .* to |flush privileges|alter .* owner to `
	return []Stage{{From: "debian:bookworm-slim", Name: SchemaProcess, Fallback: []string{}, Steps: []Step{
		Apt(client), AsAppUser(),
		Comment("This fills a database that has no tables. Statements about databases and accounts are left out."),
		WriteFile("load.sh",
			"sql() { "+call+"; }",
			`tables=$(echo "`+tables+`" | sql) && [ "$tables" ] || exit 1`,
			`[ "$tables" = 0 ] || { echo "nothing is loaded, because the database has tables"; exit 0; }`,
			`sed -E -e "1s/^\xEF\xBB\xBF//; `+edits+`" \`,
			`  -e "/^\s*(`+own+`)/I{:a; /;/!{\$d; N; ba}; s/[^;]*;//}" \`,
			`  schema.sql | sql 2>errors >/dev/null && ! grep -q ERROR errors || { grep -i error errors; exit 1; }`),
		Copy(d.Needs[at].Schema, "schema.sql"),
		instruction("CMD %s", array(strings.Fields("sh load.sh"))),
	}}}
}
