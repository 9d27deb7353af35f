package tui_test

import (
	"os"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/golden"
)

// The screen in docs/start/workbench.md is up to date. "make generate" updates it.
func TestFreshScreenOfTheManual(t *testing.T) {
	p := openWithDefaults(t, sitAtUsual(t, 80, 24).dir, [2]int{80, 24}, withTour(t))

	const path = "../docs/start/workbench.md"
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, found := strings.Cut(string(data), "```\n shop")
	_, after, closed := strings.Cut(rest, "```\n")
	if !found || !closed {
		t.Fatal("the page has no block with the screen: ```, then a line that begins with \" shop\"")
	}
	fresh := before + "```\n" + p.Screen() + "```\n" + after
	if golden.Updating() && fresh != string(data) {
		if err := os.WriteFile(path, []byte(fresh), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	if fresh != string(data) {
		t.Errorf("%s shows another screen; make generate writes this one:\n%s", path, p.Screen())
	}
}
