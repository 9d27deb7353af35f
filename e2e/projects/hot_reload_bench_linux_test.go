//go:build e2e

package projects

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e"
)

// BenchmarkHotReload measures the time from a save to the updated page in Chromium, with up --watch and with Vite
// started by hand. The two take turns, so that other load on the host slows both. The limit of the ratio is 1.3. The
// benchmark fails if a page loses its state.
func BenchmarkHotReload(b *testing.B) {
	e2e.Node.Require(b)
	e2e.Git.Require(b)

	for _, f := range []frontEnd{
		{name: "react", dir: "react", file: "src/App.jsx"},
		{name: "plain", dir: "day/client", file: "src/title.js"}, // Vite has nothing to compile.
	} {
		b.Run(f.name, f.compare)
	}
}

// frontEnd is a folder of testdata, with the file that has the title of its page.
type frontEnd struct{ name, dir, file string }

func (f frontEnd) compare(b *testing.B) {
	byHand := f.newProject(b, "hand")
	byHand.run("npm", "install", "--no-audit", "--no-fund")
	byHand.startWatcher(byHand.command("node_modules/.bin/vite", "--host", "127.0.0.1",
		"--port", strconv.Itoa(byHand.port)), "ready in")

	inLab := f.newProject(b, "lab")
	inLab.generate()
	inLab.startWatch()

	sides := []*reloadedPage{f.open(byHand), f.open(inLab)}
	for _, side := range sides {
		side.save() // The first save fills caches.
		side.times = nil
	}

	for b.Loop() {
		for _, side := range sides {
			side.save()
		}
	}

	for _, side := range sides {
		side.tab.until(`document.querySelector("input").value === "half a note"`)
	}

	b.ReportMetric(0, "ns/op")
	b.ReportMetric(sides[0].median(), "hand-ms")
	b.ReportMetric(sides[1].median(), "roboconf-ms")
	b.ReportMetric(sides[1].median()/sides[0].median(), "x-hand")
}

// newProject returns a repository with the front end, and without a proxy to an API.
func (f frontEnd) newProject(b *testing.B, name string) *project {
	p := newEmptyProject(b, name)
	p.must(os.CopyFS(p.dir, os.DirFS(filepath.Join("testdata", f.dir))))
	p.run("git", "init", "--quiet")

	if strings.Contains(p.read("vite.config.js"), "proxy") {
		p.write("vite.config.js", "export default {};\n")
	}

	return p
}

// reloadedPage is a page whose title is saved again and again.
type reloadedPage struct {
	*project
	tab          *tab
	file, source string
	saves        int
	times        []float64 // in milliseconds
}

func (f frontEnd) open(p *project) *reloadedPage {
	page := &reloadedPage{project: p, tab: openTab(p.t, p.labURL()), file: f.file, source: p.read(f.file)}
	page.tab.until(`document.querySelector("h1")?.textContent === "Notes"`)
	page.tab.do(`document.querySelector("input").value = "half a note"`)

	return page
}

// observeTitle sets the promise of the time at which the title changes. It first pauses as a user would, because Vite
// ignores a change that follows the previous one too closely.
const observeTitle = `await new Promise((done) => setTimeout(done, 300));
	window.changed = new Promise((done) => {
		new MutationObserver(() => done(Date.now() + 0.5))
			.observe(document.querySelector("h1"), { childList: true, characterData: true, subtree: true });
	})`

// save changes the title, and records when the page shows it. The browser reads the same clock, in whole milliseconds.
func (page *reloadedPage) save() {
	page.saves++
	page.tab.do(observeTitle)

	text := strings.Replace(page.source, `"Notes"`, fmt.Sprintf(`"Notes %d"`, page.saves), 1)
	saved := time.Now()
	page.write(page.file, text)

	shown, err := evaluate[float64](page.tab, "window.changed")
	page.must(err)
	page.tab.until(fmt.Sprintf(`document.querySelector("h1").textContent === "Notes %d"`, page.saves))

	page.times = append(page.times, shown-float64(saved.UnixMicro())/1000)
}

func (page *reloadedPage) median() float64 {
	return slices.Sorted(slices.Values(page.times))[len(page.times)/2]
}
