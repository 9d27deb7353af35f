//go:build linux

package external_test

import (
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin/external"
	"github.com/roboconf/workbench/runtime/plugin/plugintest"
)

// call returns a call of the installer Make.
func call(t *testing.T, op lifecycle.Operation, installer string) *plugintest.Record {
	c := plugintest.NewCall(t, op, map[string]string{"installers/make": installer})
	c.View.Installer = "Make"
	return c
}

func TestContract(t *testing.T) {
	plugintest.Run(t, external.New(), map[string]string{"installers/script": "#!/bin/sh\necho \"$1\"\n"})
}

// PL-66
func TestInstallerGetsOperationDirectoryAndEnvironment(t *testing.T) {
	const installer = "#!/bin/sh\necho \"$# $1 $PWD $port $password\"\ngrep -c '\"value\": \"80\"' \"$ROBOCONF_CONTEXT_FILE\"\n"
	for _, op := range plugintest.Operations {
		c := call(t, op, installer)
		c.Secrets = []string{"hunter22"}
		c.View.Exports = []model.Variable{
			{Name: "X.password", Value: model.Text("hunter22")}, {Name: "X.port", Value: model.Text("80")},
		}

		r := external.New().Run(t.Context(), &c.Call)
		if want := "1 " + op.String() + " " + c.Dir + " 80 ********\n1"; r.Failed() || c.Text() != want {
			t.Errorf("%s: %+v, printed %q; want %q", op, r, c.Text(), want)
		}
	}
}

// PL-34, PL-70
func TestFailuresAreThoseOfScripts(t *testing.T) {
	for installer, want := range map[string]string{
		"#!/bin/sh\nexit 3\n":     "exit code 3",
		"#!/bin/sh\nkill -9 $$\n": "killed by SIGKILL",
		"#!/opt/none\n":           "interpreter not found: /opt/none",
		"exit 0\n":                "its first line names no interpreter",
	} {
		if r := external.New().Run(t.Context(),
			&call(t, lifecycle.Start, installer).Call); !strings.Contains(r.Error, want) {
			t.Errorf("%q: %+v; want %q", installer, r, want)
		}
	}

	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()

	r := external.New().Run(ctx, &call(t, lifecycle.Start, "#!/bin/sh\nsleep 600\n").Call)
	if !strings.HasPrefix(r.Error, "timeout after") {
		t.Errorf("an installer that hangs: %+v", r)
	}
}

// PL-67
func TestMissingInstallerIsRefused(t *testing.T) {
	c := call(t, lifecycle.Start, "#!/bin/sh\n")
	c.View.Installer = "chef"

	const want = "the installer chef of X is not built in, and the recipe has no file installers/chef"
	if err := external.New().Initialize(t.Context(), &c.Call); err == nil || !strings.HasPrefix(err.Error(), want) {
		t.Errorf("initialize: %v", err)
	}

	if r := external.New().Run(t.Context(), &c.Call); !strings.HasPrefix(r.Error, want) {
		t.Errorf("start: %+v", r)
	}

	if err := os.RemoveAll(c.Dir); err != nil {
		t.Fatal(err)
	}

	c.Op = lifecycle.Undeploy

	if r := external.New().Run(t.Context(), &c.Call); r.Failed() || c.Warnings() == "" {
		t.Errorf("PL-23: %+v, warnings %q", r, c.Warnings())
	}
}
