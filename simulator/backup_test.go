package simulator

import (
	"os"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/simulator/trace"
)

// The application of docs/guides/backup-recipes.md makes a backup each night. A new machine restores before the next
// one.
func TestBackups(t *testing.T) {
	page, err := os.ReadFile("../docs/guides/backup-recipes.md")
	if err != nil {
		t.Fatal(err)
	}

	files := fstest.MapFS{}
	for _, block := range regexp.MustCompile("(?s)`([^`\n]+)`:\n\n```\\w*\n(.*?)```").FindAllSubmatch(page, -1) {
		files[string(block[1])] = &fstest.MapFile{Data: block[2]}
	}

	result, problems := check.Dir(files, load.Options{})
	if diag.Has(problems, diag.Severe) {
		t.Fatal(problems)
	}

	w := New(result.App, Options{Seed: 1, Heartbeat: time.Minute})
	play(t, w, `
		deploy all
		accept rules heal
		run 36h
		crash /back
		run 24h
		expect /back/db/backup started
	`)

	var got []string
	for e := range w.Trace().Since(0) {
		if what := map[string]string{
			"deploy /back/db":       "restore",
			"start /back/db/backup": "backup",
		}[e.From+" "+e.Path]; what != "" && e.To == trace.Began {
			got = append(got, Epoch.Add(e.At).Format("Mon 15h ")+what)
		}
	}

	const want = "Thu 00h restore, Thu 00h backup, Thu 03h backup, Fri 03h backup, Fri 12h restore, Fri 12h backup, Sat 03h backup"
	if got := strings.Join(got, ", "); got != want ||
		len(told(w, "command backup, run by schedule Backup, done")) != 3 {
		t.Errorf("got  %s\nwant %s\n%q", got, want, told(w, "command"))
	}
}
