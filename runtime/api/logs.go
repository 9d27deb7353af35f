package api

import (
	"strings"
	"time"
)

// LogLine is a line that a recipe printed.
type LogLine struct {
	Time   time.Time `json:"time"` // when the manager received it
	Path   string    `json:"path"`
	Op     string    `json:"op"`
	Stream string    `json:"stream"` // out or err
	Text   string    `json:"text"`
	Cut    bool      `json:"cut,omitempty"` // output is missing after it
	Run    string    `json:"run,omitempty"` // identifies a run of a recipe; "" for older agents
	// Seq numbers the lines of a book, from 1 on. Lines of earlier versions get theirs when they are read.
	Seq uint64 `json:"seq,omitempty"`
	// Skipped is how many lines before it left the book before its reader got them, see Book.Stream.
	Skipped uint64 `json:"skipped,omitempty"`
}

// LogQuery are the parameters of ReadLogs.
type LogQuery struct {
	Path   string `json:"path"`
	Follow bool   `json:"follow"`
	New    bool   `json:"new,omitempty"`   // only what is printed from now on
	After  uint64 `json:"after,omitempty"` // only the lines after the one with this Seq
	// Actions asks for what users did instead: Op of a line is who, Text is what. Path is ignored.
	Actions bool `json:"actions,omitempty"`
}

// About reports whether a line is from an instance at a path or below it; any line for "".
func (l LogLine) About(path string) bool {
	path = strings.TrimSuffix(path, "/")
	return path == "" || l.Path == path || strings.HasPrefix(l.Path, path+"/")
}
