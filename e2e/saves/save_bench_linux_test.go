//go:build e2e

package saves

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e"
)

// program is a project in testdata.
type program struct {
	name, file string // the file has the word VERSION, with which the page begins
	copies     int    // of the web process; the peers have one, and no balancer
	method     string // of the second visitor
	// The commands for a shell in the image. A program with a migration has a database.
	compile, migrate, start string
}

var programs = []program{
	{
		name: "tutorial", file: "app.py", copies: 2, method: http.MethodGet,
		migrate: "python app.py", start: "gunicorn app:app",
	},
	{name: "express", file: "server.js", copies: 1, method: http.MethodPost, start: "node server.js"},
	{
		name: "go", file: "main.go", copies: 1, method: http.MethodPost,
		compile: "go build -o bin/shop .", start: "bin/shop",
	},
}

// arm is one way to bring a save to the page. start runs the program, and returns what the user does after each save.
type arm struct {
	name  string
	start func(program, project) (afterSave func())
}

const ours = "roboconf"

// BenchmarkSave measures the time from a save to the new page at the published port, under a steady load. All arms use
// the Dockerfile of init. The limits are 1.3 times the restart by hand or 150 ms more, and half the time of Compose;
// for Go, the time of Compose.
func BenchmarkSave(b *testing.B) {
	for _, c := range programs {
		b.Run(c.name, func(b *testing.B) {
			b.Run("small", func(b *testing.B) { c.compare(b, 0) })
			b.Run("50000", func(b *testing.B) { c.compare(b, 50_000) })
		})
	}
}

func (c program) compare(b *testing.B, files int) {
	e2e.Compose.Require(b)
	p := newProject(b)
	p.must(os.CopyFS(p.dir, os.DirFS(filepath.Join("testdata", c.name))))
	for i := range files {
		p.write(fmt.Sprintf("content/%d/%d/%d.txt", i/1000, i/25, i), strings.Repeat(fmt.Sprintln(i), 100))
	}

	p.generate(c.copies)
	arms := []arm{{"hand", program.byHand}, {"compose", program.composeWatch}, {ours, program.upWatch}}
	if c.compile != "" {
		arms = slices.Insert(arms, 1, arm{"docker", program.buildAndRun})
	}

	source := p.read(c.file)
	medians := map[string]float64{}
	for _, a := range arms {
		b.Run(a.name, func(b *testing.B) {
			p := p
			p.t = b
			p.write(c.file, source)
			median, load := c.measure(b, p, a.start(c, p))

			if a.name != ours {
				medians[a.name] = median
				return
			}

			p.wantNoFailure(load)

			for peer, theirs := range medians {
				b.ReportMetric(median/theirs, "x-"+peer)
			}

			if hand, measured := medians["hand"]; measured {
				b.ReportMetric(max(1.3*hand, hand+150), "hand-limit-ms")
			}
		})
	}
}

// measure returns the median in milliseconds. The time of the first save is left out, because it fills caches.
func (c program) measure(b *testing.B, p project, afterSave func()) (median float64, load *visitors) {
	p.awaitPage("200 VERSION")

	source := p.read(c.file)
	saves := 0
	load = p.visit(c.method)
	save := func() float64 {
		load.awaitRequests(b, 150) // over a second, so the last save has no more effect
		saves++

		version := fmt.Sprint(p.name, b.Name(), saves, ".") // no cache has it
		from := load.pages.Revision()
		began := time.Now()
		p.write(c.file, strings.Replace(source, "VERSION", version, 1))
		afterSave()
		load.pages.For(b, from, "the new page", func(page string) bool {
			return strings.HasPrefix(page, "200 "+version)
		})

		return time.Since(began).Seconds() * 1000
	}

	save()
	var times []float64
	for b.Loop() {
		times = append(times, save())
	}

	slices.Sort(times)
	median = (times[len(times)/2] + times[(len(times)-1)/2]) / 2
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(median, "median-ms")
	b.ReportMetric(slices.Max(times), "max-ms")
	b.ReportMetric(float64(len(load.failures())), "failed")
	b.ReportMetric(float64(len(load.pages.Since(0))), "requests")

	return median, load
}

func (c program) upWatch(p project) func() {
	p.run("roboconf", "up", "--until", "started") // a first build may take longer than a test waits for a line
	p.watch()
	p.wantPage("200 VERSION")
	return func() {}
}

// byHand types into a shell that is already open in a container, so no call of the engine is measured.
func (c program) byHand(p project) func() {
	stage := ""
	line := fmt.Sprintf("cp /saved/%s .", c.file)
	if c.compile != "" {
		stage = "build"
		line = line + "; " + c.compile
	}

	cmd := p.command("docker", append(c.compose(p, stage),
		"run", "--rm", "-T", "--service-ports", "--volume", p.dir+":/saved:ro", "web", "bash")...)
	keys, err := cmd.StdinPipe()
	p.must(err)
	p.start(cmd)
	p.t.Cleanup(func() { _ = keys.Close() }) // the shell ends

	enter := func(line string) {
		_, err := fmt.Fprintln(keys, line)
		p.must(err)
	}

	enter(c.start + " &")
	return func() { enter(line + "; kill $!; wait $!; " + c.start + " &") }
}

func (c program) buildAndRun(p project) func() {
	c.compose(p, "")
	tag := p.name + "-web"
	run := func() {
		p.run("docker", "run", "--detach", "--name", tag, "--env=PORT=8000",
			fmt.Sprintf("--publish=127.0.0.1:%d:8000", p.port), tag)
	}

	run()
	p.t.Cleanup(func() { p.run("docker", "rm", "--force", tag) })

	return func() {
		p.run("docker", "build", "--file=roboconf/Dockerfile", "--label", p.name, "--tag", tag, ".")
		p.run("docker", "rm", "--force", tag)
		run()
	}
}

func (c program) composeWatch(p project) func() {
	p.start(p.command("docker", append(c.compose(p, ""), "watch")...)).await(0, "Watch enabled")
	return func() {}
}

// Without init, Node.js would ignore SIGTERM as process 1, and each restart would take 10 s. With the user of the
// image, a sync fails on older engines: "getent unable to find entry".
const (
	webService = `volumes: {cache: {}}
services:
  web:
    build: {context: %[1]s, dockerfile: roboconf/Dockerfile, target: %[2]q, labels: [%[1]s]}
    init: true
    user: root
    volumes: ["cache:/root/.cache"]
    ports: ["127.0.0.1:%[3]d:8000"]
    environment: [PORT=8000, "DATABASE_URL=postgresql://postgres:secret@db/postgres"]
    develop:
      watch: [{path: %[1]s, %[4]s}]
`
	databaseService = `  db:
    image: postgres:17
    environment: [POSTGRES_PASSWORD=secret]
    healthcheck: {test: pg_isready -h db, start_period: 2m, interval: 5s}
`
)

// compose writes a Compose file beside the project, builds a stage of the image, and prepares the database. It returns
// the first arguments of docker.
func (c program) compose(p project, stage string) []string {
	action := "action: sync+restart, target: /app"
	if c.compile != "" {
		action = "action: rebuild"
	}

	text := fmt.Sprintf(webService, p.name, stage, p.port, action)
	if c.migrate != "" {
		text += databaseService
	}

	p.write("../compose.yaml", text)
	p.write(".dockerignore", ".git\nroboconf\n")

	args := []string{"compose", "--file=../compose.yaml"}
	run := func(line string) { p.run("docker", slices.Concat(args, strings.Fields(line))...) }
	p.t.Cleanup(func() {
		run("down --volumes --remove-orphans")
		p.run("docker", "image", "prune", "--force", "--filter=label="+p.name)
		p.must(os.Remove(p.path(".dockerignore")))
	})

	run("build")

	if stage != "" { // this fills the cache of the compiler
		run("run --rm -T web " + c.compile)
	}

	if c.migrate != "" {
		run("up --wait db")
		run("run --rm -T web " + c.migrate)
	}

	return args
}
