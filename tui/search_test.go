package tui_test

import (
	"fmt"
	"strings"
	"testing"
)

// A text can be found in all files, previewed, replaced in the selected places, and restored in one step.
func TestReplaceInAllFiles(t *testing.T) {
	for _, size := range [][2]int{{80, 24}, {120, 36}, {160, 50}} {
		p := sit(t, "lamp", size[0], size[1])
		was := map[string]string{}
		for _, name := range p.ws.Snapshot().All {
			was[name] = p.text(name)
		}

		p.Keys("ctrl+k", "/")
		p.See("Type what to look for")
		p.Type("haproxyx")
		p.See("No file has this text.")
		p.Keys("backspace")
		p.See(" hits  ", "ignore case")
		p.Keys("ctrl+l")
		p.Keys("ctrl+l", "down", "ctrl+x", "up")
		p.See("(", "This hit is left out")
		p.Keys("down", "tab")
		p.Type("Balancer")
		p.See("+ ")
		p.frame(fmt.Sprintf("search-%d", size[0]))
		p.Keys("ctrl+r")
		p.See("places replaced, in", "^Z undoes it")

		changed := 0
		for name, text := range was {
			now := p.text(name)
			if strings.Contains(strings.ToLower(now), "haproxy") && now != text {
				changed++ // the hit that was excluded
			}
		}

		if changed != 1 || !strings.Contains(p.text(mainGraph), "Balancer {") {
			t.Errorf("%d files hold the text still, and others\n%s", changed, p.text(mainGraph))
		}

		p.Keys("ctrl+z")
		for name, text := range was {
			if p.text(name) != text {
				t.Errorf("%s did not come back", name)
			}
		}

		if n := len(p.ws.Snapshot().Dirty); n > 0 {
			t.Errorf("%d files are unsaved", n)
		}
	}
}

// Enter opens a hit. The list can be opened again with the same selection, and the next hits can be visited without
// it.
func TestGoThroughHits(t *testing.T) {
	p := sit(t, "lamp", 120, 36)
	p.Keys("ctrl+k", "/")
	p.Type("Tomcat {")
	p.Keys("enter")
	p.See("hit 1 of", "Tomcat {")
	p.command(">", "Next hit in all files")
	p.See("hit 2 of")
	p.Keys("ctrl+k", "b")
	p.See("Ln 18 Col 1")
	p.Keys("ctrl+k", "/")
	p.See("Tomcat {", " hits  ")
}
