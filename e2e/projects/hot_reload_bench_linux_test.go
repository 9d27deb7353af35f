//go:build e2e

package projects

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e"
)

// BenchmarkHotReload measures the time from a save to the updated page in Chromium, with up --watch and with Vite
// started by hand. The two take turns, so that other load on the host slows both. The limit of the ratio is 1.3. The
// benchmark fails if a page loses its state.
func BenchmarkHotReload(b *testing.B) {
	e2e.Node.Require(b)

	byHand := newFrontEnd(b, "hand")
	byHand.run("npm", "install", "--no-audit", "--no-fund")
	byHand.startWatcher(byHand.command("node_modules/.bin/vite", "--host", "127.0.0.1",
		"--port", strconv.Itoa(byHand.port)), "ready in")

	inLab := newFrontEnd(b, "lab")
	inLab.generate()
	inLab.startWatch()

	sides := []*reloadedPage{openReloadedPage(byHand), openReloadedPage(inLab)}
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

// newFrontEnd returns a repository with the front end of the working day, without its API.
func newFrontEnd(b *testing.B, name string) *project {
	e2e.Git.Require(b)

	p := newEmptyProject(b, name)
	p.must(os.CopyFS(p.dir, dayFiles(b, "client")))
	p.must(os.Remove(filepath.Join(p.dir, "vite.config.js")))
	p.run("git", "init", "--quiet")

	return p
}

// reloadedPage is a page whose title is saved again and again.
type reloadedPage struct {
	*project
	tab   *tab
	saves int
	times []float64 // in milliseconds
}

func openReloadedPage(p *project) *reloadedPage {
	page := &reloadedPage{project: p, tab: openTab(p.t, p.labURL())}
	page.tab.until(`document.querySelector("h1")?.textContent === "Notes"`)
	page.tab.do(`document.querySelector("input").value = "half a note"`)

	return page
}

// observeTitle sets the promise of the time at which the title changes. It first pauses as a user would, because Vite
// ignores a change that follows the previous one too closely.
const observeTitle = `await new Promise((done) => setTimeout(done, 300));
	window.changed = new Promise((done) => {
		new MutationObserver(() => done(Date.now() + 0.5)).observe(document.querySelector("h1"), { childList: true });
	})`

// save changes the title, and records when the page shows it. The browser reads the same clock, in whole milliseconds.
func (page *reloadedPage) save() {
	page.saves++
	page.tab.do(observeTitle)

	saved := time.Now()
	page.write("src/title.js", fmt.Sprintf("export const title = \"Notes %d\";\n", page.saves))

	shown, err := evaluate[float64](page.tab, "window.changed")
	page.must(err)
	page.tab.until(fmt.Sprintf(`document.querySelector("h1").textContent === "Notes %d"`, page.saves))

	page.times = append(page.times, shown-float64(saved.UnixMicro())/1000)
}

func (page *reloadedPage) median() float64 {
	return slices.Sorted(slices.Values(page.times))[len(page.times)/2]
}
