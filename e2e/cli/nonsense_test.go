//go:build e2e

package cli

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/clitest"
)

// restoring runs the program $NONSENSE, and turns the Braille patterns in its output back into ASCII. It passes signals
// and the exit code on, and ends when all output is written.
const restoring = `#!/usr/bin/env perl
my $filter = q(perl -CIO -pe 'BEGIN { $| = 1 } tr/\x{2821}-\x{287e}/!-~/');
open(my $out, "| exec $filter") and open(my $err, "| exec $filter >&2") or die;
my $pid = fork // die;
if (!$pid) { open STDOUT, ">&", $out; open STDERR, ">&", $err; exec $ENV{NONSENSE}, @ARGV; die }
$SIG{$_} = sub { kill $_[0], $pid } for qw(INT TERM HUP);
waitpid $pid, 0;
my $code = $? & 127 ? 128 + ($? & 127) : $? >> 8;
close $out; close $err;
exit $code;
`

// Commands, managers and agents have nonsense in place of all their texts here. Only the script sees English again, so
// it checks the same steps, states and exit codes as with the usual program.
func TestNoDecisionDependsOnWording(t *testing.T) {
	t.Parallel()

	program := e2e.Program(t, "nonsense/roboconf")
	dir := t.TempDir()
	if out, _ := exec.Command(program, "sim", filepath.Join(dir,
		"missing")).CombinedOutput(); !strings.ContainsRune(string(out), 0x2800+'e') {
		t.Fatalf("the program speaks English: %s", out)
	}

	if err := os.WriteFile(filepath.Join(dir, "roboconf"), []byte(restoring), 0o755); err != nil {
		t.Fatal(err)
	}

	params := clitest.Scripts(t, "", func(e *testscript.Env) error {
		occupy(e.T().(testing.TB), busy)
		e.Setenv("NONSENSE", program)
		e.Setenv("PATH", dir+string(os.PathListSeparator)+os.Getenv("PATH"))
		return nil
	})

	params.UpdateScripts = false
	params.Cmds["require"] = require

	for _, story := range []string{
		"back", "rollout", "rollout_gates", "push_plans", "run_failure", "incident", "why_deployed",
		"push", "up_ends", "environment",
	} {
		params.Files = append(params.Files, filepath.Join("testdata", "script", story+".txtar"))
	}

	testscript.Run(t, params)
}
