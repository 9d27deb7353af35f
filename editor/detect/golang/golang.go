// Package golang describes projects in Go.
package golang

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

// Language recognises a module or a workspace.
var Language = detect.Language{
	Name:      "Go",
	Manifests: []string{goMod, goWork},
	Programs:  []string{"go"},
	Describe:  Describe,
	Tools:     tools,
}

// drivers maps module paths, without a major version, to the services that the modules connect to.
var drivers = map[string]detect.Service{
	"github.com/lib/pq": detect.PostgreSQL, "github.com/jackc/pgx": detect.PostgreSQL,
	"gorm.io/driver/postgres": detect.PostgreSQL, "github.com/go-pg/pg": detect.PostgreSQL,
	"github.com/uptrace/bun/driver/pgdriver": detect.PostgreSQL,
	"github.com/go-sql-driver/mysql":         detect.MariaDB, "gorm.io/driver/mysql": detect.MariaDB,
	"github.com/redis/go-redis": detect.Redis, "github.com/go-redis/redis": detect.Redis,
	"github.com/gomodule/redigo": detect.Redis, "github.com/redis/rueidis": detect.Redis,
	"github.com/hibiken/asynq":       detect.Redis,
	"github.com/bradfitz/gomemcache": detect.Memcached, "go.mongodb.org/mongo-driver": detect.MongoDB,
	"github.com/rabbitmq/amqp091-go": detect.RabbitMQ, "github.com/streadway/amqp": detect.RabbitMQ,
}

// Describe describes a module, a workspace, or Go files without either.
func Describe(p *detect.Project) *detect.Description {
	w := readWorkspace(p)
	v := chooseVersion(p, w)

	programs := findPrograms(p, w)
	if len(programs) == 0 {
		p.Fail(detect.Place{File: p.Manifest},
			"no package is a program, with package main and func main; a library cannot be started")
		return nil
	}

	all := programs
	web := cmp.Or(p.Start, p.Processes[detect.WebProcess])
	outputs, runsGo := findNamedOutputs(p, programs, p.Commands()...)
	d := &detect.Description{Summary: []string{"Go " + v.name()}, Installs: true}
	// A main program must be chosen unless the user's commands already name all that runs.
	webOutputs, _ := findNamedOutputs(p, programs, web)
	needsWebProgram := web != "" || !p.HasProcess()
	if len(outputs) == 0 || (needsWebProgram && len(webOutputs) == 0) {
		unnamed := slices.DeleteFunc(slices.Clone(programs), func(pr program) bool {
			return slices.ContainsFunc(outputs, func(o buildOutput) bool { return o.program == pr })
		})
		mayPreferUnnamed := len(unnamed) > 0 && programs[0].serves != surely
		if mayPreferUnnamed || slices.Contains(unnamed, programs[0]) {
			programs = unnamed
		}

		names := make([]string, len(programs))
		for n, program := range programs {
			names[n] = program.name
		}

		chosen := programs[slices.Index(names, p.ChooseApp(detect.Place{File: p.Manifest}, names))]
		main := buildOutput{chosen, cmp.Or(expectedOutputFile(p), "bin/"+chosen.name)}
		if !slices.Contains(outputs, main) {
			outputs = slices.Insert(outputs, 0, main)
		}

		d.Start = detect.Line("%s", path.Join(detect.AppDir, main.file))
		d.Worker = chosen.serves == never
	}

	d.PortIsAddress = !p.EarlierModel && expectsAddressInPort(p, d)
	proposeServices(p, w, d)
	outputs = useTools(p, w, d, all, outputs)
	d.Stages = buildStages(p, w, v, outputs, runsGo)
	d.Development = describeTests(p, w, d.Stages[0])

	return d
}

// proposeServices adds the services of the direct dependencies. A program that also has SQLite needs no other database.
func proposeServices(p *detect.Project, w workspace, d *detect.Description) {
	for _, m := range p.Search(gormDialect, ".go") { // GORM 1 brings the drivers itself
		if service, err := detect.ServiceNamed(m.Groups[1]); err == nil {
			d.NeedOneDatabase(detect.Need{Service: service, Driver: strings.Trim(m.Groups[0], `"`), At: m.At}, false)
		}
	}

	for _, name := range slices.Sorted(maps.Keys(drivers)) {
		if len(w.modules) == 0 && importsModule(p, name) { // go mod tidy will add the module
			w.requires = append(w.requires, requirement{path: name, at: detect.Place{File: p.Manifest}})
		}
	}

	embedded := slices.ContainsFunc(w.requires, func(r requirement) bool {
		return r.direct && strings.Contains(r.path, "sqlite")
	})
	for _, r := range w.requires {
		if service, known := drivers[r.path]; known && (r.direct || importsModule(p, r.path)) {
			d.NeedOneDatabase(detect.Need{Service: service, Driver: r.path, At: r.at}, embedded)
		}

		if r.path == "github.com/lib/pq" { // unlike other drivers, it requires TLS by default
			d.Variables = map[detect.Service]map[string]string{detect.PostgreSQL: {"PGSSLMODE": "disable"}}
		}
	}

	usesMySQL := slices.ContainsFunc(d.Needs, func(n detect.Need) bool { return n.Service == detect.MariaDB })
	if usesMySQL && !p.EarlierModel && len(p.Search(parsesURL, ".go")) == 0 {
		if d.Variables == nil {
			d.Variables = map[detect.Service]map[string]string{}
		}
		d.Variables[detect.MariaDB] = map[string]string{"DATABASE_URL": mysqlDSN}
	}
}

// mysqlDSN is the form of address that the MySQL driver takes in place of a URL (its README, "DSN").
const mysqlDSN = "{user}:{password}@tcp({host}:{port})/{database}?parseTime=true"

// parsesURL matches code that converts a URL for that driver itself.
var parsesURL = regexp.MustCompile(`\b(db)?url\.Parse\(.*(?i:db|database|dsn|mysql)`)

var gormDialect = regexp.MustCompile(`"github\.com/jinzhu/gorm/dialects/(\w+)"`)

// importsModule reports whether the code imports a module. The mark in go.mod is not enough, because go get marks a
// module as indirect until go mod tidy has run.
func importsModule(p *detect.Project, module string) bool {
	return len(p.Search(regexp.MustCompile(`"`+regexp.QuoteMeta(module)+`["/]`), ".go")) > 0
}

var hostedImport = regexp.MustCompile(`(?m)^(?:import)?\s(?:[\w.]+ )?"(\w+\.\w+/[\w.-]+/[\w.-]+)(?:/([\w./-]+))?"$`)

// guessModulePath returns the path under which a project without go.mod imports its own packages. With any other path,
// the build would download these packages and ignore their files.
func guessModulePath(p *detect.Project) string {
	var ownPaths, foreignPaths []string
	for _, m := range p.Search(hostedImport, ".go") {
		if m.Groups[2] != "" && p.HasDir(m.Groups[2]) && path.Dir(m.At.File) != m.Groups[2] {
			ownPaths = append(ownPaths, m.Groups[1])
		} else {
			foreignPaths = append(foreignPaths, m.Groups[1])
		}
	}

	ownPaths = slices.DeleteFunc(ownPaths, func(name string) bool { return slices.Contains(foreignPaths, name) })
	return append(ownPaths, "app")[0]
}

// buildOutput is a program with the file that it is built into.
type buildOutput struct {
	program
	file string
}

var wordPattern = regexp.MustCompile(`[\w./-]+`)

// findNamedOutputs returns the programs that the command lines name, directly or in their scripts, and whether they
// call go itself. A bare name is built into bin, as in Heroku's buildpack.
func findNamedOutputs(p *detect.Project, programs []program, lines ...string) (outputs []buildOutput, runsGo bool) {
	for _, w := range wordPattern.FindAllString(strings.Join(lines, " "), -1) {
		name := path.Clean(w)
		isScript := strings.HasSuffix(name, ".sh") || (path.Ext(name) == "" && p.Interpreter(name) != "")
		if isScript {
			lines = append(lines, p.Text(name))
		}
	}

	for _, w := range programWords(strings.Join(lines, "\n")) {
		runsGo = runsGo || w == "go"
		at := slices.IndexFunc(programs, func(pr program) bool { return pr.name == path.Base(w) })
		file := outputFileFor(p, w)
		if at >= 0 && file != "" && !slices.Contains(outputs, buildOutput{programs[at], file}) {
			outputs = append(outputs, buildOutput{programs[at], file})
		}
	}

	return outputs, runsGo
}

// commandStart matches the program of each command of a script.
var commandStart = regexp.MustCompile(`(?m)(?:^|[;&|(]|-c ["'])\s*(?:(?:\w+=\S*|exec|env|then|do)\s+)*([\w./-]+)`)

func programWords(script string) (words []string) {
	for _, m := range commandStart.FindAllStringSubmatch(script, -1) {
		words = append(words, m[1])
	}
	return words
}

// outputFileFor returns the file in the program's folder that a word of a command runs, or "" if the build cannot write
// that file.
func outputFileFor(p *detect.Project, word string) string {
	file := path.Clean(strings.TrimPrefix(word, detect.AppDir+"/"))
	if !strings.Contains(word, "/") {
		file = "bin/" + word
	}

	isOutside := path.IsAbs(file) || strings.HasPrefix(file, "..")
	if isOutside || file == "." || p.HasDir(file) {
		return ""
	}

	return file
}

// expectedOutputFile returns the file that the first command expects from the build, such as ./out, or "" if there is
// none.
func expectedOutputFile(p *detect.Project) string {
	words := programWords(strings.Join(p.Commands(), "\n"))
	if len(words) == 0 || !p.HasProcess() ||
		slices.Contains(strings.Fields("go sh bash cd echo set export"), words[0]) {
		return ""
	}

	if file := outputFileFor(p, words[0]); p.Interpreter(file) == "" && !strings.HasSuffix(file, ".sh") {
		return file
	}

	return ""
}

// buildStages returns a stage that compiles and a stage that runs. If a command calls go, the first stage is the image.
func buildStages(p *detect.Project, w workspace, v version, outputs []buildOutput, runsGo bool) []detect.Stage {
	flags := ""
	vendored := p.Has("vendor/modules.txt")
	needsSums := !vendored && !w.isWorkspace && len(w.requires) > 0
	if needsSums && !p.Has("go.sum") {
		p.Note(detect.Place{File: goMod},
			"go.sum is missing, so the modules are not pinned to their content; run go mod tidy, and commit it")
		flags = " -mod=mod"
	}

	var compile []string
	var copies []detect.Step

	if len(w.modules) == 0 {
		compile = []string{detect.Line("go mod init %s", guessModulePath(p)), "go mod tidy"}
	}

	for _, o := range outputs {
		compile = append(compile,
			detect.Line("go build"+flags+" -o %s %s", o.file, strings.TrimSuffix("./"+o.dir, "/.")))
		copies = append(copies, detect.CopyFrom("build", path.Join(detect.AppDir, o.file), o.file))
	}

	downloadsModules := !vendored && len(w.requires) > 0
	build := detect.Stage{
		From:     fmt.Sprintf("golang:%s-%s", v.name(), v.debianRelease(p.Debian).Codename()),
		Name:     "build",
		Fallback: []string{"golang-go", "gcc", "git", "libc6-dev"},
		Steps: []detect.Step{
			detect.If(runsGo, detect.AsAppUser()),
			detect.If(!runsGo, detect.AsBuilder()),
			detect.Env("GOTOOLCHAIN", "auto"),
			detect.If(downloadsModules, detect.CopyInPlace(w.manifests...), detect.Run("go mod download")),
			detect.Copy(".", "."),
			detect.RunCached("/root/.cache/go-build", compile...),
		},
	}

	bin := detect.Path(detect.AppDir + "/bin")

	if runsGo {
		p.Note(p.Find("Procfile", "go "),
			"a command calls go, so the image keeps the compiler; for a small one, call %s",
			outputs[0].file)
		build.Name = ""
		build.Steps = append(build.Steps[:len(build.Steps)-1], detect.Run(compile...), bin)
		return []detect.Stage{build}
	}

	return []detect.Stage{build, {From: v.debianRelease(p.Debian).Image(), Fallback: []string{}, Steps: []detect.Step{
		detect.Apt("ca-certificates", "tzdata"), detect.AsAppUser(),
		detect.Comment("The program may read templates and other files of the project."),
		detect.Copy(".", "."), detect.Steps(copies...), bin,
	}}}
}
