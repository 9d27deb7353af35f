package archtest

import (
	"go/ast"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const longTestsFile = ".ci/long-tests"

// e2eTest is a top-level test below the folder e2e.
type e2eTest struct{ pkg, name string }

// longTests is the content of longTestsFile.
type longTests struct {
	tests  map[e2eTest]bool // A row with a subtest counts for its top-level test.
	shares map[int]bool
}

func readLongTests(t *testing.T) longTests {
	t.Helper()

	text, err := os.ReadFile(filepath.Join(root, longTestsFile))
	if err != nil {
		t.Fatal(err)
	}

	table := longTests{tests: map[e2eTest]bool{}, shares: map[int]bool{}}
	for row := range strings.Lines(string(text)) {
		fields := strings.Fields(row)
		if len(fields) == 0 || strings.HasPrefix(row, "#") {
			continue
		}

		share, err := strconv.Atoi(fields[0])
		if err != nil || len(fields) != 3 {
			t.Fatalf("%s: want a share, a package and a test, got %q", longTestsFile, row)
		}

		table.shares[share] = true
		if fields[1] != "make" {
			name, _, _ := strings.Cut(fields[2], "/")
			table.tests[e2eTest{fields[1], name}] = true
		}
	}

	return table
}

// findE2ETests returns all tests below e2e. The value is true for a test that has the build tag soak.
func findE2ETests(t *testing.T) map[e2eTest]bool {
	t.Helper()

	tests := map[e2eTest]bool{}
	for name, f := range testFiles(t) {
		if !inE2E(name) || len(f.Comments) == 0 {
			continue
		}

		soak := slices.Contains(strings.Fields(f.Comments[0].List[0].Text), "soak")
		for _, decl := range f.Decls {
			if fn, ok := decl.(*ast.FuncDecl); ok && fn.Recv == nil && strings.HasPrefix(fn.Name.Name, "Test") {
				tests[e2eTest{path.Dir(name), fn.Name.Name}] = soak
			}
		}
	}

	return tests
}

// A test that no run of CI executes decays without anyone noticing.
func TestCIReachesEveryLongTest(t *testing.T) {
	table := readLongTests(t)
	existing := findE2ETests(t)

	listedNames := map[string]bool{}
	for test := range table.tests {
		listedNames[test.name] = true
		if _, exists := existing[test]; !exists {
			t.Errorf("%s lists %s, which is not in %s", longTestsFile, test.name, test.pkg)
		}
	}

	for test, soak := range existing {
		switch {
		case table.tests[test]:
		case soak:
			t.Errorf("%s of %s has the tag soak: add it to a share in %s", test.name, test.pkg, longTestsFile)
		case listedNames[test.name]:
			t.Errorf("CI skips %s of %s, because a long test has the same name: rename one", test.name, test.pkg)
		}
	}

	for share := 1; share <= len(table.shares); share++ {
		if !table.shares[share] {
			t.Errorf("%s has no share %d, which a commit may choose: number the shares without gaps", longTestsFile, share)
		}
	}
}
