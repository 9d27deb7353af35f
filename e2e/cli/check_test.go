//go:build e2e

package cli

import (
	"bytes"
	"encoding/json"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/gen"
	"github.com/roboconf/workbench/model/page"
)

// sarifSchema returns that of OASIS, SARIF 2.1.0 with errata 01.
func sarifSchema(t *testing.T) *jsonschema.Schema {
	t.Helper()

	file := e2e.SARIF.Require(t)
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}

	doc, err := jsonschema.UnmarshalJSON(bytes.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}

	c := jsonschema.NewCompiler()
	c.AssertFormat()
	if err := c.AddResource(file, doc); err != nil {
		t.Fatal(err)
	}

	return c.MustCompile(file)
}

// What check says of the wrong example of each page, and of a text that is wrong in all ways, is valid SARIF 2.1.0.
func TestSARIFIsValid(t *testing.T) {
	parallel(t, busy)

	schema := sarifSchema(t)
	if schema.Validate(map[string]any{"version": "2.1.0", "runs": []any{map[string]any{}}}) == nil {
		t.Fatal("the schema accepts a run without a tool")
	}

	dirs := []string{
		clitest.Folder(t, map[string]string{
			"graph/main.graph":          gen.Mess(7, 300),
			"instances/model.instances": gen.Mess(8, 300),
		}),
		filepath.Join(t.TempDir(), "é 100%#?&"),
	}

	if err := os.Mkdir(dirs[1], 0o755); err != nil {
		t.Fatal(err)
	}

	for p := range page.All() {
		if len(p.Wrong) > 0 {
			dirs = append(dirs, clitest.Folder(t, p.Wrong))
		}
	}

	for _, lang := range []string{"en", "fr"} {
		args := append([]string{"check", "--format", "sarif", "--lang", lang}, dirs...)
		printed, err := newUser(t).command(t, args...).Output()
		if exitCode(err) != exitProblems {
			t.Errorf("check: %v", err)
		}

		out := string(printed)
		doc, err := jsonschema.UnmarshalJSON(strings.NewReader(out))
		if err != nil {
			t.Fatal(err)
		}

		if err := schema.Validate(doc); err != nil {
			t.Errorf("--lang %s: %v", lang, err)
		}

		holdRules(t, out)
	}
}

// holdRules looks at what the schema cannot say: rules are found by their index, fingerprints are of one finding each.
func holdRules(t *testing.T, out string) {
	t.Helper()

	var log struct {
		Runs []struct {
			Tool struct {
				Driver struct{ Rules []struct{ ID string } }
			}
			Results []struct {
				RuleID              string
				RuleIndex           int
				PartialFingerprints map[string]string
				Fixes               []json.RawMessage
			}
		}
	}

	if err := json.Unmarshal([]byte(out), &log); err != nil {
		t.Fatal(err)
	}

	r := log.Runs[0]
	seen := map[string]bool{}
	fixes := 0
	for _, result := range r.Results {
		if r.Tool.Driver.Rules[result.RuleIndex].ID != result.RuleID {
			t.Errorf("rule %d is not %s", result.RuleIndex, result.RuleID)
		}

		if print := result.PartialFingerprints["roboconf/v1"]; seen[print] {
			t.Errorf("two findings have the fingerprint %s", print)
		} else {
			seen[print] = true
		}

		fixes += len(result.Fixes)
	}

	if len(r.Results) < 300 || fixes < 100 {
		t.Errorf("%d findings with %d fixes: too few to prove anything", len(r.Results), fixes)
	}
}

// A patch, given to the program patch, makes of one text the other, whatever differs, with and without line ends at the
// end.
func TestPatches(t *testing.T) {
	parallel(t, busy)

	program := e2e.Patch.Require(t)
	dir := t.TempDir()
	plain := strings.NewReplacer("\r", "", "\x00", "") // the program guesses at line ends and at what is no text
	tried := 0
	for seed := range uint64(60) {
		before := plain.Replace(gen.Mess(seed, 40))
		after := garble(before, seed)

		if seed%3 == 0 {
			before = strings.TrimSuffix(before, "\n")
		}
		if seed%4 == 0 {
			after = strings.TrimSuffix(after, "\n")
		}

		if before == "" || after == "" || before == after {
			continue
		}

		tried++

		file := filepath.Join(dir, "main.graph")
		if err := os.WriteFile(file, []byte(before), 0o644); err != nil {
			t.Fatal(err)
		}

		patch := "--- a/main.graph\n+++ b/main.graph\n" + text.Unified(before, after)
		cmd := exec.Command(program, "-p1", "--fuzz=0", "--no-backup-if-mismatch", "-d", dir)
		cmd.Stdin = strings.NewReader(patch)

		said, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("seed %d: %v\n%s\n%s", seed, err, said, patch)
		}

		if got, err := os.ReadFile(file); err != nil ||
			string(got) != after || strings.Contains(string(said), "offset") {
			t.Fatalf("seed %d: %v, %s\n%s\ngave\n%q\nwant\n%q", seed, err, said, patch, got, after)
		}
	}

	if tried < 50 {
		t.Errorf("only %d patches were tried", tried)
	}
}

// garble takes lines away, doubles, changes, adds some.
func garble(text string, seed uint64) string {
	r := rand.New(rand.NewPCG(seed, 1))
	var b strings.Builder
	for line := range strings.Lines(text) {
		switch r.IntN(12) {
		case 0:
		case 1:
			b.WriteString(line + line)
		case 2:
			b.WriteString("x" + line)
		case 3:
			b.WriteString("new\n" + line)
		default:
			b.WriteString(line)
		}
	}

	return b.String()
}
