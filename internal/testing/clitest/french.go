package clitest

import (
	"github.com/rogpeppe/go-internal/testscript"

	"github.com/roboconf/workbench/internal/testing/english"
)

// french is exec for a program that must print something, and no English: french PROGRAM ARGUMENT...
func french(ts *testscript.TestScript, neg bool, args []string) {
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
