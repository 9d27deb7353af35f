//go:build e2e

package projects

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/simulator/weak"
	"github.com/roboconf/workbench/tui/poll"
)

// trial compares the predicted losses of a project with real ones.
type trial struct {
	*project
	page   string        // the text of /, which has the data
	window time.Duration // for how long requests are sent after a fault
}

func (tr trial) serves() error {
	text, err := tr.request("/")
	if err == nil && text != tr.page {
		return fmt.Errorf("the page is %q, not %q", text, tr.page)
	}
	return err
}

// confirmAll causes each loss of what-if --all, and returns the report.
func (tr trial) confirmAll() (r weak.Report) {
	tr.must(json.Unmarshal([]byte(tr.run("roboconf", "what-if", "--all", "--format=json")), &r))
	var machines []string
	for _, l := range r.Losses {
		if l.Kind == weak.Machine {
			machines = slices.Concat(machines, []string{l.Path}, l.Alike)
		}
	}

	for _, l := range r.Losses {
		if l.Kind == weak.Server {
			tr.confirm(l, machines...)
			continue
		}

		for _, path := range append([]string{l.Path}, l.Alike...) {
			tr.confirm(l, path)
		}
	}

	return r
}

func (tr trial) confirm(l weak.Loss, paths ...string) {
	tr.must(tr.serves())

	crash := func() {
		for _, path := range paths {
			tr.run("roboconf", "fault", "crash", path)
		}
	}

	var seen poll.Result
	var confirmed bool
	switch {
	case l.Noticed() && !l.Lasting:
		seen = tr.briefOutage(crash)
		// the pause before a restart
		confirmed = !seen.Lasting && (seen.Failed > 0 || seen.Slowest > 250*time.Millisecond)
	case l.Lasting:
		crash()
		seen = poll.Measure(tr.t.Context(), tr.window, 0, tr.servesSoon)
		confirmed = seen.Failed == seen.Requests
	default:
		crash()
		seen = poll.Measure(tr.t.Context(), tr.window, 0, tr.serves)
		confirmed = seen.Failed == 0
	}

	tr.t.Logf("%s %s: predicted %s, seen %s", l.Kind, paths, l.Words(), seen.Words())
	if !confirmed {
		tr.t.Errorf("the prediction for %s is wrong", paths)
	}

	if l.Kind != weak.Process {
		tr.run("roboconf", "fault", "heal")
	} else if l.NeedsHelp() {
		tr.run("roboconf", "do", "start", paths[0])
	}

	wait.Until(tr.t, "everything is back", func() error {
		if out, code := tr.try("roboconf", "status", "--wait=30s"); code != 0 {
			return fmt.Errorf("status: %s", out)
		}
		return nil
	})

	tr.must(tr.serves())
}

// servesSoon gives up a request after the window, because those to a dead machine hang.
func (tr trial) servesSoon() error {
	ctx, cancel := context.WithTimeout(tr.t.Context(), tr.window)
	defer cancel()
	return poll.Get(ctx, fmt.Sprintf("http://127.0.0.1:%d/", tr.port))
}

// briefOutage sends requests from before a fault, because a process may be back when the command ends.
func (tr trial) briefOutage(crash func()) poll.Result {
	seen := make(chan poll.Result, 1)
	go func() { seen <- poll.Measure(tr.t.Context(), tr.window, 0, tr.serves) }()
	crash()
	return <-seen
}

const weakCompose = `services:
  web:
    image: busybox
    command: httpd -f -p 8000 -h /www
    ports: ["127.0.0.1:%d:8000"]
    volumes: ["www:/www"]
    stop_signal: SIGKILL
  worker:
    image: busybox
    command: sleep 3600
    restart: always
volumes:
  www:
`

func TestWeakPointsOfCompose(t *testing.T) {
	t.Parallel()

	testenv.NoRetry(t)
	tr := trial{newEmptyProject(t, "weak"), "milk", time.Second}
	tr.write("compose.yaml", fmt.Sprintf(weakCompose, tr.port))
	tr.run("roboconf", "init")
	tr.up()
	tr.run("docker", "exec", tr.container("web"), "sh", "-c", "echo milk >/www/index.html")
	if r := tr.confirmAll(); len(r.Losses) != 5 || r.Weak() != 4 {
		t.Errorf("%d of %d losses are weak points", r.Weak(), len(r.Losses))
	}
}
