//go:build e2e

package saves

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/testing/seed"
)

const savedLine = `saved .+: .* in [\d.]+ s`

// developer changes a project at random, while visitors use it.
type developer struct {
	project
	watcher *background
	random  *rand.Rand
	load    *visitors
}

// saveAtRandom makes changes to a project from init with two web processes. Only a broken file may fail a request.
func (p project) saveAtRandom(watcher *background, count int) {
	p.commit()
	p.run("git", "checkout", "--quiet", "-b", "other")

	d := &developer{project: p, watcher: watcher, random: seed.Rand(p.t), load: p.visit(http.MethodPost)}
	changes := []func(){d.save, d.save, d.saveByRename, d.rename, d.remove, d.switchBranch, d.breakProgram}
	var before map[string]int
	containers := p.containers("web")
	images := p.images()

	for i := range count {
		if i%len(changes) == 0 { // each kind occurs in a short run too
			d.random.Shuffle(len(changes), func(a, b int) { changes[a], changes[b] = changes[b], changes[a] })
		}

		changes[i%len(changes)]()
		d.checkEffect(count - i)

		if i == max(count/4, len(changes)) {
			before = d.usage()
		}
	}

	p.wantNoFailure(d.load)
	if now := p.containers("web"); len(now) != 2 || !slices.Equal(now, containers) {
		p.t.Fatalf("the containers were %q, and are %q", containers, now)
	}

	if now := p.images(); len(now) > len(images) {
		p.t.Errorf("the images were %q, and are %q", images, now)
	}

	for _, id := range containers {
		got := p.run("docker", "exec", id, "sh", "-c", "cd /app && "+listing)
		if want := p.run("sh", "-c", listing); got != want {
			p.t.Errorf("a container has\n%s\nand the project\n%s", got, want)
		}
	}

	for what, now := range d.usage() {
		p.t.Logf("%s: %d KiB, then %d KiB", what, before[what], now)
		if now > before[what]+slackKiB {
			p.t.Errorf("%s has grown from %d to %d KiB", what, before[what], now)
		}
	}
}

// listing prints the files with their digests, but not the model, and not what npm has written.
const listing = `find . \( -name .git -o -name roboconf -o -name node_modules -o -name package-lock.json \) -prune ` +
	`-o -type f -exec sha256sum {} + | LC_ALL=C sort -k 2`

// slackKiB covers logs and garbage. It is a fifth of what 150 changes save.
const (
	fileKiB  = 200
	slackKiB = 8 << 10
)

// checkEffect saves a new page, which must be served as soon as that is reported. A change may take several lines, and
// each names its first file. So the last file that is saved has a new name, which sorts first because left counts down.
// If that file gets a line of its own, the restart for the first one may already have taken it along.
func (d *developer) checkEffect(left int) {
	name := fmt.Sprintf("%04d.js", left)
	d.watcher.after(func() {
		d.write("server.js", server(http.StatusOK, name)+"//"+d.content())
		d.write(name, "")
	}, "saved "+name+`.*: (restarted .* in [\d.]+ s|no running service is affected)`)

	d.wantPage("200 " + name)

	if d.load == nil {
		d.run("roboconf", "status")
		d.load = d.visit(http.MethodPost)
	}
}

func (d *developer) content() string {
	return strings.Repeat(fmt.Sprintf("%016x", d.random.Uint64()), fileKiB<<10/16)
}

// freePath returns one of a few paths after it has removed what is in the way, so files and folders replace each other.
func (d *developer) freePath() string {
	names := []string{"a", "b c", "é.js"}
	name := "lib/" + names[d.random.IntN(len(names))]
	if d.random.IntN(3) > 0 {
		_ = os.Remove(d.path(name)) // a folder with files stays
		name += "/" + names[d.random.IntN(len(names))]
	}

	d.must(os.RemoveAll(d.path(name)))
	d.must(os.MkdirAll(filepath.Dir(d.path(name)), 0o755))
	return name
}

// usedPath returns a file or a folder in lib.
func (d *developer) usedPath() string {
	d.save()
	entries, err := os.ReadDir(d.path("lib"))
	d.must(err)
	return d.path("lib/" + entries[d.random.IntN(len(entries))].Name())
}

func (d *developer) save() { d.write(d.freePath(), d.content()) }

func (d *developer) saveByRename() {
	d.write("draft", d.content())
	d.must(os.Rename(d.path("draft"), d.path(d.freePath())))
}

func (d *developer) rename() {
	to := d.path(fmt.Sprint("moved", d.random.IntN(2)))
	d.must(os.RemoveAll(to))
	d.must(os.Rename(d.usedPath(), to))
}

func (d *developer) remove() { d.must(os.RemoveAll(d.usedPath())) }

func (d *developer) switchBranch() {
	d.commit()
	d.run("git", "checkout", "--quiet", "-")
}

func (d *developer) breakProgram() {
	d.wantNoFailure(d.load)
	d.load = nil
	d.watcher.after(func() { d.write("server.js", "syntax error\n") }, "SyntaxError")
}

// usage returns the KiB on disk and in memory, by their user.
func (d *developer) usage() map[string]int {
	all := map[string]int{
		"the memory of the client": d.residentKiB(strconv.Itoa(d.watcher.pid)),
		"the disk of the client":   d.firstNumber(d.run("du", "-sk", "--exclude="+d.dir, d.top)),
	}

	for _, id := range append(d.containers("web"), d.containers("balancer")...) {
		all["the disk of "+id] = d.firstNumber(d.run("docker", "inspect", "--size", "--format={{.SizeRw}}", id)) >> 10
		for line := range strings.Lines(d.run("docker", "top", id, "-o", "pid,comm")) {
			if strings.Contains(line, "roboconf") {
				all["the memory of the agent of "+id] += d.residentKiB(strings.Fields(line)[0])
			}
		}
	}

	return all
}

// residentKiB returns the memory of a process that is not the cache of a file.
func (p project) residentKiB(pid string) int {
	status, err := os.ReadFile("/proc/" + pid + "/status")
	p.must(err)
	_, rest, _ := strings.Cut(string(status), "RssAnon:")
	return p.firstNumber(rest)
}

func (p project) firstNumber(text string) (n int) {
	_, err := fmt.Sscan(text, &n)
	p.must(err)
	return n
}
