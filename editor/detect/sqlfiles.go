package detect

import (
	"cmp"
	_ "embed"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/debian"
)

// sqlTool is a tool whose migrations are numbered SQL files. SchemaProcess applies these files without the tool.
type sqlTool struct {
	name string
	// downMarker matches the line in lower case after which a file undoes its changes. It is "" if the tool has separate
	// files for that. The pattern must suit both Go and awk.
	downMarker string
	// call matches the code with which a program applies the files itself.
	call string
}

var sqlTools = []sqlTool{
	{"goose", `-- *[+]goose +down`, `goose\.(Up|Run|NewProvider)`},
	{"golang-migrate", "", `\bmigrate\.New\w*\(`},
	{"dbmate", `-- *migrate:down`, `dbmate\.New\(`},
	{"sql-migrate", `-- *[+]migrate +down`, `\bmigrate\.Exec\w*\(`},
	{"tern", `---- create above / drop below`, `\bmigrate\.NewMigrator`},
	{"Postgrator", "", `new Postgrator\(`},
	{"Flyway", "", `Flyway\.configure\(`},
	{"plain SQL", "", `go:embed .*\.sql|postgres-migrations`},
}

// Files without a tool mark their sections with plain comments. plainDownMarker only counts after upMarker, because
// it also heads the notes on how to undo a file by hand.
const (
	upMarker        = `^ *--+ *(([+][a-z]+ +|migrate:)up.*|up( migration)?[ :-]*)$`
	plainDownMarker = `^ *--+ *(down|rollback)( migration)?[ :-]*$`
)

// joinSQLTools returns a pattern that matches what one field of any entry of sqlTools matches.
func joinSQLTools(field func(sqlTool) string) string {
	var patterns []string
	for _, t := range sqlTools {
		if field(t) != "" {
			patterns = append(patterns, field(t))
		}
	}
	return strings.Join(patterns, "|")
}

var (
	// numberedSQL matches a migration, which is a file or a folder with a number. Its group is the folder of all of them.
	numberedSQL = regexp.MustCompile(`^(.+?)/V?\d[^/]*(?:/up|/migration)?\.sql$`)
	// notMigrations matches the folders whose numbered files are something else.
	notMigrations = regexp.MustCompile(`(?i)(^|/)(\.[^/]+|vendor|node_modules|tests?|testdata|fixtures?|seeds?|queries|` +
		`examples?|docs?|backups?|down|rollbacks?|sqlite3?|clickhouse|supabase)(/|$)`)
	sqlToolCall = regexp.MustCompile(joinSQLTools(func(t sqlTool) string { return t.call }))
	// manualProgram matches the files of programs that developers run by hand.
	manualProgram = regexp.MustCompile(`(^|/)(scripts?|tools?|cmd/\w*(migrat|seed|db)[\w-]*)/`)
	readsFiles    = regexp.MustCompile(`(?i)readdir|listdir|glob|go:embed|\.iterdir|DirFS|scandir`)
	seedSQL       = regexp.MustCompile(`(?i)(^|/)seeds?([_-]?data)?\.sql$`)
)

// findMigrationFolder returns the folder with the numbered SQL files that create the tables, or "" if there is none.
func (p *Project) findMigrationFolder(s Service) string {
	folders := map[string]bool{}
	for _, name := range p.Files {
		if !strings.HasSuffix(name, ".sql") {
			continue
		}

		m := numberedSQL.FindStringSubmatch(name)
		if m == nil || notMigrations.MatchString(m[1]) {
			continue
		}

		isForeign := s != "" && foreignSyntax[s].MatchString(p.Code(name))
		folders[m[1]] = folders[m[1]] || (createTable.MatchString(p.Code(name)) && !isForeign)
	}

	var names []string
	for _, dir := range slices.Sorted(maps.Keys(folders)) {
		if folders[dir] {
			names = append(names, dir)
		} else if path.Base(dir) == "migrations" {
			p.Note(Place{File: dir}, "these SQL files are not applied, because they create no tables in this database; "+
				"to apply them, write into a Procfile: release: COMMAND")
		}
	}

	if len(names) == 0 {
		return ""
	}

	chosen := names[max(0, slices.IndexFunc(names, func(name string) bool { return strings.Contains(name, "migrat") }))]
	for _, other := range names {
		if other != chosen {
			p.Note(Place{File: other}, "these SQL files are not applied, because %s has migrations too; "+
				"to apply both, write into a Procfile: release: COMMAND", chosen)
		}
	}

	return chosen
}

// findApplier returns the line with which the program, or the server of a Compose file, applies the files of a folder.
func (p *Project) findApplier(dir string) (at Place, found bool) {
	name := regexp.QuoteMeta(path.Base(dir))
	if mounts := p.SearchActive(regexp.MustCompile(name+`/?:/docker-entrypoint-initdb`), ".yml", ".yaml"); len(mounts) > 0 {
		return mounts[0].At, true
	}

	suffixes := append([]string{".java", ".kt", ".php"}, sourceSuffixes...)
	namesFolder := p.SearchActive(regexp.MustCompile("[\"'`/]"+name+"[\"'`/]"), suffixes...)
	namesFolder = slices.DeleteFunc(namesFolder, func(m Match) bool { return !readsFiles.MatchString(p.Code(m.At.File)) })

	for _, m := range slices.Concat(p.Search(sqlToolCall, suffixes...), namesFolder) {
		if !manualProgram.MatchString(m.At.File) {
			return m.At, true
		}
	}

	return Place{}, false
}

// findSQLFiles returns what SchemaProcess loads into a database; see Need for the results. s is "" if the application
// has no database server.
func (p *Project) findSQLFiles(d *Description, s Service) (schema string, isShared bool) {
	dir := ""
	if d.migration == nil && !d.migratesItself {
		dir = p.findMigrationFolder(s)
	}

	if dir != "" {
		switch at, isApplied := p.findApplier(dir); {
		case isApplied:
			p.Note(at, "this seems to apply the migrations in %s, so no job does; "+
				"if they need a command, write into a Procfile: release: COMMAND", dir)
		case s == "" || p.OnlyProcfile:
			p.Warn(Place{File: dir}, "nothing applies these migrations; write into a Procfile: release: COMMAND")
		case p.EarlierModel:
			p.Note(Place{File: dir}, "nothing applies these migrations; to add a job for them, run roboconf init --reset")
		default:
			p.noteUnnumberedFiles(dir)
			return dir + "/", false
		}

		if !p.KeepsProcesses() {
			return "", false
		}
	}

	hasOtherWay := d.migratesItself || d.migration != nil
	if s == "" || (hasOtherWay && !p.KeepsProcesses()) {
		return "", false
	}

	return p.findSchema(d, s)
}

// noteUnnumberedFiles adds a finding for each SQL file in a folder of migrations that SchemaProcess does not apply.
func (p *Project) noteUnnumberedFiles(dir string) {
	for _, name := range p.filesBelow(dir) {
		isBeside := path.Dir(name) == dir && path.Ext(name) == ".sql"
		if isBeside && !numberedSQL.MatchString(name) && !seedSQL.MatchString(name) {
			p.Note(Place{File: name}, "it is not applied, because its name does not begin with a number")
		}
	}
}

// noteSeedFile adds a finding for an SQL file with seed data that SchemaProcess does not load.
func (p *Project) noteSeedFile(n Need) {
	at := slices.IndexFunc(p.Files, func(name string) bool {
		return seedSQL.MatchString(name) && name != n.Schema && !strings.Contains(name, "test")
	})
	if at >= 0 && n.Local == nil {
		p.Note(Place{File: p.Files[at]}, "the seed data is not loaded; to load it: roboconf exec %s <%s",
			n.Service, Line("%s", p.Files[at]))
	}
}

// HasMigrations reports whether Schema is a folder of migrations.
func (n Need) HasMigrations() bool { return strings.HasSuffix(n.Schema, "/") }

//go:embed migrate.sh
var migrateScript string

// migrationsDockerfile returns the Dockerfile of a SchemaProcess that applies a folder of migrations.
func (n Need) migrationsDockerfile(r debian.Release) (string, error) {
	c := sqlClients[n.Service]
	script := []string{
		Line("client=%s", c.plainCommand),
		Line("history=%s", c.historyTable),
		Line("list_tables=%s", c.listTables),
		Line("down_marker=%s", "^ *("+joinSQLTools(func(t sqlTool) string { return t.downMarker })+")"),
		Line("up_marker=%s", upMarker),
		Line("plain_down=%s", plainDownMarker),
		Line("skipped=%s", databaseStatements+accountStatements),
		Line("rewrite=%s", cmp.Or(c.migrationSedScript, c.sedScript)),
	}

	_, body, _ := strings.Cut(migrateScript, "\n\n") // the head only describes these variables
	script = append(script, strings.Split(strings.TrimSpace(strings.ReplaceAll(body, "\r", "")), "\n")...)

	const title = "This applies each new SQL file once, in the order of the numbers"
	return renderDockerfile(title, r, []Stage{{From: r.Image(), Fallback: []string{}, Steps: []Step{
		Apt(c.debianPackage), AsAppUser(), WriteFile("migrate.sh", script...),
		Copy(path.Clean(n.Schema), "migrations"),
		instruction("CMD %s", jsonArray([]string{"bash", "migrate.sh"})),
	}}})
}
