package detect

import (
	"slices"
	"strings"
	"testing"
)

func TestNamesStayText(t *testing.T) {
	for want, step := range map[string]Step{
		`RUN cat 'a b' '$(id)' 100%s`:                      Run(Line("cat %s %s %s", "a b", "$(id)", "100%s")),
		`ENV A=plain B="\$HOME \"x\" \\"`:                  Env("A", "plain", "B", `$HOME "x" \`),
		`COPY --chown=app:app ["[[]id] \\$x[*].js", "./"]`: Copy("[id] $x*.js", "./"),
		`COPY --chown=app:app ["--from=x", "./"]`:          Copy("--from=x", "./"),
	} {
		if got := strings.Join(step.lines, "\n"); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}

	d := Description{Stages: []Stage{{From: "debian", Steps: []Step{Run(Line("cat %s", "a\nUSER root"))}}}}
	if text, err := d.Dockerfile(); err == nil {
		t.Errorf("a line break became an instruction:\n%s", text)
	}
}

func TestASingleCommandReplacesItsShell(t *testing.T) {
	for line, want := range map[string][]string{
		"serve --port=80":   {"serve", "--port=80"},
		"serve $PORT":       {"bash", "-c", "exec serve $PORT"},
		"serve 'app:new()'": {"bash", "-c", "exec serve 'app:new()'"},
		"migrate; serve":    {"bash", "-c", "migrate; serve"},
		"MODE=x serve":      {"bash", "-c", "MODE=x serve"},
		"cd web && serve":   {"bash", "-c", "cd web && serve"},
	} {
		if got := Command(line); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}
	}
}
