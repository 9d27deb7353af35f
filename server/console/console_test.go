package console

import (
	"encoding/json"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
)

// served returns all files of the page, one after the other.
func served(t *testing.T) string {
	var all strings.Builder
	files, _ := fs.Glob(assets, "assets/*")
	for _, file := range append(files, wordsFile) {
		req := httptest.NewRequest(http.MethodGet, "/"+path.Base(file), nil)
		first := httptest.NewRecorder()
		second := httptest.NewRecorder()
		Handler().ServeHTTP(first, req)
		req.Header.Set("If-None-Match", first.Header().Get("ETag"))
		Handler().ServeHTTP(second, req)
		if !strings.Contains(first.Header().Get("Content-Type"), "/") || second.Code != http.StatusNotModified {
			t.Errorf("%s: %d %v, then %d", path.Base(file), first.Code, first.Header(), second.Code)
		}

		all.Write(first.Body.Bytes())
	}

	return all.String()
}

func TestPageIsSmall(t *testing.T) {
	size := len(served(t))
	t.Logf("%d bytes", size)
	if size == 0 || size > 300_000 {
		t.Error("the limit is 300 kB")
	}
}

// The tests of package locale check that each of pageTexts is in the catalogue.
func TestEveryTextOfThePageHasItsFrench(t *testing.T) {
	all := served(t)
	_, table, _ := strings.Cut(all, "export const translations = ")
	var words struct{ Fr map[string]string }
	if err := json.NewDecoder(strings.NewReader(table)).Decode(&words); err != nil ||
		words.Fr["Log in"] != "Se connecter" {
		t.Fatal(words, err)
	}

	for english := range words.Fr {
		if !strings.Contains(all, "text('"+english+"'") {
			t.Errorf("no script has %q: remove it from pageTexts", english)
		}
	}

	for _, m := range regexp.MustCompile(`\btext\('([^']+)'`).FindAllStringSubmatch(all, -1) {
		switch french := words.Fr[m[1]]; {
		case french == "":
			t.Errorf("add %q to pageTexts", m[1])
		case strings.Count(french, "%s") != strings.Count(m[1], "%s"), strings.Contains(french, "|"):
			t.Errorf("the page cannot fill in %q for %q", french, m[1])
		}
	}
}

func TestActsAreQuotedCommands(t *testing.T) {
	p := presenter{siteFlag: []string{"-C", "my shop"}, grant: api.Grant{Role: api.Operator}}
	gone := p.driftCard(api.Drift{Path: "/my vm", What: "machine", Want: "running", Has: api.Gone})
	for _, c := range []struct {
		act           api.Act
		command, body string
	}{
		{
			p.operationAction("", manager.Restart{Path: "/my vm/$x"}, "", ""),
			`roboconf do -C 'my shop' restart '/my vm/$x'`, `{"operation":"restart /my vm/$x"}`,
		},
		{
			p.ruleCard(manager.RuleStatus{Name: "a<b>"}, false).Acts[0],
			`roboconf do -C 'my shop' accept rules 'a<b>'`, `{"operation":"accept rules a\u003cb\u003e"}`,
		},
		{
			gone.Acts[0], `roboconf drift -C 'my shop' --replace '/my vm'`,
			`{"path":"/my vm","what":"machine","want":"running","has":"gone","choice":"replace"}`,
		},
	} {
		if c.act.Command != c.command || c.act.Body != c.body || c.act.Off != "" {
			t.Errorf("%+v, want %s and %s", c.act, c.command, c.body)
		}
	}
}

func TestUnknownStatesAreCountedApart(t *testing.T) {
	for want, got := range map[string]i18n.Text{
		"2 of 6 started":              startedCountText(2, 0, 6),
		"2 of 6 started, 4 not known": startedCountText(2, 4, 6),
		"the state is not known":      startedCountText(0, 6, 6),
		"0 of 0 started":              startedCountText(0, 0, 0),
	} {
		if got.String() != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
