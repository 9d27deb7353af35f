package tui_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// A new user creates a model from the project that `roboconf new` writes: nginx in front of two workers, which need
// Redis and PostgreSQL. The user makes typical mistakes, runs the model, renames a component in the meantime, loses
// the machine of the database, reads the explanation, heals the machine and undoes the rename. Then the user repeats
// the second half.
func TestStoryOfANewUser(t *testing.T) {
	t.Parallel()

	for _, size := range seed.Sample([][2]int{{80, 24}, {160, 50}}, 2) {
		t.Run(fmt.Sprintf("%dx%d", size[0], size[1]), func(t *testing.T) {
			p := sit(t, "hello", size[0], size[1])
			p.writesTheGraph()
			p.writesTheInstances()
			p.Keys("f5")
			p.allStarted()

			for range 2 {
				p.renamesWhileItRuns()
				p.losesTheDatabase()
				p.takesTheRenameBack()
			}
		})
	}
}

func (p *driver) writesTheGraph() {
	p.t.Helper()

	p.command("", mainGraph)
	p.Keys("ctrl+a", "delete")

	p.typesLines(
		"VM {", "installer: target;", "children: Nginx, Worker, Redis, PostgreSQL;", "}", "",
		// a typing error
		"Nginx {", "installer: script;", "exports: ip, port = 80;", "imports: Worker.ip, Worker.prot;", "}", "",
		"Worker {", "installer: script;", "exports: ip, port = 3000;",
		"imports: Redis.ip, Redis.port, PostgreSQL.ip, PostgreSQL.port;", "}", "",
		"Redis {", "installer: script", "exports: ip, port = 6379;", "}", "", // a missing semicolon
		"PostgreSQL {", "installer: script;", "exports: ip, port = 5432;", "}",
	)
}

// fixesMistakes selects each problem with F8 and applies the first quick fix with F7, until only hints are left.
func (p *driver) fixesMistakes() {
	p.t.Helper()

	for range 30 {
		if !slices.ContainsFunc(p.ws.Snapshot().Problems, func(f diag.Problem) bool { return f.Level() != diag.Hint }) {
			return
		}

		p.Keys("f8", "f7")

		if strings.Contains(p.Screen(), "Quick fix") {
			p.Keys("enter")
		}
	}

	p.t.Errorf("still wrong:\n%s", p.Screen())
}

// typesLines types text as a user does: the editor adds indentation and closing brackets.
func (p *driver) typesLines(lines ...string) {
	p.t.Helper()
	for i, line := range lines {
		if i > 0 {
			p.Keys("enter")
		}
		p.Type(line)
		p.Keys("esc")
	}
}

func (p *driver) writesTheInstances() {
	p.t.Helper()

	p.command("", "instances/model.instances")
	p.Keys("ctrl+a", "delete")

	p.typesLines(
		"instance of VM {", "name: front;", "instance of Nginx {", "name: nginx;", "}", "}", "",
		"instance of VM {", "name: work;", "count: 2;", "instance of Worker {", "name: worker;", "}", "}", "",
		"instance of VM {", "name: back;", "instance of Redis {", "name: redis;",
		"}", "instance of PostgreSQL {", "name: postgresql;", "}", "}",
	)

	p.fixesMistakes()
}

func (p *driver) allStarted() {
	p.t.Helper()
	p.WaitRest()
	for _, s := range p.statuses() {
		if s.State != lifecycle.DeployedStarted {
			p.t.Errorf("%s is %v\n%s", s.Path, s.State, p.Screen())
		}
	}
}

// renamesWhileItRuns renames the workers and applies the change to the run.
func (p *driver) renamesWhileItRuns() {
	p.t.Helper()

	p.goTo(mainGraph, "Worker {")
	p.Keys("f2")
	p.Type("Api")
	p.Keys("enter")
	p.See("Worker is now called Api")
	p.applies("was Worker, is Api")
}

// applies applies the files to the run. The plan is shown first, and everything is started at the end.
func (p *driver) applies(step string) {
	p.t.Helper()

	p.Keys("f5")
	p.See("Apply the difference to the run?", step)
	p.frame("new-user-apply")
	p.Keys("y")
	p.allStarted()
	p.See("applied")
}

// losesTheDatabase crashes its machine, asks why the workers do not run, and heals it.
func (p *driver) losesTheDatabase() {
	p.t.Helper()

	p.choose("/back")
	p.Keys("!", "k")
	p.WaitRest()
	p.choose("/work1/worker")
	p.Keys("w")
	p.See("/back", "unreachable")
	p.frame("new-user-why")
	p.Keys("esc")
	p.choose("/back")
	p.Keys("!", "h")
	p.allStarted()
}

func (p *driver) takesTheRenameBack() {
	p.t.Helper()
	p.Keys("ctrl+k", "u")
	p.See("undone")
	p.applies("was Api, is Worker")
}
