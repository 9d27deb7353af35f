package simulator

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/manager"
)

// runLog notes the commands of a manager, each with the second of its end.
type runLog struct {
	fsm.StateMachine
	from time.Time
	runs []string
}

func (l *runLog) Step(now time.Time, ev fsm.Event) []fsm.Effect {
	effects := l.StateMachine.Step(now, ev)
	for _, e := range effects {
		if e, ok := e.(manager.CommandEnded); ok {
			l.runs = append(l.runs, fmt.Sprint(int(now.Sub(l.from).Seconds()), " ", e.Command, e.Error))
		}
	}
	return effects
}

func runsDuring(t *testing.T, w *World, text string) string {
	l := &runLog{StateMachine: w.clients[0].stateMachine, from: w.clock()}
	w.clients[0].stateMachine = l
	play(t, w, text)
	return strings.Join(l.runs, ", ")
}

// The two rules of the lamp of 7c6d33f run at the seconds at which that version ran them. Checks come every 25 s, so
// that none meets the end of a sleep period.
func TestReleasedRulesKeepTheirMeaning(t *testing.T) {
	const check = " every 25s]\nCheck http://localhost:8404/load THAT sessions "
	w := lampWith(t, "probes/HAProxy.measures", "[EVENT rest busy"+check+"> 200\n[EVENT rest idle"+check+"< 20\n")

	var text strings.Builder
	for _, step := range [][2]int{
		{5, 310}, {950, 600}, {300, 300}, {5, 250}, {700, 25}, {5, 50}, {100, 100}, {5, 600}, {450, 50}, {5, 600},
	} {
		fmt.Fprintf(&text, "load /front/haproxy sessions %d shared by Tomcat\nrun %ds\n", step[0], step[1])
	}

	const want = "325 add-app, 450 add-app, 575 add-app, 1225 remove-app, 1425 remove-app, 1475 add-app, " +
		"1650 remove-app, 1850 remove-app, 2250 add-app, 2300 remove-app"
	if got := runsDuring(t, w, text.String()); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

// So do the rules of the corpus.
func TestRulesOfTheCorpusKeepTheirMeaning(t *testing.T) {
	for name, want := range map[string]string{
		"incomplete-rule":            "",
		"rule-with-time-constraints": "5 cmd1, 15 cmd1, 25 cmd1",
		"rule-with-comments-2": "5 cmd1, 5 cmd2, 5 cmd3, 5 cmd4, 10 cmd1, 10 cmd2, 10 cmd3, 10 cmd4, " +
			"15 cmd1, 15 cmd2, 15 cmd3, 15 cmd4, 25 cmd1, 25 cmd2, 25 cmd3, 25 cmd4",
	} {
		text, err := os.ReadFile(filepath.Join(testenv.Corpus(t), "core", "rules.autonomic", name+".drl"))
		if err != nil {
			t.Fatal(err)
		}

		scripts := []string{
			"rules.autonomic/test.drl", string(text),
			"probes/MySQL.measures", "[EVENT rest event-1 every 5s]\nCheck http://localhost THAT n > 0\n",
		}

		for n := 1; n <= 4; n++ {
			scripts = append(scripts, fmt.Sprintf("commands/cmd%d.commands", n), "append ran into output/log\n")
		}

		const on, off = "load /back/mysql n 1\nrun ", "\nload /back/mysql n 0\nrun "
		if got := runsDuring(t, lampWith(t, scripts...), on+"17s"+off+"5s\n"+on+"5s"+off+"2m"); got != want {
			t.Errorf("%s:\ngot  %s\nwant %s", name, got, want)
		}
	}
}
