package main

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const root = "../../.."

// missing returns the lines of then that have no equal now, where an alias and what it stands for are the same.
func missing(then, now []string) []string {
	var aliases []alias
	for _, line := range now {
		if found := aliasLine.FindStringSubmatch(line); found != nil {
			aliases = append(aliases, newAlias(found[1], found[2], found[3], found[4]))
		}
	}

	resolved := func(line string) string {
		// No other module can name an internal package, so it may move.
		line = strings.ReplaceAll(line, "internal/phrase", "internal/codec/phrase")
		for _, a := range aliases {
			line = a.resolve(line)
		}
		return line
	}

	known := map[string]bool{}
	for _, line := range now {
		known[resolved(line)] = true
	}

	return slices.DeleteFunc(slices.Clone(then), func(line string) bool { return known[resolved(line)] })
}

var aliasLine = regexp.MustCompile(`^(\S+) type (\w+) = ([\w/]+)\.(\w+)$`)

// alias finds a name where it is declared and where it is used, and says what stands there without the alias.
type alias struct {
	declared, used       *regexp.Regexp
	declaredNow, usedNow string
}

func newAlias(pkg, name, nowPkg, nowName string) alias {
	return alias{
		declared:    regexp.MustCompile(`^` + pkg + ` (type|field|method) ` + name + `\b`),
		declaredNow: nowPkg + " $1 " + nowName,
		used:        regexp.MustCompile(`\b` + pkg + `\.` + name + `\b`),
		usedNow:     nowPkg + "." + nowName,
	}
}

func (a alias) resolve(line string) string {
	return a.used.ReplaceAllString(a.declared.ReplaceAllString(line, a.declaredNow), a.usedNow)
}

func TestOfferedPackagesAreDocumented(t *testing.T) {
	page, err := os.ReadFile(root + "/docs/compatibility.md")
	if err != nil {
		t.Fatal(err)
	}

	for _, pattern := range publicPackages {
		if name := "`" + strings.TrimSuffix(pattern, "/...") + "`"; !strings.Contains(string(page), name) {
			t.Errorf("docs/compatibility.md does not name %s", name)
		}
	}
}

func TestMissingNames(t *testing.T) {
	then := []string{
		"bus func Open(bus.Ears) error", "bus method Ears.Bind(string)", "bus type Ears struct", "bus type Gone struct",
		"bus field Settings.User string", "bus type Handler interface { Create }",
	}

	now := []string{
		"bus func Open(bus.Subscriptions) error", "bus method Subscriptions.Bind(string)",
		"bus type Ears = bus.Subscriptions", "bus type Subscriptions struct",
		"bus field Settings.User []string", "bus type Handler interface { Create; Destroy }", "bus type New struct",
	}

	want := []string{"bus type Gone struct", "bus field Settings.User string", "bus type Handler interface { Create }"}
	if got := missing(then, now); !slices.Equal(got, want) {
		t.Errorf("missing: %q, want %q", got, want)
	}
}
