package api

import (
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/status"
)

// LogLine is a line that a recipe printed.
type LogLine struct {
	Time   time.Time `json:"time"`   // when the manager received it
	Path   string    `json:"path"`   // the path of the instance
	Op     string    `json:"op"`     // the operation of the recipe, such as start
	Stream string    `json:"stream"` // out or err
	Text   string    `json:"text"`
	Cut    bool      `json:"cut,omitempty"` // output is missing after it
	Run    string    `json:"run,omitempty"` // identifies a run of a recipe; "" for older agents
	// Seq numbers the lines of a log, from 1 on. Lines of earlier versions get theirs when they are read.
	Seq uint64 `json:"seq,omitempty"`
	// Skipped is how many lines before it left the log before its reader got them.
	Skipped uint64 `json:"skipped,omitempty"`
	// Note says why no lines can come for a while, if stay was requested. The other fields are empty then.
	Note i18n.Text `json:"note,omitempty"`
}

// LogQuery selects lines of a log.
type LogQuery struct {
	Path   string `json:"path"`            // only the lines of this instance and of those below it
	Follow bool   `json:"follow"`          // wait for further lines
	Stay   bool   `json:"stay,omitempty"`  // with follow, for a gateway: end with the deployment, not with its manager
	New    bool   `json:"new,omitempty"`   // only what is printed from now on
	After  uint64 `json:"after,omitempty"` // only the lines with a higher seq
	// Actions asks for what users did instead: a line has the user in op, and the action in text. Path is ignored.
	Actions bool `json:"actions,omitempty"`
}

// About reports whether a line is from an instance at a path or below it; any line for "".
func (l LogLine) About(path string) bool {
	path = strings.TrimSuffix(path, "/")
	return path == "" || l.Path == path || strings.HasPrefix(l.Path, path+"/")
}

// OutputQuery selects a recipe of an instance.
type OutputQuery struct {
	Path string `json:"path"` // the path of the instance
	Op   string `json:"op"`   // the operation of the recipe, such as start
}

// HistoryQuery selects records of the history.
type HistoryQuery struct {
	Limit  int    `json:"limit,omitempty"`  // only this number of the newest records; 0 for all
	Before uint64 `json:"before,omitempty"` // only those with a lower seq; 0 for no limit
}

// Record is an entry of the history.
type Record struct {
	At        time.Time `json:"at"`
	Kind      string    `json:"kind"` // operation, change, result, probe, machine, rule, command, instruction ...
	App       string    `json:"app,omitempty"`
	Instance  string    `json:"instance,omitempty"`  // the path of the instance that it is about, if any
	Operation string    `json:"operation,omitempty"` // the id of the operation that caused it
	From      string    `json:"from,omitempty"`      // the state before a change
	To        string    `json:"to,omitempty"`        // the state after a change
	Text      i18n.Text `json:"text,omitempty"`
	Failed    bool      `json:"failed,omitempty"` // the change leaves a failure, or the operation is refused
	Seq       uint64    `json:"seq,omitempty"`    // newer records have higher numbers

	Action status.Action `json:"action,omitzero"` // what was requested or changed; earlier versions wrote none

	Run status.CommandRun `json:"-"` // as in the store; clients have it in Text
}

// Did returns the action of a record of any version.
func (r Record) Did() status.Action {
	if r.Action.Verb != "" {
		return r.Action
	}
	return status.OlderAction(r.Kind, r.Text.String())
}
