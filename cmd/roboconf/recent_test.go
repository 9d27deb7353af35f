package main

import (
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/roboconf/workbench/tui"
)

// Deployed applications come first, then the latest opened ones. Folders that are gone and tours are not listed.
func TestRecentApplications(t *testing.T) {
	home := t.TempDir()
	p := newUserConfig(func(name string) string { return map[string]string{"HOME": home}[name] })
	dir := func(name string) string { return filepath.Join(home, name) }
	for _, name := range []string{"a", "deployed", "b", "gone", tourPrefix + "1/lamp", "a"} {
		if err := os.MkdirAll(dir(name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := p.remember(dir(name)); err != nil {
			t.Fatal(err)
		}
	}
	record := `{"format": 2, "name": "Shop", "source": "` + dir("deployed") + `",
		"domain": "shop", "environment": "staging"}`
	file := filepath.Join(p.sites, "shop", "site.json")
	for _, err := range []error{os.Remove(dir("gone")), replace(file, []byte(record))} {
		if err != nil {
			t.Fatal(err)
		}
	}
	if got := p.recent(t.Context()); len(got) != 3 || got[2].Dir != dir("deployed") || got[2].Unknown != nil {
		t.Errorf("while nothing is deployed: %+v", got)
	}
	if err := replace(filepath.Join(filepath.Dir(file), "manager", "state.db"), []byte("damaged")); err != nil {
		t.Fatal(err)
	}
	want := []tui.Recent{{Dir: dir("deployed"), Unknown: []string{"staging"}}, {Dir: dir("a")}, {Dir: dir("b")}}
	if got := p.recent(t.Context()); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
