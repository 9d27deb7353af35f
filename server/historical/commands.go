package historical

import (
	"cmp"
	"errors"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/store"
	"github.com/roboconf/workbench/runtime/operation"
)

const (
	commandDir    = "commands/"
	commandExt    = ".commands"
	runRecordKind = "command" // the kind of history record for a command that was run
)

func listCommands(_ *call, a application) (names []string) {
	for _, s := range a.Automation.Scripts {
		if file, ok := strings.CutPrefix(s.Name, commandDir); ok {
			names = append(names, strings.TrimSuffix(file, commandExt))
		}
	}
	return names
}

// commandText returns the script of the named command.
func (a application) commandText(name string) (string, error) {
	for _, s := range a.Automation.Scripts {
		if s.Name == commandDir+name+commandExt {
			return s.Text, nil
		}
	}
	return "", notFound.errorf("%s has no command %q", a.Name, name)
}

// readCommand responds with the script of a command, or with 204 if there is none.
func readCommand(c *call, a application) error {
	if text, _ := a.commandText(strings.TrimSuffix(c.req.PathValue("command"), commandExt)); text != "" {
		return replyText(c, text)
	}
	c.w.WriteHeader(http.StatusNoContent)
	return nil
}

// executeCommand runs a command and responds when it has finished (RA-34). The command continues if the client
// disconnects.
func executeCommand(c *call, a application) error {
	op := manager.RunCommand{Command: strings.TrimSuffix(c.query.Get("command-name"), commandExt)}
	op.By = api.CallerOf(c.ctx()).Name

	_, err := a.commandText(op.Command)
	if err = cmp.Or(err, c.confirm(c.ctx(), a.running.Current().Record, op)); err != nil {
		return err
	}

	events := c.manager().Feed().Subscribe(0, 0)
	id := ""
	defer events.Close()

	err = a.running.Audit(c.ctx(), operation.Words(op), func() (err error) {
		id, err = a.running.Submit(c.ctx(), op)
		return err
	})
	if err != nil {
		return err
	}

	done := errors.New("done")
	err = events.Follow(c.ctx(), func(e feed.Event) error {
		if e.What == feed.Deleted && e.App == a.Name && e.Path == "" {
			return commandFailed.errorf("%s was deleted before the end of the command", a.Name)
		}
		if e.What != feed.Executed || e.Op != id {
			return nil
		}

		switch last, err := c.manager().History(store.Query{Kind: runRecordKind, Operation: id, Limit: 1}); {
		// The commands that this command executes have the same id.
		case len(last) == 0 || last[0].Run.Origin == manager.FromCommand:
			return err
		case last[0].Run.Failed:
			return commandFailed.wrap(errors.New(last[0].Text.String()))
		}

		return done
	})
	if errors.Is(err, done) {
		return nil
	}

	return err
}

// runResult is the Java platform's code for the result of a command.
type runResult int

const (
	runDone runResult = iota + 1
	runSkipped
	runFailed
)

// runJSON is one run of a command in the history. Its times are in milliseconds.
type runJSON struct {
	Application string         `json:"app"`
	Command     string         `json:"cmd"`
	Details     string         `json:"details,omitempty"` // the job, rule, command or token that ran it
	Start       int64          `json:"start"`
	Duration    int64          `json:"duration"`
	Result      runResult      `json:"result"`
	Origin      manager.Origin `json:"origin"`
}

// commandRuns returns the command runs in the history, in the order in which they finished.
func (c *call) commandRuns() (list []runJSON, _ error) {
	records, err := c.manager().History(store.Query{App: c.query.Get("name"), Kind: runRecordKind, Limit: math.MaxInt})
	for _, r := range slices.Backward(records) {
		run := r.Run
		start := r.At.Add(-r.Run.Took)
		f := runJSON{r.App, run.Command, run.By, start.UnixMilli(), run.Took.Milliseconds(), runDone, run.Origin}
		switch {
		case run.Command == "":
			continue
		case run.Failed:
			f.Result = runFailed
		case run.Skipped:
			f.Result = runSkipped
		}

		list = append(list, f)
	}

	return list, err
}

// positiveParam returns a query parameter as an integer, or fallback if it is not a positive integer.
func (c *call) positiveParam(name string, fallback int) int {
	if n, err := strconv.Atoi(c.query.Get(name)); err == nil && n > 0 {
		return n
	}
	return fallback
}

// splitIntoPages splits the runs into pages of the size that the request asks for.
func (c *call) splitIntoPages(list []runJSON) [][]runJSON {
	return slices.Collect(slices.Chunk(list, c.positiveParam("itemsPerPage", 20)))
}

// listRuns responds with one page of the command history, sorted as the request asks.
func listRuns(c *call) error {
	list, err := c.commandRuns()
	if err != nil {
		return err
	}

	criterion := c.query.Get("sortingCriteria")
	slices.SortStableFunc(list, func(x, y runJSON) int {
		switch criterion {
		case "application":
			return cmp.Compare(x.Application, y.Application)
		case "command":
			return cmp.Compare(x.Command, y.Command)
		case "result":
			return cmp.Compare(x.Result, y.Result)
		case "origin":
			return cmp.Compare(x.Origin, y.Origin)
		}

		return cmp.Compare(x.Start, y.Start) // RA-60
	})

	if strings.EqualFold(c.query.Get("sortingOrder"), "desc") {
		slices.Reverse(list)
	}

	pages := c.splitIntoPages(list)
	page := c.positiveParam("page", 1)
	if page <= len(pages) {
		return replyJSON(c, pages[page-1])
	}

	return replyJSON(c, []runJSON{})
}

// countPages responds with the number of pages of the command history.
func countPages(c *call) error {
	list, err := c.commandRuns()
	if err != nil {
		return err
	}
	return replyText(c, strconv.Itoa(len(c.splitIntoPages(list))))
}
