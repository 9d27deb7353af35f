package up

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// Ten minutes of waiting are about twenty lines of a log. A problem is told at once, and only once.
func TestWaitingInALog(t *testing.T) {
	var out bytes.Buffer
	w := newWriter(cli.Streams{Out: &out, Err: &out}, appdir.Selector{Environment: "staging"}, "text")
	begun := time.Now()
	for second := range 600 {
		var waiting api.Waiting
		p := api.Progress{Activity: "waiting for its agent", Since: begun}
		if second >= 120 {
			p.Problem = "nothing arrives"
			p.Console = []string{fmt.Sprint("\x1b[2Jtry ", second)}
		}

		waiting.Add("/a", &p, true)
		waiting.Add("/b", &p, true)
		w.reportWaiting(waiting, begun.Add(time.Duration(second)*time.Second))
	}

	text := out.String()
	const trouble = "/a, /b: nothing arrives\nlast console output of /a, /b:\n  | try 120\n" +
		"2 machines run and cost money: /a, /b; to end that, run roboconf destroy -e staging\n"
	if !strings.HasPrefix(text, "waiting for its agent: /a 2s, /b 2s\n") || !strings.Contains(text, trouble) ||
		strings.Count(text, "\n") != 24 {
		t.Error(text)
	}
}

// The reason why several machines fail is told once while they fail, and once in the result.
func TestOneReasonIsToldOnce(t *testing.T) {
	var out bytes.Buffer
	w := newWriter(cli.Streams{Out: &out, Err: &out}, appdir.Selector{Environment: "staging"}, "text")
	st := api.Status{Environment: "staging"}
	for try, to := range []lifecycle.State{lifecycle.Deploying, lifecycle.Deploying, lifecycle.NotDeployed} {
		for n, path := range []string{"/a", "/b", "/c"} {
			f := &lifecycle.Failure{Operation: "create machine", Time: time.Unix(int64(try+1), 0)}
			f.Message = fmt.Sprintf("no image for %s (request 1234567%d-0000-0000-0000-00000000000%d)", path, try, n)
			w.printEvent(feed.Event{Path: path, What: feed.Changed, From: lifecycle.Deploying, To: to, Failure: f})
			if to == lifecycle.NotDeployed {
				st.Instances = append(st.Instances, api.Instance{Path: path, Machine: true, Problem: f.Words()},
					api.Instance{Path: path + "/app", Waits: []i18n.Text{f.Reason()}})
			}
		}
	}

	if text := out.String(); strings.Count(text, "no image") != 1 || strings.Count(text, "same reason as /a") != 2 {
		t.Error(text)
	}

	out.Reset()
	w.printNotStarted(st)
	if text := out.String(); strings.Count(text, "\n") != 1 || !strings.HasPrefix(text, "/a, /b, /c have failed: ") {
		t.Error(text)
	}
}
