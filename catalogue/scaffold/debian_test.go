package scaffold

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/editor/compose"
)

func TestInitKeepsTheReleaseOfItsFirstRun(t *testing.T) {
	root := filepath.Join(t.TempDir(), "shop")
	files := map[string]string{"Procfile": "web: gunicorn app:app\n", "requirements.txt": "gunicorn\n", "app.py": "\n"}
	if err := writeFiles(root, files); err != nil {
		t.Fatal(err)
	}

	first, err := PlanInit(t.Context(), root, InitOptions{})
	if err == nil {
		err = first.Apply(t.Context())
	}

	if err != nil {
		t.Fatal(err)
	}

	unchanged := func() {
		t.Helper()
		for _, reset := range []bool{false, true} {
			if p, err := PlanInit(t.Context(), root, InitOptions{Reset: reset}); err != nil || p.Changed() {
				t.Errorf("reset %t: %+v, %v", reset, p, err)
			}
		}
	}

	unchanged()
	previous := strings.NewReplacer("docker.debian = 13\n", "", `"docker.debian = 13",`, "", " on Debian 13", "")
	for _, name := range []string{compose.TargetFile, "Dockerfile", baselineFile} {
		text, _ := os.ReadFile(filepath.Join(first.Model, name))
		old := previous.Replace(string(text))
		if err := first.updateFile(name, old); err != nil || old == string(text) {
			t.Fatalf("%s does not name Debian 13: %v", name, err)
		}
	}

	unchanged()
}
