package console

import (
	"io/fs"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
)

// served returns all files of the page, one after the other.
func served(t *testing.T) string {
	var all strings.Builder
	files, _ := fs.ReadDir(assets, "assets")
	for _, f := range files {
		req := httptest.NewRequest(http.MethodGet, "/"+f.Name(), nil)
		first, second := httptest.NewRecorder(), httptest.NewRecorder()
		Handler().ServeHTTP(first, req)
		req.Header.Set("If-None-Match", first.Header().Get("ETag"))
		Handler().ServeHTTP(second, req)
		if !strings.Contains(first.Header().Get("Content-Type"), "/") || second.Code != http.StatusNotModified {
			t.Errorf("%s: %d %v, then %d", f.Name(), first.Code, first.Header(), second.Code)
		}
		all.Write(first.Body.Bytes())
	}
	return all.String()
}

func TestPageIsSmall(t *testing.T) {
	size := len(served(t))
	if t.Logf("%d bytes", size); size == 0 || size > 300_000 {
		t.Error("the limit is 300 kB")
	}
}

func TestEveryTextOfThePageHasItsFrench(t *testing.T) {
	all, french := served(t), map[string]string{}
	for _, m := range regexp.MustCompile(`(?m)^  "(.+)":\s+"(.+)",$`).FindAllStringSubmatch(all, -1) {
		if french[m[1]] = m[2]; !strings.Contains(all, "text('"+m[1]+"'") {
			t.Errorf("no script has %q: remove it from french.js", m[1])
		}
	}
	for _, m := range regexp.MustCompile(`\btext\('([^']+)'`).FindAllStringSubmatch(all, -1) {
		if text := french[m[1]]; text == "" || strings.Count(text, "{}") != strings.Count(m[1], "{}") {
			t.Errorf("french.js has %q for %q", text, m[1])
		}
	}
}

func TestActsAreQuotedCommands(t *testing.T) {
	p := presenter{site: []string{"--site", "my shop"}, grant: api.Grant{Role: api.Operator}}
	gone := p.drift(api.Drift{Path: "/my vm", What: "machine", Want: "running", Has: api.Gone})
	for _, c := range []struct {
		act           api.Act
		command, body string
	}{
		{
			p.operationAct("", manager.Restart{Path: "/my vm/$x"}, "", ""),
			`roboconf do --site 'my shop' restart '/my vm/$x'`, `{"operation":"restart /my vm/$x"}`,
		},
		{
			p.rule(manager.RuleStatus{Name: "a<b>"}, false).Acts[0],
			`roboconf do --site 'my shop' accept rules 'a<b>'`, `{"operation":"accept rules a\u003cb\u003e"}`,
		},
		{
			gone.Acts[0], `roboconf drift --site 'my shop' --replace '/my vm'`,
			`{"path":"/my vm","what":"machine","want":"running","has":"gone","choice":"replace"}`,
		},
	} {
		if c.act.Command != c.command || c.act.Body != c.body || c.act.Off != "" {
			t.Errorf("%+v, want %s and %s", c.act, c.command, c.body)
		}
	}
}

func TestUnknownStatesAreCountedApart(t *testing.T) {
	for want, got := range map[string]string{
		"2 of 6 started":              startedWords(2, 0, 6),
		"2 of 6 started, 4 not known": startedWords(2, 4, 6),
		"the state is not known":      startedWords(0, 6, 6),
		"0 of 0 started":              startedWords(0, 0, 0),
	} {
		if got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
