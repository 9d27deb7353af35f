package build

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
)

const (
	installFirst = "FROM base:1\nWORKDIR /a\nCOPY requirements.txt .\nRUN pip install -r requirements.txt\nCOPY . .\n"
	copyFirst    = "FROM base:1\nWORKDIR /a\nCOPY . .\nRUN pip install -r requirements.txt\n"
)

func kitFixture(t *testing.T, text string) *fixture {
	return newFixture(t, texts{"web": "build = ."}, texts{"Dockerfile": text, "requirements.txt": "a", "app.py": ""})
}

// loadKit leaves the engine with nothing but a kit of the project.
func (f *fixture) loadKit(online bool) {
	f.t.Helper()

	kit := Collection{Images: texts{}, Draft: func(id string) string { return id }}
	if err := kit.Add(f.t.Context(), f.engine, f.Request); err != nil {
		f.t.Fatal(err)
	}

	f.engine.images = kit.Images
	f.engine.builds = nil
	f.Online = func(context.Context, []string) bool { return online }
}

func TestTrainerAndStudentLearnOfTheFallbackInAKit(t *testing.T) {
	f := kitFixture(t, "# fallback: python3\n"+installFirst)
	said := ""
	f.engine.pullErr = errors.New("no such host")
	f.engine.config.Fallback = "Debian python3"
	f.Progress = func(text i18n.Text) { said += text.String() }
	f.loadKit(false)

	const want = "Debian python3 in place of base:1"
	same(t, "kit make names it", strings.Contains(said, want), true)
	same(t, "the plan names it", strings.Contains(fmt.Sprint(f.lock().Notes), want), true)
}

func TestWithANetworkAKitOnlyServesAsTheCacheOfALab(t *testing.T) {
	edit := func(f *fixture) { f.write("app.py", "new") }
	for name, c := range map[string]struct {
		text   string
		change func(*fixture)
		exact  bool
	}{
		"a lab":          {installFirst, edit, true},
		"an environment": {installFirst, func(f *fixture) { f.Environment = "production" }, false},
		"a newer base":   {installFirst, func(f *fixture) { f.engine.images["base:1"] = "newer" }, false},
		"a guess":        {copyFirst, edit, false},
		"a secret":       {"FROM base:1\nRUN --mount=type=secret,id=a x\n", edit, false},
		"an address":     {"FROM base:1\nADD https://a.test/b /\n", edit, false},
	} {
		for _, online := range []bool{true, false} {
			f := kitFixture(t, c.text)
			f.loadKit(online)
			c.change(f)
			noted := strings.Contains(fmt.Sprint(f.lock().Notes), "of a kit")
			same(t, fmt.Sprint("resumed and noted for ", name, ", online: ", online),
				[]bool{f.engine.builds[0].Text != c.text, noted}, []bool{c.exact || !online, !c.exact && !online})
		}
	}
}

func TestAnInstallationRunsAgainAfterAChangeOfWhatItsListNames(t *testing.T) {
	for list, file := range (texts{"-r base.txt": "base.txt", "lib/a.whl": "lib/a.whl", "-f lib\na": "lib/a.whl"}) {
		f := kitFixture(t, copyFirst)
		f.write("requirements.txt", list)
		f.write(file, "1")
		f.loadKit(false)
		f.write(file, "2")
		f.lock()
		same(t, list, strings.Contains(f.engine.builds[0].Text, "pip install"), true)
		same(t, "its network", f.engine.builds[0].Network, "")
	}
}

func TestOnlyAKitAsksTheNetworkAndOnlyTheMirrors(t *testing.T) {
	var asked []string
	ask := func(_ context.Context, servers []string) bool {
		asked = append(asked, servers...)
		return false
	}

	f := kitFixture(t, installFirst+"RUN compile\n")
	f.Online = ask
	f.Environment = "production"
	f.Mirrors.Env = []string{"PIP_INDEX_URL=https://u:word@mirror.test/a"}
	f.lock()
	same(t, "without a kit", len(asked), 0)
	f.loadKit(false)
	f.Online = ask
	f.write("app.py", "new")
	f.lock()
	same(t, "with a kit", asked, []string{"mirror.test:443"})
}

func TestAKitHasTheFrontend(t *testing.T) {
	f := kitFixture(t, "# syntax=docker/dockerfile:1\n"+installFirst)
	f.loadKit(false)
	f.lock()
	same(t, "its image", f.engine.images["docker/dockerfile:1"] != "", true)
	same(t, "its line",
		strings.HasPrefix(f.engine.builds[0].Text, "# syntax=docker/dockerfile:1\nFROM "+StepPrefix), true)
}

func TestStagesTakeTheBasesOfAKitTogether(t *testing.T) {
	f := kitFixture(t, "FROM full AS b\nRUN x\nFROM slim:1\nCOPY --from=b /a /a\n")
	f.loadKit(false)
	f.engine.images["slim:1"] = "another"
	f.engine.pullErr = errors.New("no such host")
	f.lock()
	same(t, f.engine.builds[0].Text, strings.Count(f.engine.builds[0].Text, StepPrefix), 2)
}
