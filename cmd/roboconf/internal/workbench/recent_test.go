package workbench

import (
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/roboconf/workbench/cmd/roboconf/internal/reach/reachtest"
	"github.com/roboconf/workbench/cmd/roboconf/internal/userconfig"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/tui"
)

// Deployed applications come first, then the latest opened ones. Folders that are gone and tours are not listed.
func TestRecentApplications(t *testing.T) {
	home := t.TempDir()
	t.Setenv("XDG_STATE_HOME", filepath.Join(home, "state"))

	root := filepath.Join(home, "state", "roboconf", "sites")
	p := userconfig.New(func(name string) string { return map[string]string{"HOME": home}[name] }, root)
	dir := func(name string) string { return filepath.Join(home, name) }
	for _, name := range []string{"a", "deployed", "b", "gone", "roboconf-tour-1/lamp", "a"} {
		if err := os.MkdirAll(dir(name), 0o700); err != nil {
			t.Fatal(err)
		}

		if err := p.Remember(dir(name)); err != nil {
			t.Fatal(err)
		}
	}

	record := `{"format": 2, "name": "Shop", "source": "` + dir("deployed") + `",
		"domain": "shop", "environment": "staging"}`
	file := filepath.Join(root, "shop", "site.json")

	if err := os.Remove(dir("gone")); err != nil {
		t.Fatal(err)
	}

	clitest.Write(t, file, record)
	if got := recentApplications(t.Context(), reachtest.Host(), p, root); len(got) != 3 ||
		got[2].Dir != dir("deployed") ||
		got[2].Unknown != nil {
		t.Errorf("while nothing is deployed: %+v", got)
	}

	clitest.Write(t, filepath.Join(filepath.Dir(file), "manager", "state.db"), "damaged")
	want := []tui.Recent{{Dir: dir("deployed"), Unknown: []string{"staging"}}, {Dir: dir("a")}, {Dir: dir("b")}}
	if got := recentApplications(t.Context(), reachtest.Host(), p, root); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
