package environment

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/roboconf/workbench/runtime/target"
)

func files(t *testing.T, texts map[string]string) string {
	t.Helper()

	dir := t.TempDir()
	for name, text := range texts {
		file := filepath.Join(dir, ".roboconf", name+".properties")
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}

		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	return dir
}

// utf16File is a text as Windows programs save it.
func utf16File(text string) string {
	b := []byte{0xff, 0xfe}
	for _, u := range utf16.Encode([]rune(text)) {
		b = append(b, byte(u), byte(u>>8))
	}
	return string(b)
}

func TestRead(t *testing.T) {
	want := map[string]string{"handler": "embedded", "embedded.ip": "one, two"}
	target := "# our hosts\nhandler = embedded\nembedded.ip = one, two\n"
	for name, texts := range map[string][2]string{
		"plain":                 {"target = paris\nmanager = local\n", target},
		"with the alias":        {"target = paris", strings.Replace(target, "= embedded", "= SSH", 1)},
		"with a mark":           {"\ufefftarget = paris", "\ufeff" + target},
		"with Windows' lines":   {"target = paris\r\n", strings.ReplaceAll(target, "\n", "\r\n")},
		"with an old Mac's":     {"target = paris\r", strings.ReplaceAll(target, "\n", "\r")},
		"of two bytes a letter": {utf16File("target = paris\r\n"), utf16File(target)},
	} {
		dir := files(t, map[string]string{"environments/staging": texts[0], "targets/paris": texts[1]})
		if e, err := Read(dir, "staging"); err != nil || !maps.Equal(e.Target, want) {
			t.Errorf("%s: %q, %v", name, e.Target, err)
		}
	}
}

// Some machines can have another target.
func TestTargetsOfElements(t *testing.T) {
	dir := files(t, map[string]string{
		"environments/staging": "target = paris\ntarget.@VM = lyon\ntarget./back = nice\n",
		"targets/paris":        "handler = embedded\nembedded.ip = one",
		"targets/lyon":         "handler = embedded\nembedded.ip = two",
		"targets/nice":         "handler = embedded\nembedded.ip = three",
	})

	e, err := Read(dir, "staging")
	if err != nil {
		t.Fatal(err)
	}

	check := func(e Environment, ips ...string) {
		t.Helper()
		for n, at := range [][2]string{{"/front", "Small"}, {"/front", "VM"}, {"/back", "VM"}} {
			if p := target.For(e.Target, at[0], at[1]); p["embedded.ip"] != ips[n] || len(p) != 2 {
				t.Errorf("%s of %s: %q", at[0], at[1], p)
			}
		}
	}

	check(e, "one", "two", "three")

	if err := e.WriteForRemoteManager(dir, func(name string, properties map[string]string) error {
		properties["embedded.ip"] += ".for." + name
		return nil
	}); err != nil {
		t.Fatal(err)
	}

	if e, err = Read(dir, "staging"); err != nil {
		t.Fatal(err)
	}

	check(e, "one.for.paris", "two.for.lyon", "three.for.nice")
}

// A target can say itself how long its machines are needed. A manager on another host gets the same.
func TestExpires(t *testing.T) {
	dir := files(t, map[string]string{
		"environments/demo": "target = paris\ntarget.@VM = lyon\nexpires = 8h\nexpired = remove\n",
		"targets/paris":     "handler = embedded",
		"targets/lyon":      "handler = embedded\nexpires = 2d",
		"targets/nice":      "handler = embedded",
		"environments/a":    "target = nice\nexpires = soon",
		"environments/b":    "target = paris\nexpired = never",
	})

	for range 2 {
		e, err := Read(dir, "demo")
		if err != nil {
			t.Fatal(err)
		}

		a := target.For(e.Target, "/x", "Small")
		b := target.For(e.Target, "/x", "VM")
		if a["expires"] != "8h" ||
			b["expires"] != "2d" || a["expired"] != "" || e.Target["expired"] != "remove" {
			t.Errorf("%q", e.Target)
		}

		if err := e.WriteForRemoteManager(dir, func(string, map[string]string) error { return nil }); err != nil {
			t.Fatal(err)
		}
	}

	for name, want := range map[string]string{"a": "such as 90m, 8h or 14d", "b": "one of keep, remove"} {
		if _, err := Read(dir, name); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// A manager on another host gets the values of variables, and the URLs of external services.
func TestChangesAreHanded(t *testing.T) {
	const url = "mysql://shop:${secret:db}@db.example.org/shop"
	dir := files(t, map[string]string{
		"environments/demo": "target = paris\nexport./back/mysql.MySQL.port = 3307\nbind./db/server/shop = " + url,
		"targets/paris":     "handler = embedded",
	})

	e, err := Read(dir, "demo")
	if err == nil {
		err = e.WriteForRemoteManager(dir, func(string, map[string]string) error { return nil })
	}

	c, problem := ReadChanges(dir, "demo")
	if err != nil || problem != nil || len(c.Exports) != 1 || c.Exports["/back/mysql.MySQL.port"] != "3307" ||
		c.Bindings["/db/server/shop"] != url {
		t.Errorf("%q, %v, %v", c, err, problem)
	}
}

func TestProtected(t *testing.T) {
	for line, want := range map[string]bool{"": false, "protected = False": false, "protected = TRUE": true} {
		dir := files(t, map[string]string{
			"environments/live": "target = paris\n" + line,
			"targets/paris":     "handler = local",
		})

		for range 2 { // a manager on another host gets the same
			e, err := Read(dir, "live")
			if err == nil {
				err = e.WriteForRemoteManager(dir, func(string, map[string]string) error { return nil })
			}
			if err != nil || e.Protected != want {
				t.Errorf("%q: protected is %v, %v", line, e.Protected, err)
			}
		}
	}
}

func TestWrongEnvironments(t *testing.T) {
	dir := files(t, map[string]string{
		"environments/a": "target = none",
		"environments/b": "target = paris\nmanager = me@host",
		"environments/c": "targte = paris",
		"environments/d": "",
		"targets/paris":  "handler = embedded",
	})

	if got := List(dir); !slices.Equal(got, []string{"a", "b", "c", "d"}) {
		t.Errorf("there are %q", got)
	}

	for name, want := range map[string]string{
		"a": "there are paris", "b": "write ssh://USER@HOST", "c": "targte is unknown", "d": "needs a value for target",
		"e": "there are a, b, c, d", "../a": "no name of a file", "": "no name of a file",
	} {
		if _, err := Read(dir, name); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", name, err)
		}
	}

	if _, err := Read(t.TempDir(), "a"); !errors.Is(err, ErrNone) || !strings.Contains(err.Error(), "there is none") {
		t.Errorf("without environments: %v", err)
	}
}
