package plugintest

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin"
)

// Recipe is a recipe with a problem, and the expected result.
type Recipe struct {
	Name   string // the problem
	Script string // scripts/start.sh
	// Limit is the time limit. Zero means a minute.
	Limit time.Duration
	// Values are the exports of the instance.
	Values map[string]string
	// Code is the expected exit code. Error is a part of the expected error, or "" for a success.
	Code  int
	Error string
	// Prints and Warns are expected parts of the output and the warnings.
	Prints, Warns string
	// Stays means that the recipe leaves a daemon behind, which must not be killed (PL-71).
	Stays bool
	// Check makes additional checks of the recorded call.
	Check func(t *testing.T, c *Record)
}

// Recipes returns recipes with all kinds of problems. If sample is set, it omits the recipe that takes many seconds of
// CPU time.
func Recipes(sample bool) []Recipe {
	all := slices.Concat(endlessRecipes(), failingRecipes(), unusualRecipes())
	if !sample {
		script := "#!/bin/bash\nhead -c 1000000000 /dev/zero | tr '\\0' '\\n'\necho end\n"
		all = append(all, Recipe{Name: "prints 1 GB", Script: script, Prints: "end", Check: checkOutputBounded})
	}
	return all
}

// endlessRecipes returns recipes with processes that never exit by themselves.
func endlessRecipes() []Recipe {
	const limit = time.Second
	return []Recipe{
		{
			Name:   "hangs",
			Script: "#!/bin/bash\necho up\nsleep 600\n",
			Limit:  limit,
			Error:  "timeout after ",
			Prints: "up",
		},
		{
			Name:   "forks and hangs",
			Script: "#!/bin/bash\nfor i in {1..30}; do (sleep 600; echo never) & done\nwait\n",
			Limit:  limit,
			Error:  "timeout after ",
		},
		{
			Name:   "forks for ever",
			Script: "#!/bin/bash\nf() { sleep 0.05; f & }\nf\nf\nwait\nsleep 600\n",
			Limit:  limit,
			Error:  "timeout after ",
		},
		{
			Name:   "ignores SIGTERM",
			Script: "#!/bin/bash\ntrap '' TERM INT HUP\nwhile :; do sleep 600; done\n",
			Limit:  limit,
			Error:  "timeout after ",
		},
		{
			Name:   "has children that ignore SIGTERM",
			Script: "#!/bin/bash\n(trap '' TERM; sleep 600) &\nsleep 600\n",
			Limit:  limit,
			Error:  "timeout after ",
		},
		{
			Name:   "puts jobs in groups of their own",
			Script: "#!/bin/bash\nset -m\nsleep 600 & sleep 600 & wait\n",
			Limit:  limit,
			Error:  "timeout after ",
		},
		{Name: "stops itself", Script: "#!/bin/bash\nkill -STOP $$\n", Limit: limit, Error: "timeout after "},
		{Name: "loops", Script: "#!/bin/bash\nwhile :; do :; done\n", Limit: limit, Error: "timeout after "},
		{
			Name:   "prints for ever",
			Script: "#!/bin/bash\nyes\n",
			Limit:  limit,
			Error:  "timeout after ",
			Prints: "bytes left out",
		},
		{
			Name:   "closes its output and hangs",
			Script: "#!/bin/bash\nexec >&- 2>&-\nsleep 600\n",
			Limit:  limit,
			Error:  "timeout after ",
		},
		{
			Name:   "tidies up when it is terminated",
			Script: "#!/bin/bash\ntrap 'echo tidied; kill $!; exit 0' TERM\nsleep 600 &\nwait\n",
			Limit:  limit,
			Error:  "timeout after ",
			Prints: "tidied",
		},
		{
			Name:   "leaves a daemon that keeps the pipes",
			Script: "#!/bin/bash\necho up\nsleep 600 &\n",
			Prints: "up",
			Warns:  "still uses the output",
			Stays:  true,
		},
		{
			Name:   "leaves a daemon without pipes",
			Script: "#!/bin/bash\nsleep 600 >/dev/null 2>&1 &\necho up\n",
			Prints: "up",
			Stays:  true,
		},
		{
			Name:   "leaves a daemon in a session of its own",
			Script: "#!/bin/bash\nsetsid sleep 600 >/dev/null 2>&1 </dev/null &\n",
			Stays:  true,
		},
	}
}

// failingRecipes returns recipes that fail immediately.
func failingRecipes() []Recipe {
	return []Recipe{
		{
			Name:   "exits with 1",
			Script: "#!/bin/bash\necho why >&2\nexit 1\n",
			Code:   1,
			Error:  "exit code 1",
			Prints: "why",
		},
		{Name: "succeeds after an error inside", Script: "#!/bin/bash\nfalse\ncat /none 2>/dev/null\nexit 0\n"},
		{Name: "kills itself", Script: "#!/bin/bash\nkill -KILL $$\n", Code: 137, Error: "killed by SIGKILL"},
		{
			Name:   "kills its group",
			Script: "#!/bin/bash\ntrap '' TERM\nsleep 600 &\nkill -KILL 0\n",
			Code:   137,
			Error:  "killed by SIGKILL",
		},
		{
			Name:   "has CRLF",
			Script: "#!/bin/bash\r\nexit 0\r\n",
			Error:  `ends with CRLF, so the system looks for "/bin/bash\r"`,
		},
		{Name: "has CRLF with env", Script: "#!/usr/bin/env bash\r\nexit 0\r\n", Code: 127, Error: "ends with CRLF"},
		{Name: "names no interpreter", Script: "echo hello\n", Error: "its first line names no interpreter"},
		{
			Name:   "names one that is not there",
			Script: "#!/opt/none/bin/lua\n",
			Error:  "interpreter not found: /opt/none/bin/lua",
		},
		{Name: "is empty", Script: "", Error: "names no interpreter"},
		{
			Name:   "is no program",
			Script: "\x7fELF\x02\x01\x01\x00garbage",
			Error:  "it is not a program for this machine",
		},
		{Name: "names a folder", Script: "#!/tmp\n", Error: "permission denied"},
		{
			Name:   "has too large an environment",
			Script: "#!/bin/bash\n",
			Values: map[string]string{"X.a": strings.Repeat("x", 70_000)},
			Error:  "X.a has 70003 bytes",
		},
		{
			Name:   "has a value with a zero byte",
			Script: "#!/bin/bash\n",
			Values: map[string]string{"X.a": "a\x00b"},
			Error:  "contains a zero byte",
		},
	}
}

// unusualRecipes returns recipes that succeed, but do unusual things.
func unusualRecipes() []Recipe {
	return []Recipe{
		{Name: "reads its input", Script: "#!/bin/bash\ncat\nread x || echo end of file\n", Prints: "end of file"},
		{
			Name:   "asks the terminal",
			Script: "#!/bin/bash\nread x </dev/tty || echo no terminal\n",
			Prints: "no terminal",
		},
		{
			Name:   "prints binary",
			Script: "#!/bin/bash\nhead -c 100000 /dev/urandom\nprintf '\\nA\\xff\\xfeB\\n'\n",
			Prints: "A\uFFFDB",
		},
		{Name: "prints no line end", Script: "#!/bin/bash\nprintf last\n", Prints: "last"},
		{
			Name:   "gets a value with commands",
			Values: map[string]string{"X.evil": "$(touch pwned) `touch pwned`; touch pwned #'\""},
			Script: "#!/bin/bash\necho \"$evil\" $evil\n",
			Prints: "$(touch pwned) `touch pwned`; touch pwned #'\"",
			Check: func(t *testing.T, c *Record) {
				if _, err := os.Stat(filepath.Join(c.Dir, "scripts", "pwned")); err == nil {
					t.Error("a value was run")
				}
			},
		},
		{
			Name:   "gets a value of several lines",
			Values: map[string]string{"X.v": "one\ntwo 'x' \"y\" é"},
			Script: "#!/bin/bash\necho \"$v\"\n",
			Prints: "one\ntwo 'x' \"y\" é",
		},
		{Name: "removes its folder", Script: "#!/bin/bash\nrm -rf ../../instance\necho gone\n", Prints: "gone"},
		{Name: "rewrites itself", Script: "#!/bin/bash\nrm -- \"$0\"\necho changed >\"$0\"\nexit 0\n"},
		{
			Name:   "removes its context file",
			Script: "#!/bin/bash\nrm \"$ROBOCONF_CONTEXT_FILE\"\nln -s \"$0\" \"$ROBOCONF_CONTEXT_FILE\"\n",
		},
		{Name: "takes away its own bit", Script: "#!/bin/bash\nchmod 000 \"$0\"\n"},
	}
}

// checkOutputBounded checks that the forwarded output is limited (PL-72).
func checkOutputBounded(t *testing.T, c *Record) {
	size := 0
	for _, l := range c.Lines("") {
		size += len(l) + 1
	}

	if size > 1<<20+100 {
		t.Errorf("%d bytes were forwarded", size)
	}
}

// Adverse runs each recipe with a plugin for scripts. It checks the result, the duration and the memory use of this
// process, and that no process remains.
func Adverse(t *testing.T, p plugin.Plugin, recipes []Recipe) {
	for _, r := range recipes {
		t.Run(r.Name, func(t *testing.T) { r.run(t, p) })
	}
}

// run runs the recipe as a start operation, and checks the outcome against the expectations in r.
func (r *Recipe) run(t *testing.T, p plugin.Plugin) {
	if r.Limit > 0 {
		t.Parallel() // these recipes wait most of the time
	}

	c := NewCall(t, lifecycle.Start, map[string]string{"scripts/start.sh": r.Script})
	c.Who.Request = fmt.Sprintf("adverse-%d-%d", os.Getpid(), time.Now().UnixNano())
	c.Context = filepath.Join(filepath.Dir(c.Dir), "context.json")

	for name, value := range r.Values {
		c.View.Exports = append(c.View.Exports, model.Variable{Name: name, Value: model.Text(value)})
	}

	c.View.Imports = []agent.Imports{{Prefix: "DB"}}
	limit := r.Limit
	if limit == 0 {
		limit = time.Minute
	}

	if err := p.Initialize(t.Context(), &c.Call); err != nil {
		t.Fatal(err)
	}

	before := residentMemory()
	began := time.Now()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()

	got := p.Run(ctx, &c.Call)
	took := time.Since(began)
	t.Logf("ended after %v: %+v", took.Round(10*time.Millisecond), got)

	if got.ExitCode != r.Code || !strings.Contains(got.Error, r.Error) || (r.Error == "") != (got.Error == "") {
		t.Errorf("ended with %+v; want code %d, %q", got, r.Code, r.Error)
	}
	if !strings.Contains(c.Text(), r.Prints) {
		t.Errorf("printed %.300q; want %q", c.Text(), r.Prints)
	}
	if !strings.Contains(c.Warnings(), r.Warns) || (r.Warns == "" && c.Warnings() != "") {
		t.Errorf("warned %q; want %q", c.Warnings(), r.Warns)
	}
	if took > time.Minute {
		t.Errorf("took %v", took)
	}

	switch grown := residentMemory() - before; {
	case r.Limit > 0: // other tests run at the same time
	case grown > maxGrowth:
		t.Errorf("the memory grew by %d MiB", grown>>20)
	case grown > 1<<20:
		t.Logf("the memory grew by %d MiB", grown>>20)
	}

	if _, err := os.Lstat(c.Context); err == nil {
		t.Error("the file of ROBOCONF_CONTEXT_FILE stays")
	}

	r.checkRemainingProcesses(t, c)

	if r.Check != nil {
		r.Check(t, c)
	}
}

// checkRemainingProcesses checks that no process of the recipe remains. If the recipe should leave a daemon, it checks
// that the daemon remains, and kills it.
func (r *Recipe) checkRemainingProcesses(t *testing.T, c *Record) {
	if left := findProcesses(c.Who.Request); !r.Stays {
		if len(left) > 0 {
			t.Errorf("processes %v are left", left)
		}
		return
	}

	seen := false // a process that executes another program has no environment for a moment
	wait.True(t, "its daemon was seen, then ended", func() bool {
		left := findProcesses(c.Who.Request)
		for _, pid := range left {
			seen = true
			_ = syscall.Kill(pid, syscall.SIGKILL) // started by this test
		}
		return seen && len(left) == 0
	})
}

// findProcesses returns the processes that have a request ID in their environment, in any group or session.
func findProcesses(request string) (pids []int) {
	mark := []byte("ROBOCONF_REQUEST_ID=" + request + "\x00")
	entries, _ := os.ReadDir("/proc") // Adverse needs Linux
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err != nil {
			continue
		}

		env, err := os.ReadFile(filepath.Join("/proc", e.Name(), "environ")) // empty for a process that has exited
		if err == nil && bytes.Contains(env, mark) {
			pids = append(pids, pid)
		}
	}

	return pids
}

// residentMemory returns the resident memory of this process in bytes, or 0 where it is unknown.
func residentMemory() int64 {
	text, err := os.ReadFile("/proc/self/statm")
	if fields := strings.Fields(string(text)); err == nil && len(fields) > 1 {
		pages, _ := strconv.ParseInt(fields[1], 10, 64) // the kernel writes numbers
		return pages * int64(os.Getpagesize())
	}
	return 0
}
