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
	commandDir = "commands/"
	commandExt = ".commands"
	runRecord  = "command" // the kind of a record of the history
)

func listCommands(_ *call, a application) (names []string) {
	for _, s := range a.Automation.Scripts {
		if file, ok := strings.CutPrefix(s.Name, commandDir); ok {
			names = append(names, strings.TrimSuffix(file, commandExt))
		}
	}
	return names
}

// command returns the text of a command.
func (a application) command(name string) (string, error) {
	for _, s := range a.Automation.Scripts {
		if s.Name == commandDir+name+commandExt {
			return s.Text, nil
		}
	}
	return "", notFound.errorf("%s has no command %q", a.Name, name)
}

func readCommand(c *call, a application) error {
	if text, _ := a.command(strings.TrimSuffix(c.req.PathValue("command"), commandExt)); text != "" {
		return replyText(c, text)
	}
	c.w.WriteHeader(http.StatusNoContent)
	return nil
}

// execute answers when the command has ended (RA-34). The command continues without its client.
func execute(c *call, a application) error {
	op := manager.RunCommand{Command: strings.TrimSuffix(c.query.Get("command-name"), commandExt)}
	op.By = api.CallerOf(c.ctx()).Name

	_, err := a.command(op.Command)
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

		switch last, err := c.manager().History(store.Query{Kind: runRecord, Operation: id, Limit: 1}); {
		case len(last) == 0 || last[0].Run.Origin == manager.FromCommand: // those that it executes have the same id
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

type runResult int

const (
	runDone runResult = iota + 1
	runSkipped
	runFailed
)

type runForm struct {
	Application string         `json:"app"`
	Command     string         `json:"cmd"`
	Details     string         `json:"details,omitempty"` // the job, rule, command or token that ran it
	Start       int64          `json:"start"`
	Duration    int64          `json:"duration"`
	Result      runResult      `json:"result"`
	Origin      manager.Origin `json:"origin"`
}

// runs returns the commands in the history, in the order of their ends.
func (c *call) runs() (list []runForm, _ error) {
	records, err := c.manager().History(store.Query{App: c.query.Get("name"), Kind: runRecord, Limit: math.MaxInt})
	for _, r := range slices.Backward(records) {
		run := r.Run
		start := r.At.Add(-r.Run.Took)
		f := runForm{r.App, run.Command, run.By, start.UnixMilli(), run.Took.Milliseconds(), runDone, run.Origin}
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

// positive returns a parameter that is a number from 1 on, or else a default.
func (c *call) positive(name string, otherwise int) int {
	if n, err := strconv.Atoi(c.query.Get(name)); err == nil && n > 0 {
		return n
	}
	return otherwise
}

func (c *call) pages(list []runForm) [][]runForm {
	return slices.Collect(slices.Chunk(list, c.positive("itemsPerPage", 20)))
}

func listRuns(c *call) error {
	list, err := c.runs()
	if err != nil {
		return err
	}

	criterion := c.query.Get("sortingCriteria")
	slices.SortStableFunc(list, func(x, y runForm) int {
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

	pages := c.pages(list)
	page := c.positive("page", 1)
	if page <= len(pages) {
		return reply(c, pages[page-1])
	}

	return reply(c, []runForm{})
}

func countPages(c *call) error {
	list, err := c.runs()
	if err != nil {
		return err
	}
	return replyText(c, strconv.Itoa(len(c.pages(list))))
}
