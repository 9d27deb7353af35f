package sequence

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// The services of the project.
const (
	Web    = "web"
	Worker = "worker"
	Job    = "migrate"
)

// The files that the programs use. All but ValuesFile are relative to the project.
const (
	ValuesFile    = "/tmp/values"  // in the container of Web and Worker: their variable VALUES
	MigrationsDir = "migrations"   // the job counts its files
	RunsFile      = "control/runs" // the job appends "begin" and "end", each with VALUES and that count
	FailFile      = "control/fail" // the job fails if it exists
)

// The variables in .env.
const (
	sharedVariable = "SHARED"
	webVariable    = "WEB"
	jobVariable    = "JOB"
)

const composeFile = `services:
  web:
    image: busybox
    command: [sh, -c, 'echo $$VALUES >/tmp/values; exec sleep 86400']
    environment: {VALUES: "${SHARED}-${WEB}"}
    stop_grace_period: 1s
    depends_on:
      migrate: {condition: service_completed_successfully}
  worker:
    image: busybox
    command: [sh, -c, 'echo $$VALUES >/tmp/values; exec sleep 86400']
    environment: {VALUES: "${SHARED}"}
    stop_grace_period: 1s
  migrate:
    image: busybox
    command:
      - sh
      - -c
      - >-
        run="$$VALUES $$(ls /m | wc -l)"; echo begin $$run >>/control/runs; sleep 1;
        test ! -e /control/fail && echo end $$run >>/control/runs
    environment: {VALUES: "${SHARED}-${JOB}"}
    volumes: ["./migrations:/m:ro", "./control:/control"]
    stop_grace_period: 1s
`

// variables is the content of .env.
type variables struct{ shared, web, job int }

// valuesOf returns the variable VALUES of a service.
func (v variables) valuesOf(service string) string {
	switch service {
	case Web:
		return fmt.Sprintf("%d-%d", v.shared, v.web)
	case Job:
		return fmt.Sprintf("%d-%d", v.shared, v.job)
	default:
		return fmt.Sprint(v.shared)
	}
}

// Project is the folder that the sequences edit.
type Project struct {
	t   testing.TB
	dir string

	variables, previous variables
	lastValue           int
	migrations          int
}

// NewProject writes the Compose project into a folder. The caller converts it to a model.
func NewProject(t testing.TB, dir string) *Project {
	p := &Project{t: t, dir: dir}
	p.write("compose.yaml", composeFile)
	p.write(RunsFile, "")
	p.writeVariables()
	p.addMigration()

	return p
}

func (p *Project) write(name, text string) {
	p.t.Helper()

	file := filepath.Join(p.dir, name)
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		p.t.Fatal(err)
	}

	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		p.t.Fatal(err)
	}
}

func (p *Project) writeVariables() {
	v := p.variables
	p.write(".env", fmt.Sprintf("%s=%d\n%s=%d\n%s=%d\n",
		sharedVariable, v.shared, webVariable, v.web, jobVariable, v.job))
}

func (p *Project) setVariable(name string) {
	p.previous = p.variables
	p.lastValue++

	switch name {
	case sharedVariable:
		p.variables.shared = p.lastValue
	case webVariable:
		p.variables.web = p.lastValue
	case jobVariable:
		p.variables.job = p.lastValue
	}

	p.writeVariables()
}

func (p *Project) undoEdit() {
	p.variables, p.previous = p.previous, p.variables
	p.writeVariables()
}

func (p *Project) addMigration() {
	p.migrations++
	p.write(fmt.Sprintf("%s/%03d.sql", MigrationsDir, p.migrations), "SELECT 1;\n")
}

func (p *Project) repairJob() {
	if err := os.Remove(filepath.Join(p.dir, FailFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		p.t.Fatal(err)
	}
}

// runs returns the lines of RunsFile.
func (p *Project) runs() []string {
	text, err := os.ReadFile(filepath.Join(p.dir, RunsFile))
	if err != nil {
		p.t.Fatal(err)
	}

	return strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' })
}
