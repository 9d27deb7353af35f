package simulator

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/manager"
)

// ended collects the commands that end in a world.
type ended struct {
	fsm.StateMachine
	list []manager.CommandEnded
}

func (m *ended) Step(now time.Time, ev fsm.Event) []fsm.Effect {
	effects := m.StateMachine.Step(now, ev)
	for _, e := range effects {
		if e, ok := e.(manager.CommandEnded); ok {
			m.list = append(m.list, e)
		}
	}
	return effects
}

// The valid commands of the shared corpus run unchanged, to their last instruction.
func TestCorpusCommands(t *testing.T) {
	corpus := testenv.Corpus(t)
	data, err := os.ReadFile(filepath.Join(corpus, "expected.json"))

	var all struct {
		Entries []struct {
			Path, Kind string
			Valid      bool
			Setup      struct {
				Graph, Instances string
				Commands         map[string]string
			}
		}
	}

	if err == nil {
		err = json.Unmarshal(data, &all)
	}

	if err != nil {
		t.Fatal(err)
	}

	count := 0
	for _, e := range all.Entries {
		if e.Kind != "commands" || !e.Valid {
			continue
		}

		count++

		t.Run(filepath.Base(e.Path), func(t *testing.T) {
			text, err := os.ReadFile(filepath.Join(corpus, e.Path))
			if err != nil {
				t.Fatal(err)
			}

			text = bytes.ReplaceAll(text, []byte("into /this/"), []byte("into output/")) // others are refused (CMD-63)
			files := fstest.MapFS{
				"descriptor/application.properties": {
					Data: []byte("application-name = corpus\ngraph-entry-point = main.graph\ninstance-entry-point = main.instances\n"),
				},
				"graph/main.graph":         {Data: []byte(e.Setup.Graph)},
				"instances/main.instances": {Data: []byte(e.Setup.Instances)},
				"commands/tried.commands":  {Data: text},
			}

			for name, text := range e.Setup.Commands {
				files["commands/"+name+".commands"] = &fstest.MapFile{Data: []byte(text)}
			}

			w := New(loadFS(t, files), Options{Seed: 1})
			m := &ended{StateMachine: w.clients[0].stateMachine}
			w.clients[0].stateMachine = m
			w.Do(manager.SetTarget{
				Target: manager.Target{ID: "1", Properties: map[string]string{"handler": "in-memory"}},
			})
			w.Do(manager.RunCommand{Command: "tried"})
			if !w.Settle(settleTimeout) || len(m.list) == 0 {
				t.Fatal("it does not end")
			}

			for _, c := range m.list {
				if c.Error != "" || len(c.Lines) == 0 {
					t.Errorf("%s: %s", c.Command, c.Error)
				}
			}

			if lines := m.list[len(m.list)-1].Lines; len(lines) < strings.Count(string(text), "\ndeploy") {
				t.Errorf("%d instructions", len(lines))
			}
		})
	}

	if count == 0 {
		t.Error("the corpus has no commands")
	}
}

// The valid rules of the shared corpus run unchanged: their commands in order, and not during their sleep period.
func TestCorpusRules(t *testing.T) {
	for name, want := range map[string]string{
		"rule-with-comments-2.drl":       "cmd1 cmd2 cmd3 cmd4 cmd1 cmd2 cmd3 cmd4 cmd1 cmd2 cmd3 cmd4",
		"rule-with-time-constraints.drl": "cmd1 cmd1",
	} {
		text, err := os.ReadFile(filepath.Join(testenv.Corpus(t), "core", "rules.autonomic", name))
		if err != nil {
			t.Fatal(err)
		}

		scripts := []string{"rules.autonomic/test.drl", string(text)}
		for _, command := range []string{"cmd1", "cmd2", "cmd3", "cmd4"} {
			scripts = append(scripts, "commands/"+command+".commands", "write done into %TMP%/note\n")
		}

		w := lampWith(t, scripts...)
		m := &ended{StateMachine: w.clients[0].stateMachine}
		w.clients[0].stateMachine = m
		play(t, w, strings.Repeat("raise event-1 at /front\nrun 5s\n", 3))

		var ran []string
		for _, c := range m.list {
			ran = append(ran, c.Command+c.Error.String())
		}

		if got := strings.Join(ran, " "); got != want {
			t.Errorf("%s runs %q, want %q", name, got, want)
		}
	}
}
