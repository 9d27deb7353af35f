package catalogue

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/golden"
)

// Applications lock the content of a version, so a built-in package that changes needs a new one. The golden file
// keeps the checksum of each version; -update only adds to it.
func TestAChangedPackageHasANewVersion(t *testing.T) {
	text, err := os.ReadFile("testdata/versions.golden")
	if err != nil {
		t.Fatal(err)
	}

	lines := slices.Collect(strings.Lines(string(text)))
	for _, p := range Builtin() {
		version := fmt.Sprintf("%s %s ", p.Name, p.Version)
		switch at := slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, version) }); {
		case at < 0:
			lines = append(lines, version+p.Sum+"\n")
		case lines[at] != version+p.Sum+"\n":
			t.Errorf("%s has changed: raise its version %s, then run make golden", p.Name, p.Version)
		}
	}

	slices.Sort(lines)
	golden.Equal(t, "versions.golden", []byte(strings.Join(lines, "")))
}

func TestEachPackageHasAPageAndSatisfiedRequirements(t *testing.T) {
	for _, p := range Builtin() {
		if !strings.HasPrefix(p.Text("README.md"), "# "+p.Name+"\n") || p.Description == "" {
			t.Errorf("%s lacks its page or its description", p.Name)
		}

		for _, need := range p.Requires {
			if other := Find(need.Name); other == nil || !other.Version.Satisfies(need.Minimum) {
				t.Errorf("%s requires %v, which the program lacks", p.Name, need)
			}
		}
	}
}

func TestDefaultProviders(t *testing.T) {
	for facet, want := range map[string]string{
		"sql": "postgresql mariadb", "postgres": "postgresql", "mysql": "mariadb", "cache": "redis memcached",
		"amqp": "rabbitmq", "mqtt": "mosquitto", "ldap": "openldap", "other": "",
	} {
		var names []string
		for _, p := range Providers(facet) {
			names = append(names, p.Name)
		}

		if got := strings.Join(names, " "); got != want {
			t.Errorf("%s: %q, want %q", facet, got, want)
		}
	}
}
