package packagetest

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/api/feed"
)

// These scripts run on the machines. Each prints one line for every item that it finds.
var (
	//go:embed processes.sh
	listProcesses string
	//go:embed passwords.sh
	findPasswords string
)

// masked is what an agent writes in place of a secret (PL-72).
const masked = "********"

// runOnMachines runs a script on each machine, and returns the lines that it prints, each prefixed with the path of the
// machine.
func (r *containerRun) runOnMachines(ctx context.Context, script, input string) (lines []string, err error) {
	v, err := r.View(ctx)
	if err != nil {
		return nil, err
	}

	for _, st := range v.App.Statuses {
		if !st.Machine {
			continue
		}

		var out, messages bytes.Buffer
		q := api.ShellRequest{Path: st.Path, Command: []string{"bash", "--norc", "-c", script}}
		exit, err := r.Shell(ctx, q, client.Streams{In: strings.NewReader(input), Out: &out, Err: &messages})
		if err == nil && exit != 0 {
			err = fmt.Errorf("exit code %d: %s", exit, bytes.TrimSpace(messages.Bytes()))
		}

		if err != nil {
			return nil, fmt.Errorf("search %s: %w", st.Path, err)
		}

		for line := range strings.Lines(out.String()) {
			lines = append(lines, st.Path+": "+strings.TrimSpace(line))
		}
	}

	return lines, nil
}

// passwords returns the generated passwords, keyed by a readable name. It returns a skipError if there are none.
func (r *containerRun) passwords(ctx context.Context) (map[string]string, error) {
	list, err := client.Get(ctx, r.Client, api.GetGenerated, api.None{})
	all := map[string]string{}
	for _, s := range list {
		if s.Value != "" {
			all[s.Name+" of "+s.Path] = s.Value
		}
	}

	if err == nil && len(all) == 0 {
		err = skipError("no password was generated")
	}

	return all, err
}

// searchMachines is the step that looks for passwords in the logs of the machines, and in places that every account can
// read.
func (r *containerRun) searchMachines(ctx context.Context) (string, error) {
	passwords, err := r.passwords(ctx)
	if err != nil {
		return "", err
	}

	found, err := r.runOnMachines(ctx, findPasswords, strings.Join(slices.Collect(maps.Values(passwords)), "\n")+"\n")
	if err == nil && len(found) > 0 {
		err = nonFatalError{&failure{"a password is in a log, or each account can read it", found}}
	}

	return "no password is in arguments, readable files or logs", err
}

// searchLogs is the step that looks for passwords in everything that the manager reports and stores. Agents mask the
// passwords that they know, so a mask in the output reveals a recipe that prints a password.
func (r *containerRun) searchLogs(ctx context.Context) (string, error) {
	passwords, err := r.passwords(ctx)
	if err != nil {
		return "", err
	}

	logs, err := client.List(ctx, r.Client, api.GetLogs, api.LogQuery{})
	if err != nil {
		return "", err
	}

	var found []string
	for _, l := range logs {
		if printsPassword(l.Text) {
			found = append(found, fmt.Sprintf("%s prints a password in %s: %s", l.Path, l.Op, l.Text))
		}
	}

	texts, err := r.collectRecords(ctx)
	if err != nil {
		return "", err
	}

	for _, place := range slices.Sorted(maps.Keys(texts)) {
		for _, name := range slices.Sorted(maps.Keys(passwords)) {
			if bytes.Contains(texts[place], []byte(passwords[name])) {
				found = append(found, name+" is in "+place)
			}
		}
	}

	slices.Sort(found)
	if len(found) > 0 {
		return "", &failure{"a password was printed or stored", slices.Compact(found)}
	}

	return "no password is in output, events, plans or the state", nil
}

// printsPassword reports whether a line contains a masked password. A longer row of asterisks is only decoration.
func printsPassword(line string) bool {
	return slices.Contains(strings.FieldsFunc(line, func(r rune) bool { return r != '*' }), masked)
}

// collectRecords returns the responses of the manager and the files of the deployment, keyed by a readable name.
func (r *containerRun) collectRecords(ctx context.Context) (map[string][]byte, error) {
	status, err1 := r.Status(ctx)
	view, err2 := r.View(ctx)
	history, err3 := client.List(ctx, r.Client, api.GetHistory, api.HistoryQuery{})
	dir, err4 := r.Folder()
	if err := errors.Join(err1, err2, err3, err4); err != nil {
		return nil, err
	}

	texts := map[string][]byte{}
	for name, value := range map[string]any{
		"a plan": r.plans, "the status": status, "the state": view.Since(api.View{}), "the history": history,
		"an event": r.events.all(),
	} {
		var err error
		texts[name], err = json.Marshal(value)
		if err != nil {
			return nil, err
		}
	}

	fsys := os.DirFS(dir)
	return texts, fs.WalkDir(fsys, ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() {
			texts["the file "+name], err = fs.ReadFile(fsys, name)
		}

		if errors.Is(err, fs.ErrNotExist) { // the manager is still running, and may have removed the file
			return nil
		}

		return err
	})
}

// eventLog collects the events of a deployment, from which traces are made.
type eventLog struct {
	mu     sync.Mutex
	events []feed.Event
}

// follow appends the manager's events to the log until the event stream is closed.
func (l *eventLog) follow(ctx context.Context, c *client.Client) {
	_ = c.Events(ctx, api.EventQuery{Each: true}, func(e feed.Event) error { // the stream closes when the manager exits
		l.mu.Lock()
		defer l.mu.Unlock()
		l.events = append(l.events, e)
		return nil
	})
}

func (l *eventLog) all() []feed.Event {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.events)
}
