package workbench

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/cmd/roboconf/internal/reach/reachtest"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/samples"
)

// The steps that are foreseen are those that a lab proposes then: what was seen need not be asked again. Nothing is
// made by looking.
func TestOutlook(t *testing.T) {
	state := t.TempDir()
	t.Setenv("XDG_STATE_HOME", state)

	out, err := runPreflight(t.Context(), reachtest.Host(), reachtest.Hello)
	if err != nil {
		t.Fatal(err)
	}

	last := out.Destinations[len(out.Destinations)-1]
	if last.Lab != "processes" || !last.Ready() ||
		!slices.ContainsFunc(planline.Strings(last.Steps),
			func(s string) bool { return strings.HasPrefix(s, "+ create machine /") }) {
		t.Errorf("processes of this host: %+v", last)
	}

	for _, l := range (&labs{host: reachtest.Host(), attached: true}).availableLabs() {
		if l.Name != last.Lab {
			continue
		}

		run, err := l.Open(t.Context(), reachtest.Hello, func(i18n.Text) {})
		if err != nil {
			t.Fatal(err)
		}

		plan, err := run.Propose(nil)(t.Context())
		if err != nil || !slices.Equal(plan.Steps, last.Steps) {
			t.Errorf("the lab proposes %q, %v; foreseen was %q", plan.Steps, err, last.Steps)
		}

		if steps := len(last.Steps) - last.Remarks; steps != plan.Doable {
			t.Errorf("the lab counts %d steps; foreseen were %d", plan.Doable, steps)
		}

		if err := run.End()(t.Context(), func(i18n.Text) {}); err != nil {
			t.Error(err)
		}
	}
}

// An environment whose hosts do not answer says so, and has no plan. Wrong files are named.
func TestEnvironmentsInPreflight(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	dir := filepath.Join(t.TempDir(), "hello")

	sample, err := samples.Find("hello")
	if err != nil {
		t.Fatal(err)
	}

	if err := os.CopyFS(dir, sample.FS); err != nil {
		t.Fatal(err)
	}

	own := filepath.Join(dir, ".roboconf")
	for name, text := range map[string]string{
		"environments/away":  "target = away",
		"environments/wrong": "target = none",
		"targets/away":       "handler = embedded\nembedded.ip = 127.0.0.1:9\nscp.disable.host.validation = true",
	} {
		file := filepath.Join(own, name+".properties")
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}

		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	out, err := runPreflight(t.Context(), reachtest.Host(), dir)
	if err != nil {
		t.Fatal(err)
	}

	places := out.Destinations[len(out.Destinations)-2:]
	if away := places[0]; away.Environment != "away" || away.Ready() ||
		len(away.Steps) > 0 || len(away.Needs) != 1 || away.Needs[0].Problem == "" {
		t.Errorf("hosts that do not answer: %+v", away)
	}

	if wrong := places[1]; wrong.Environment != "wrong" || !strings.Contains(wrong.Off.String(), "there are away") {
		t.Errorf("a target that is missing: %+v", wrong)
	}
}

// The socket in the target of a swarm is one of its manager's host.
func TestSwarmOfAnotherHostIsNotCheckedHere(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	t.Setenv("PATH", t.TempDir()) // without ssh

	dir := clitest.Folder(t, map[string]string{
		".roboconf/targets/prod.properties":      "handler = swarm\nswarm.endpoint = unix:///missing.sock\n",
		".roboconf/environments/prod.properties": "target = prod\nmanager = ssh://node.invalid\nmanager.address = node:1\n",
	})

	if err := os.CopyFS(dir, os.DirFS(reachtest.Hello)); err != nil {
		t.Fatal(err)
	}

	out, err := runPreflight(t.Context(), reachtest.Host(), dir)
	if err != nil {
		t.Fatal(err)
	}

	if last := out.Destinations[len(out.Destinations)-1]; last.Environment != "prod" ||
		last.Needs != nil || last.Off != "" {
		t.Errorf("the last destination is %+v", last)
	}
}
