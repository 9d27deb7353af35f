package api

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/status"
)

// LogLine is a line that a recipe printed.
type LogLine struct {
	Time   time.Time `json:"time"`   // when the manager received the line
	Path   string    `json:"path"`   // the path of the instance
	Op     string    `json:"op"`     // the operation of the recipe, such as start
	Stream string    `json:"stream"` // out or err
	Text   string    `json:"text"`
	Cut    bool      `json:"cut,omitempty"` // output is missing after this line
	Run    string    `json:"run,omitempty"` // identifies a run of a recipe; "" for older agents
	// Seq numbers the lines of a log, starting at 1. Lines that older versions wrote are numbered when they are read.
	Seq uint64 `json:"seq,omitempty"`
	// Skipped is the number of preceding lines that were dropped from the log before the reader got them.
	Skipped uint64 `json:"skipped,omitempty"`
	// Note says why no lines will arrive for a while, if stay was requested. The other fields are then empty.
	Note i18n.Text `json:"note,omitempty"`
}

// LogQuery selects lines of a log.
type LogQuery struct {
	Path   string `json:"path"`   // only the lines of this instance and of the instances below it
	Follow bool   `json:"follow"` // wait for further lines
	// Stay makes a gateway follow the log until the deployment is removed, even if its manager exits. It needs follow.
	Stay  bool   `json:"stay,omitempty"`
	New   bool   `json:"new,omitempty"`   // only what is printed from now on
	After uint64 `json:"after,omitempty"` // only the lines with a higher seq
	// Actions requests the log of user actions instead. Each line then has the user in op and the action in text, and
	// Path is ignored.
	Actions bool `json:"actions,omitempty"`

	Except []string  `json:"except,omitempty"` // leaves out these instances and the instances below them
	Since  time.Time `json:"since,omitzero"`   // only the lines from this time on
	Until  time.Time `json:"until,omitzero"`   // only the lines up to this time
	Tail   int       `json:"tail,omitempty"`   // of the stored lines, only this many of each instance; 0 for all
}

// About reports whether the line comes from the instance at path or from an instance below it. Every line matches "".
func (l LogLine) About(path string) bool {
	path = strings.TrimSuffix(path, "/")
	return path == "" || l.Path == path || strings.HasPrefix(l.Path, path+"/")
}

// Matches reports whether a line passes the conditions Except, Since and Until.
func (q LogQuery) Matches(l LogLine) bool {
	isTooLate := !q.Until.IsZero() && l.Time.After(q.Until)
	return !l.Time.Before(q.Since) && !isTooLate && !slices.ContainsFunc(q.Except, l.About)
}

// LogTail keeps the last lines of each of several sources.
type LogTail struct {
	Limit int // the number of lines to keep of each source

	count    int
	bySource map[string][]numberedLine
}

// numberedLine is a line with its position among all the lines that were added to a LogTail.
type numberedLine struct {
	LogLine
	number int
}

// Add adds a line of a source, and drops the oldest line of that source if it has too many.
func (t *LogTail) Add(source string, l LogLine) {
	if t.bySource == nil {
		t.bySource = map[string][]numberedLine{}
	}

	t.count++
	lines := append(t.bySource[source], numberedLine{l, t.count})
	t.bySource[source] = lines[max(0, len(lines)-t.Limit):]
}

// Lines returns the lines that were kept, in the order in which they were added.
func (t *LogTail) Lines() []LogLine {
	all := slices.Concat(slices.Collect(maps.Values(t.bySource))...)
	slices.SortFunc(all, func(a, b numberedLine) int { return a.number - b.number })

	lines := make([]LogLine, len(all))
	for k, l := range all {
		lines[k] = l.LogLine
	}

	return lines
}

// OutputQuery selects a recipe of an instance.
type OutputQuery struct {
	Path string `json:"path"` // the path of the instance
	Op   string `json:"op"`   // the operation of the recipe, such as start
}

// HistoryQuery selects records of the history.
type HistoryQuery struct {
	Limit  int    `json:"limit,omitempty"`  // the number of newest records to return; 0 for all
	Before uint64 `json:"before,omitempty"` // only records with a lower seq; 0 for no limit
}

// Record is an entry of the history.
type Record struct {
	At        time.Time `json:"at"`
	Kind      string    `json:"kind"` // operation, change, result, probe, machine, rule, command, instruction ...
	App       string    `json:"app,omitempty"`
	Instance  string    `json:"instance,omitempty"`  // the path of the affected instance, if any
	Operation string    `json:"operation,omitempty"` // the id of the operation that caused the record
	From      string    `json:"from,omitempty"`      // the state before a change
	To        string    `json:"to,omitempty"`        // the state after a change
	Text      i18n.Text `json:"text,omitempty"`
	Failed    bool      `json:"failed,omitempty"` // the change leaves a failure, or the operation is refused
	Seq       uint64    `json:"seq,omitempty"`    // newer records have higher numbers

	Action status.Action `json:"action,omitzero"` // what was requested or changed; missing in older records

	Run status.CommandRun `json:"-"` // as in the store; clients get this information in Text
}

// Did returns the action that a record describes. For records of older versions, it derives the action from the text.
func (r Record) Did() status.Action {
	if r.Action.Verb != "" {
		return r.Action
	}
	return status.OlderAction(r.Kind, r.Text.String())
}
