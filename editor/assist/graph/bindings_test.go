package graph_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/editor/assist/graph"
	"github.com/roboconf/workbench/editor/langquery"
)

// withBinding returns an application in which a text is replaced by one with the marker |, and the marked place.
func withBinding(old, marked string) (snap langquery.Snapshot, file string, at int) {
	files := map[string]string{
		mainGraph: "VM {\n\tinstaller: target;\n\tchildren: Server, Shop, Other;\n}\n" +
			"Server {\n\tinstaller: logger;\n\texports: port = 5432;\n\tchildren: Database;\n}\n" +
			"Database {\n\tinstaller: logger;\n" +
			"\texports: user = shop, random[secret] password, url = $(user):$(ANCESTOR_Server_port);\n}\n" +
			"# Sells things.\nShop {\n\tinstaller: logger;\n\timports: Database.url;\n}\nOther {\n\tinstaller: logger;\n}\n",
		instances: "instance of VM {\n\tname: vm;\n\tinstance of Server {\n\t\tname: server;\n" +
			"\t\tinstance of Database {\n\t\t\tname: db;\n\t\t\tfor: Shop;\n\t\t}\n\t}\n}\n",
	}

	for name, text := range files {
		if n := strings.Index(text, old); n >= 0 {
			file = name
			at = n + strings.Index(marked, "|")
			files[name] = strings.Replace(text, old, strings.Replace(marked, "|", "", 1), 1)
		}
	}

	return snapshotOf(files), file, at
}

func TestHoverInBindings(t *testing.T) {
	for marked, want := range map[string]string{
		"f|or: Shop":               "may import from this instance",
		"for: Sh|op":               "Sells things.",
		"$(us|er)":                 "`Database.user`",
		"$(ANCESTOR_Server_po|rt)": "`Server.port`",
		"ran|dom[secret]":          "password",
	} {
		h, _ := graph.Language{}.Hover(withBinding(strings.Replace(marked, "|", "", 1), marked))
		if !strings.Contains(h.Markdown, want) {
			t.Errorf("%s: the hover lacks %q:\n%s", marked, want, h.Markdown)
		}
	}
}

func TestCompletionInBindings(t *testing.T) {
	for _, c := range []struct{ old, marked, want, not string }{
		{"for: Shop;", "f|", "for", ""},
		{"name: server;", "f|", "", "for"},
		{"for: Shop;", "for: |;", "Shop", "Other"},
		{"$(user)", "$(|)", "$(password)", ""},
		{"$(user)", "$(ANC|)", "$(ANCESTOR_Server_port)", ""},
		{"random[secret] password", "ran|", "random[secret]", ""},
	} {
		got := labels(graph.Language{}.Complete(withBinding(c.old, c.marked)))
		if (c.want != "" && !slices.Contains(got, c.want)) || slices.Contains(got, c.not) {
			t.Errorf("%s: got %v; want %q, and not %q", c.marked, got, c.want, c.not)
		}
	}
}

func TestHoverLeavesOutTheBindingsOfOthers(t *testing.T) {
	const shop = "\t}\n\tinstance of Shop {\n\t\tname: sh|op;\n\t}\n}\n"
	for consumer, listed := range map[string]bool{"Shop": true, "Other": false} {
		h, _ := graph.Language{}.Hover(withBinding("for: Shop;\n\t\t}\n\t}\n}\n", "for: "+consumer+";\n\t\t}\n"+shop))
		if !strings.Contains(h.Markdown, "waits for") || strings.Contains(h.Markdown, "/vm/server/db") != listed {
			t.Errorf("with a binding for %s, the hover is\n%s", consumer, h.Markdown)
		}
	}
}
