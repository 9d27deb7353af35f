package scaffold

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

// composeProject returns a folder with several Compose files. An empty text in more removes a file.
func composeProject(t *testing.T, more map[string]string) string {
	t.Helper()
	service := func(name string) string {
		return "services:\n  " + name + ":\n    image: busybox\n    command: httpd -f\n"
	}
	files := map[string]string{
		"compose.yaml":          service("web"),
		"compose.override.yaml": service("override"),
		"ops/dev.yaml":          service("dev"),
		"ops/my ci.yaml":        service("ci") + "    deploy:\n      replicas: ${COPIES:-1}\n",
	}
	maps.Copy(files, more)
	maps.DeleteFunc(files, func(_, text string) bool { return text == "" })

	root := filepath.Join(t.TempDir(), "shop")
	if err := writeFiles(root, files); err != nil {
		t.Fatal(err)
	}
	return root
}

func shellWith(variables map[string]string) lookupEnvFunc {
	return func(name string) (string, bool) {
		value, found := variables[name]
		return value, found
	}
}

// converted returns the services that init finds, each once for every replica; or its error.
func converted(t *testing.T, root string, o InitOptions) string {
	t.Helper()
	plan, err := PlanInit(t.Context(), root, o)
	if err != nil {
		return err.Error()
	}

	var names string
	for _, s := range plan.App.Services {
		names += strings.Repeat(s.Name+" ", s.Copies)
	}
	return strings.TrimSpace(names)
}

func TestComposeFileSelectsTheFiles(t *testing.T) {
	for _, c := range []struct {
		dotenv string
		shell  variables
		want   string
	}{
		{"", nil, "override web"},
		{"COMPOSE_FILE=compose.yaml:ops/dev.yaml", nil, "dev web"},
		{"", variables{"COMPOSE_FILE": "compose.yaml:ops/dev.yaml"}, "dev web"},
		{"COMPOSE_FILE=compose.yaml", nil, "web"},
		{"COMPOSE_FILE=compose.yaml", variables{"COMPOSE_FILE": "ops/dev.yaml"}, "dev"},
		{"COMPOSE_FILE=ops/dev.yaml", variables{"COMPOSE_FILE": ""}, "override web"},
		{"COMPOSE_PATH_SEPARATOR=;\r\nexport COMPOSE_FILE='./compose.yaml;ops/my ci.yaml'\r\n", nil, "ci web"},
		{"COMPOSE_PATH_SEPARATOR=,", variables{"COMPOSE_FILE": "ops/dev.yaml,compose.yaml"}, "dev web"},
		{"COMPOSE_FILE=compose.yaml:ops/${STAGE}.yaml", variables{"STAGE": "dev"}, "dev web"},
		{"COMPOSE_FILE=ops/my ci.yaml\nCOPIES=2", nil, "ci ci"},
		{
			"COMPOSE_FILE=compose.yaml:gone.yaml", nil,
			"COMPOSE_FILE in .env names gone.yaml, which is not a file; correct or remove that line",
		},
		{
			"",
			variables{"COMPOSE_FILE": "ops"},
			"COMPOSE_FILE in the shell names ops, which is not a file; correct or unset the variable",
		},
	} {
		root := composeProject(t, map[string]string{".env": c.dotenv})
		if got := converted(t, root, InitOptions{LookupEnv: shellWith(c.shell)}); got != c.want {
			t.Errorf(".env %q, shell %v: got %q, want %q", c.dotenv, c.shell, got, c.want)
		}
	}
}

func TestFromComesBeforeComposeFile(t *testing.T) {
	root := composeProject(t, map[string]string{".env": "COMPOSE_FILE=gone.yaml"})
	if got := converted(t, root, InitOptions{From: []string{"ops/dev.yaml"}}); got != "dev" {
		t.Errorf("got %q", got)
	}
}

func TestComposeFileMarksAProject(t *testing.T) {
	withDotenv := composeProject(t, map[string]string{"compose.yaml": "", ".env": "COMPOSE_FILE=ops/dev.yaml"})
	if got := Find(withDotenv); got != "ops/dev.yaml" {
		t.Errorf("by .env: got %q", got)
	}

	root := composeProject(t, map[string]string{"compose.yaml": ""})
	t.Setenv("COMPOSE_FILE", filepath.Join(root, "ops/dev.yaml"))
	if got := Find(root); got != "ops/dev.yaml" {
		t.Errorf("by the shell: got %q", got)
	}
	if got := Find(t.TempDir()); got != "" {
		t.Errorf("the variable of the shell makes a project of another folder, with %q", got)
	}
}

func TestTheModelFollowsComposeFile(t *testing.T) {
	root := composeProject(t, nil)
	plan, err := PlanInit(t.Context(), root, InitOptions{
		LookupEnv: shellWith(map[string]string{"COMPOSE_FILE": "compose.yaml:ops/dev.yaml"}),
	})
	if err == nil {
		err = plan.Apply(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	outdated := func(shell map[string]string) string {
		result, err := Refresh(t.Context(), plan.Model, RefreshOptions{LookupEnv: shellWith(shell), DryRun: true})
		if err != nil {
			t.Fatal(err)
		}
		return i18n.Join(" ", append(result.Warnings, i18n.RawAll(result.Changed)...)...).String()
	}

	if reason := outdated(nil); reason != "" {
		t.Errorf("in another terminal: %s", reason)
	}
	other := filepath.Join(composeProject(t, nil), "compose.yaml")
	if reason := outdated(map[string]string{"COMPOSE_FILE": other}); reason != "" {
		t.Errorf("with the variable of another project: %s", reason)
	}
	if reason := outdated(map[string]string{"COMPOSE_FILE": "compose.yaml"}); reason == "" {
		t.Error("another selection goes unnoticed")
	}
	if got := converted(t, root, InitOptions{Reset: true}); got != "override web" {
		t.Errorf("after --reset: got %q", got)
	}

	second := filepath.Join(root, "ops/dev.yaml")
	if err := os.WriteFile(second, []byte("services:\n  new:\n    image: busybox\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := os.Chtimes(second, time.Time{}, time.Now().Add(time.Hour)); err != nil {
		t.Fatal(err)
	}
	if reason := outdated(nil); !strings.Contains(reason, "ops/dev.yaml") {
		t.Errorf("after a change of the second file: %q", reason)
	}

	if err := os.Remove(second); err != nil {
		t.Fatal(err)
	}
	if got := converted(t, root, InitOptions{}); !strings.Contains(got, "--reset") {
		t.Errorf("without the second file: %q", got)
	}
}
