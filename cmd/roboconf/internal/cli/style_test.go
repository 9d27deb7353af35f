package cli

import (
	"testing"

	"github.com/charmbracelet/x/ansi"
)

func TestTree(t *testing.T) {
	parts := []string{"runs on /vm", "needs MySQL"}
	if got, want := (Styles{}).Tree("/vm/web", parts), "/vm/web\n  runs on /vm\n  needs MySQL\n"; got != want {
		t.Errorf("without colours: got %q, want %q", got, want)
	}

	got := ansi.Strip(newStyles(true).Tree("/vm/web",
		parts))
	want := "/vm/web\n├── runs on /vm\n└── needs MySQL\n"
	if got != want {
		t.Errorf("with colours: got %q, want %q", got, want)
	}
}
