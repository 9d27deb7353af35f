package clitest

import (
	"github.com/rogpeppe/go-internal/testscript"

	"github.com/roboconf/workbench/internal/testing/english"
)

// execFrench implements the script command "french PROGRAM ARGUMENT...". It is like exec, but the program must print
// something, and nothing in English.
func execFrench(ts *testscript.TestScript, neg bool, args []string) {
	if len(args) == 0 {
		ts.Fatalf("usage: french PROGRAM ARGUMENT...")
	}

	if err := ts.Exec(args[0], args[1:]...); (err != nil) != neg {
		ts.Fatalf("unexpected result: %v", err)
	}

	output := ts.ReadFile("stdout") + ts.ReadFile("stderr")
	if phrases := english.Find(Test(ts), output); output == "" || len(phrases) > 0 {
		ts.Fatalf("the output is empty, or has English: %q", phrases)
	}
}
