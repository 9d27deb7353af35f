package detect

import (
	"path"
	"regexp"
	"slices"

	"github.com/roboconf/workbench/model/debian"
)

// finalizeRelease keeps the migration that a language found only if the user runs none, and only if the database
// belongs to the application, because .env may name a database with real data. Without a migration, it looks for
// another way to create the tables.
func (p *Project) finalizeRelease(d *Description, hasDriver bool) {
	keepsDataInFiles := len(d.Data) > 0 && !hasDriver
	canRunSetup := d.Setup != "" && keepsDataInFiles && len(d.Needs) == 0

	switch line := p.Processes[ReleaseProcess]; {
	case line != "" || slices.ContainsFunc(p.Commands(), migrationCommand.MatchString):
		d.Release = line
	case d.Release != "" && !d.needsSQL() && !keepsDataInFiles:
		p.Note(Place{File: p.Manifest}, "no migration runs, because the application has no database of its own; "+
			"for one, write into a Procfile: release: %s", d.Release)
		d.Release = ""
	case d.Release == "" && canRunSetup && p.keepsPlainSQLite(d):
		d.Release = d.setupOnceCommand()
	case d.Release == "" && !migrationCommand.MatchString(d.Start):
		p.chooseSQLFiles(d)
	}

	if d.migration != nil && d.Release != "" && d.migration.Tool.Caveat != "" {
		p.Note(d.migration.At, "%s", d.migration.Tool.Caveat)
	}
}

// chooseSQLFiles sets the files that create the tables of a project without another migration.
func (p *Project) chooseSQLFiles(d *Description) {
	at := slices.IndexFunc(d.Needs, func(n Need) bool { return n.Service.IsSQL() })
	if at < 0 {
		p.findSQLFiles(d, "")
		return
	}

	need := &d.Needs[at]
	need.Schema, need.IsSchemaShared = p.findSQLFiles(d, need.Service)

	switch {
	case need.Schema == "" || d.seed != nil:
	case need.IsSchemaShared:
		p.Shared.noteSeedFile(*need)
	default:
		p.noteSeedFile(*need)
	}
}

var (
	migrationCommand = regexp.MustCompile(`migrate|upgrade|db:prepare`)
	sqlitePath       = regexp.MustCompile(`\.(db|sqlite3?)$|^instance/$`)
)

// keepsPlainSQLite reports whether a volume will contain a file that setupOnceCommand recognises. An encrypted database
// has no header.
func (p *Project) keepsPlainSQLite(d *Description) bool {
	return slices.ContainsFunc(d.Data, sqlitePath.MatchString) && p.codeContains("sqlite") && !p.codeContains("cipher")
}

// setupOnceCommand returns a command that runs Setup only if no volume contains a database, whatever its name (SQLite,
// "Database File Format", 1.3.1).
func (d *Description) setupOnceCommand() string {
	line := "grep -rq '^SQLite format'"
	for _, v := range d.Volumes() {
		line += Line(" %s", v.Dir)
	}
	return line + " || " + d.Setup
}

// SchemaProcess is the job that loads Need.Schema.
const SchemaProcess = "schema"

var (
	createTable = regexp.MustCompile(`(?i)\bcreate\s+table\b`)
	// makesTables matches code that creates its tables, or lets a library do that.
	makesTables = regexp.MustCompile(`(?i)create table|\.sql\b["'\n]|\.sync\(|synchronize["']?: *true|migrat(e|ion)|create_all|` +
		`ddl-auto|sql\.init\.mode`)
	// notSchema matches test files, and the files that a migration tool applies.
	notSchema = regexp.MustCompile(`(?i)migrat|changelog|test|^(vendor|node_modules)/`)
	// foreignSyntax matches what only other databases understand.
	foreignSyntax = map[Service]*regexp.Regexp{
		PostgreSQL: regexp.MustCompile(`(?i)\bauto_?increment\b|\bengine\s*=`),
		MariaDB:    regexp.MustCompile(`(?i)\bautoincrement\b|\b(bigserial|timestamptz|jsonb|pg_catalog)\b`),
	}
)

// findSchema returns the SQL that users would load by hand, or "" if there is none. See Need for the results.
func (p *Project) findSchema(d *Description, s Service) (schema string, isShared bool) {
	suffixes := append([]string{".java", ".kt", ".php", ".properties", ".json", "application.yml"}, sourceSuffixes...)
	matches := p.Search(makesTables, suffixes...)
	script := p.findTableScript(d, matches)

	switch {
	case len(matches) > 0 && script.File == "":
		p.noteDocumentedSQL(s)
		return "", false
	case len(matches) > 0 && p.EarlierModel:
		p.warnOfTableScript(script)
		return "", false
	}

	if files := p.schemaFiles(s); len(files) > 0 {
		return p.chooseSchemaFile(files), false
	}

	if shared := p.findSharedSQL(s); shared != "" {
		return shared, true
	}

	if script.File != "" {
		p.warnOfTableScript(script)
		return "", false
	}

	readme := p.First(readmeNames...)
	if statement := createTable.FindString(p.Code(readme)); statement != "" {
		p.Warn(p.Find(readme, statement),
			"nothing creates these tables; save the statements as schema.sql, and run roboconf init again")
	} else {
		p.warnOfMissingTable()
	}

	return "", false
}

// schemaFiles returns the SQL files that create tables in a database, and are no migrations.
func (p *Project) schemaFiles(s Service) []string {
	return slices.DeleteFunc(p.Glob("*.sql", "*/*.sql", "*/*/*.sql"), func(name string) bool {
		return notSchema.MatchString(name) || !createTable.MatchString(p.Code(name)) ||
			foreignSyntax[s].MatchString(p.Code(name))
	})
}

// chooseSchemaFile returns the only one of the files, or else the one named schema.sql, or else "".
func (p *Project) chooseSchemaFile(files []string) string {
	if len(files) == 0 {
		return ""
	}

	at := slices.IndexFunc(files, func(name string) bool { return path.Base(name) == "schema.sql" })
	if at < 0 && len(files) > 1 {
		p.Note(Place{File: files[0]},
			"no tables are created, because %s has some too; name the right file schema.sql", files[1])
		return ""
	}

	return files[max(at, 0)]
}

// insertStatement matches a statement in the code that adds a row. Its group is the table.
var insertStatement = regexp.MustCompile(`(?i)\binsert\s+into\s+"?(\w+)`)

// warnOfMissingTable adds a finding if a program without any SQL file writes to a table. Its author has usually created
// that table by hand, so the program starts, and then fails at the first request.
func (p *Project) warnOfMissingTable() {
	inserts := p.Search(insertStatement, sourceSuffixes...)
	if len(inserts) > 0 && !p.EarlierModel && len(p.filesEndingWith(".sql")) == 0 {
		p.Warn(inserts[0].At, "nothing in this folder creates the table %s; if it is missing, save its CREATE TABLE "+
			"statement as schema.sql, and run roboconf init again", inserts[0].Groups[1])
	}
}

// SchemaVariables returns the variables with which SchemaProcess reaches a database, with the placeholders of Service.
func (s Service) SchemaVariables() map[string]string {
	if s == PostgreSQL {
		return map[string]string{
			"PGHOST":     "{host}",
			"PGPORT":     "{port}",
			"PGUSER":     "{user}",
			"PGPASSWORD": "{password}",
			"PGDATABASE": "{database}",
		}
	}

	return map[string]string{
		"MYSQL_HOST": "{host}", "MYSQL_TCP_PORT": "{port}", "MYSQL_USER": "{user}", "MYSQL_PWD": "{password}",
		"MYSQL_DATABASE": "{database}",
	}
}

// sqlClient says how a shell loads a file into a database.
type sqlClient struct {
	debianPackage, command string
	// countTables is the query for the number of tables.
	countTables string
	// sedScript rewrites the parts of a dump that this server or account does not accept.
	sedScript string
	// undoCommand removes what a failed file has created. It is "" if the file is loaded in one transaction.
	undoCommand string

	// plainCommand is like command, but begins no transaction.
	plainCommand string
	// migrationSedScript replaces sedScript for migrations, unless it is "".
	migrationSedScript string
	// listTables is the query for the names of all tables, and historyTable records the applied migrations.
	listTables, historyTable string
}

const (
	ownTables      = " FROM information_schema.tables WHERE table_schema = database()"
	mariadbCommand = `mariadb -N --default-character-set=utf8mb4 -u "$MYSQL_USER" "$MYSQL_DATABASE"`
)

// terminateUse is a sed command that adds the semicolon that MariaDB's client does not require after USE. It stops at the
// first quote, because a later line may belong to a text.
const terminateUse = `0,/[\x22\x27]/s/^(\s*use\s+[^ ;]+)\s*$/\1;/I`

var sqlClients = map[Service]sqlClient{
	PostgreSQL: {
		debianPackage: "postgresql-client",
		command:       "psql -qtA --single-transaction -v ON_ERROR_STOP=1 -f -",
		countTables:   "SELECT count(*) FROM pg_stat_user_tables",
		sedScript:     `/^.c(onnect)? |^SET transaction_timeout/d`,
		plainCommand:  "psql -qtA -v ON_ERROR_STOP=1",
		listTables:    "SELECT relname FROM pg_stat_user_tables",
		historyTable:  "public.roboconf_migrations",

		migrationSedScript: `/^\\c(onnect)? |^SET transaction_timeout/d`,
	},
	MariaDB: {
		debianPackage: "mariadb-client-core",
		command:       mariadbCommand,
		plainCommand:  mariadbCommand,
		listTables:    "SELECT table_name" + ownTables,
		historyTable:  "roboconf_migrations",
		countTables:   "SELECT count(*)" + ownTables,
		sedScript: `s/utf8mb4_0900_ai_ci/utf8mb4_unicode_ci/g; s/^(create|drop) schema/\1 database/I; ` +
			`s/((table|exists|into|references) +)\x60[^\x60]+\x60\./\1/I; ` + terminateUse,
		undoCommand: `echo "SELECT table_type, table_name` + ownTables + `" | sql | ` +
			`sed -E "s/^(BASE )?(.*)\t(.*)/SET foreign_key_checks = 0; DROP \2 \x60\3\x60;/" | sql`,
	},
}

// These patterns match the statements about databases and accounts, which already exist. skippedStatements also matches
// those about tables that do not exist yet.
const (
	databaseStatements = `(create|drop|alter)\s+(database|user|role)\s|`
	accountStatements  = `use\s+\S+\s*;|grant .* on .* to |flush privileges|alter .* owner to `
	skippedStatements  = databaseStatements + `drop table |` + accountStatements
)

// SchemaDockerfile returns the Dockerfile of SchemaProcess. A single file is only loaded into a database without
// tables, so a failure must leave no table behind.
func (n Need) SchemaDockerfile(r debian.Release) (string, error) {
	if n.HasMigrations() {
		return n.migrationsDockerfile(r)
	}

	c := sqlClients[n.Service]
	script := []string{
		"sql() { " + c.command + "; }",
		`tables=$(echo "` + c.countTables + `" | sql) || exit`,
		`[ "$tables" = 0 ] || { echo "nothing is loaded, because the database has tables"; exit 0; }`,
		`sed -E -e "1s/^\xEF\xBB\xBF//; ` + c.sedScript + `" \`,
		`  -e "/^\s*(` + skippedStatements + `)/I{:a; /;/!{\$d; N; s/\n(\s*create table)/;\1/I; ba}; s/[^;]*;//}" \`,
		`  schema.sql | sql >/dev/null && exit`,
	}

	if c.undoCommand != "" {
		script = append(script, c.undoCommand, "exit 1")
	}

	const title = "This fills a database that has no tables"
	return renderDockerfile(title, r, []Stage{{From: r.Image(), Fallback: []string{}, Steps: []Step{
		Apt(c.debianPackage), AsAppUser(),
		Comment("Statements about databases and accounts are left out."),
		WriteFile("load.sh", script...), Copy(n.Schema, "schema.sql"),
		instruction("CMD %s", jsonArray([]string{"sh", "load.sh"})),
	}}})
}
