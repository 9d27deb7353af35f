//go:build e2e

// Package puppet_test runs the plugin for Puppet with the real program.
package puppet_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin/plugintest"
	"github.com/roboconf/workbench/runtime/plugin/puppet"
)

// PL-51 to PL-54 with the real program: values arrive unchanged, also malicious ones, and the exit codes have the
// expected meaning.
func TestRealPuppet(t *testing.T) {
	program := e2e.Puppet.Require(t)
	out := filepath.Join(t.TempDir(), "out")
	manifest := `class roboconf_x($runningState = undef, $v = undef, $db = undef, $importDiff = undef) {
  file { '` + out + `': content => "${runningState}|${v}|${db['/db']['ip']}|${importDiff['component']}" }
}`
	c := plugintest.NewCall(t, lifecycle.Update, map[string]string{"roboconf_x/manifests/init.pp": manifest})
	evil := `a'b\c\' $(touch x) ${v} "d"` + "\nlast"
	db := agent.Import{Path: "/db", Vars: []model.Variable{{Name: "DB.ip", Value: model.Text("1.2.3.4")}}}

	c.View.Exports = []model.Variable{{Name: "X.v", Value: model.Text(evil)}}
	c.View.Imports = []agent.Imports{{Prefix: "DB", From: []agent.Import{db}}}
	c.Change = &agent.Change{Prefix: "DB", Import: db, Status: lifecycle.DeployedStarted}

	for range 2 { // exit code 2, then 0
		if r := puppet.New(puppet.Options{Program: program}).Run(t.Context(), &c.Call); r.Failed() {
			t.Fatalf("%+v\n%s", r, c.Text())
		}
	}

	if text, err := os.ReadFile(out); err != nil || string(text) != "|"+evil+"|1.2.3.4|DB" {
		t.Errorf("%q, %v\n%s", text, err, c.Text())
	}
}
