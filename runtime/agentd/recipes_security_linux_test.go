package agentd_test

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agentd"
	"github.com/roboconf/workbench/runtime/agentd/agentdtest"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/plugin/plugintest"
)

// patient is a recipe with an agent of its own.
type patient struct {
	plugintest.Recipe
	mode  string // of its file
	outer string // how it is ended: "", "cancel", "stop"

	scope, mark, request string
	config               agentd.Config
	agent                *agentdtest.Agent
	result               *message.RequestResult
	warned               *loud
	left                 int
}

// loud records the log of an agent.
type loud struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (l *loud) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (l *loud) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// more are recipes that plugintest does not contain, because something outside ends them or the request causes the
// problem.
func more() (list []*patient) {
	const commands = "$(rm -rf x) `touch pwned`; touch pwned; ${IFS} \n\"'\\"
	trap := "#!/bin/bash\ntrap 'exit 0' TERM\necho up\nsleep 600 & wait\n"
	stubborn := "#!/bin/bash\ntrap '' TERM INT HUP\necho up\nsleep 600\n"
	value := "#!/bin/bash\nprintf %s \"$port\" | cmp - ../files/expected && [ ! -e pwned ] && echo same\n"
	return []*patient{
		{
			Recipe: plugintest.Recipe{Name: "is not executable", Script: "#!/bin/bash\necho ran\n", Prints: "ran"},
			mode:   "0644",
		},
		{Recipe: plugintest.Recipe{
			Name: "gets $(rm) in a value", Script: value, Prints: "same", Values: map[string]string{"port": commands},
		}},
		{
			Recipe: plugintest.Recipe{Name: "is cancelled", Script: trap, Error: "cancelled", Prints: "up"},
			outer:  "cancel",
		},
		{
			Recipe: plugintest.Recipe{
				Name:   "is cancelled, ignores SIGTERM",
				Script: stubborn,
				Error:  "cancelled",
				Prints: "up",
			},
			outer: "cancel",
		},
		{
			Recipe: plugintest.Recipe{
				Name:   "is running when the agent is stopped",
				Script: trap,
				Error:  "the agent is shutting down",
				Prints: "up",
			},
			outer: "stop",
		},
		{
			Recipe: plugintest.Recipe{
				Name:   "is running when the agent is stopped, with children",
				Script: "#!/bin/bash\n(sleep 600) & sleep 600 & echo up\nwait\n",
				Error:  "the agent is shutting down",
				Prints: "up",
			},
			outer: "stop",
		},
	}
}

// Every bad recipe runs on a whole agent. It ends as specified, the agent reports the failure and handles the next
// request. No process remains except the daemons of successful recipes.
func TestBadRecipes(t *testing.T) {
	b, site := site(t)
	list := more()
	for _, r := range plugintest.Recipes(testing.Short()) {
		if r.Values == nil {
			list = append(list, &patient{Recipe: r})
		}
	}

	for i, p := range list {
		p.begin(t, b, site, i)
	}

	for _, p := range list {
		if p.outer != "" {
			agentdtest.Message(b, p.Name+": its output", func(_ *message.Envelope, o *message.RecipeOutput) bool {
				return o.Request == p.request
			})
		}

		switch p.outer {
		case "cancel":
			b.Send(p.scope, &message.OperationCancel{Request: p.request})
		case "stop":
			p.agent.Stop()
		}
	}

	table := []string{"", "| recipe | limit | ends with | reported | left running |", "| --- | --- | --- | --- | --- |"}
	for _, p := range list {
		p.result = b.Result(p.request)
		p.judge(t, b)
		table = append(table, p.row())
	}

	t.Log(strings.Join(table, "\n"))

	for _, p := range list {
		if p.outer == "stop" {
			p.agent.Wait()
			continue
		}

		next := b.Send(p.scope, &message.InstanceRequest{Path: p.scope + "/page", Status: lifecycle.DeployedStopped})
		if r := b.Result(next); r.Outcome != message.Done {
			t.Errorf("%s: the next request ended %+v", p.Name, r)
		}
	}
}

// begin runs an agent for the recipe and requests a start.
func (p *patient) begin(t *testing.T, b *agentdtest.Manager, c agentd.Config, number int) {
	p.scope = fmt.Sprintf("/vm%d", number)
	p.mark = rand.Text()
	p.warned = &loud{}
	c.Scope = p.scope
	c.Dir = filepath.Join(t.TempDir(), "agent")
	c.Environ = append([]string{"BAD_RECIPE=" + p.mark}, c.Environ...)
	c.Log = slog.New(slog.NewTextHandler(p.warned, nil))
	c.Drain = 200 * time.Millisecond
	p.config = c
	t.Cleanup(func() { // in case the test failed before the end
		for _, pid := range marked(p.mark) {
			_ = syscall.Kill(pid, syscall.SIGKILL)
		}
	})

	p.agent = agentdtest.Run(t, c)
	b.Beat(p.scope)

	set := agentdtest.Model(p.scope)
	set.Graph = set.Graph.WithPolicies(map[string]model.Policy{"Server": {}}) // no retries
	for name, value := range p.Values {
		set.Root.Children[0].Overrides = append(set.Root.Children[0].Overrides,
			model.Override{Name: name, Value: value})
	}

	b.Send(p.scope, set)
	b.State(p.scope, lifecycle.DeployedStarted)

	file := b.File("scripts/start.sh", p.Script)
	if p.mode != "" {
		file.Mode = p.mode
	}

	p.Limit *= 2 // all recipes begin at the same time
	limit := p.Limit
	if limit == 0 {
		limit = 150 * time.Second // a gigabyte takes its time on a busy host
	}

	p.request = b.Send(p.scope, &message.InstanceRequest{
		Path: p.scope + "/server", Status: lifecycle.DeployedStarted, Timeout: limit,
		Files: []message.File{file, b.File("files/expected", p.Values["port"])},
	})
}

// judge compares the result of a recipe with the expected one.
func (p *patient) judge(t *testing.T, b *agentdtest.Manager) {
	t.Helper()

	r := p.result
	want := message.Done
	switch {
	case p.outer == "cancel":
		want = message.Cancelled
	case p.Error != "":
		want = message.Failed
	}

	if r.Outcome != want || (r.ExitCode != p.Code && p.outer == "") ||
		(want == message.Failed && !strings.Contains(r.Reason, p.Error)) {
		t.Errorf("%s: ended %+v, want %v, code %d, %q", p.Name, r, want, p.Code, p.Error)
	}

	state := lifecycle.DeployedStopped
	if want == message.Done {
		state = lifecycle.DeployedStarted
	}

	b.State(p.scope+"/server", state)
	text := ""
	for _, m := range b.Received() {
		if o, ok := m.Body.(*message.RecipeOutput); ok && o.Request == p.request {
			text += o.Text
		}
	}

	if !strings.Contains(text, p.Prints) || len(text) > 1<<20+64<<10 {
		t.Errorf("%s: sent %d bytes, %.100q, want %q", p.Name, len(text), text, p.Prints)
	}
	if !strings.Contains(p.warned.String(), p.Warns) {
		t.Errorf("%s: logged %q, want %q", p.Name, p.warned.String(), p.Warns)
	}

	processes := marked(p.mark)
	p.left = len(processes)
	if p.Stays != (p.left > 0) {
		t.Errorf("%s: processes %v are left; they may stay: %v", p.Name, processes, p.Stays)
	}

	for _, pid := range processes {
		_ = syscall.Kill(pid, syscall.SIGKILL) // it has the mark of this test
	}
}

func (p *patient) row() string {
	limit := "–"
	if p.Limit > 0 {
		limit = p.Limit.String()
	}

	told := p.result.Reason
	if told == "" {
		told = "–"
	}

	left := "nothing"
	if p.left > 0 {
		left = "its daemon, on purpose (PL-71)"
	}

	return fmt.Sprintf("| %s | %s | %s, code %d | %s | %s |", p.Name, limit, p.result.Outcome, p.result.ExitCode,
		strings.NewReplacer("|", `\|`, "\n", " ", p.config.Dir, "…").Replace(told), left)
}

// marked returns the running processes that inherited a mark, in any group or session.
func marked(mark string) (pids []int) {
	entries, _ := os.ReadDir("/proc")
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err != nil {
			continue
		}

		if env, err := os.ReadFile(filepath.Join("/proc", e.Name(), "environ")); err == nil &&
			bytes.Contains(env, []byte("BAD_RECIPE="+mark)) {
			pids = append(pids, pid)
		}
	}

	return pids
}
