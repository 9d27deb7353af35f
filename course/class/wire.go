package class

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"time"
)

// A student opens a TCP connection, sends a Request as one line of JSON, and reads a Reply in the same form. Each
// request contains the complete progress, so the next one makes up for any that was lost. Requests contain no time of
// day, because clocks differ.

// Version is the protocol version of requests and replies.
const Version = 1

// The limits of a class.
const (
	MaxStudents  = 200
	MaxExercises = 200
	MaxMessage   = 64 << 10 // bytes
	maxCount     = 99       // the maximum number of steps, and of hints, in an exercise
	maxSeconds   = 99 * 3600
	tokenLength  = 32
)

// A student reports once per Heartbeat, and counts as away after no report has arrived for AwayAfter.
const (
	Heartbeat = 5 * time.Second
	AwayAfter = 4 * Heartbeat
)

// Kind is what a request asks for.
type Kind string

// The kinds of requests. Only Join adds a student, so a late Report does not bring a removed one back.
const (
	Join   Kind = "join"
	Report Kind = "report"
	Leave  Kind = "leave"
)

// Result is what a student has done in an exercise.
type Result struct {
	Exercise string `json:"exercise"`
	Solved   bool   `json:"solved,omitempty"`
	Skipped  bool   `json:"skipped,omitempty"`
	Hints    int    `json:"hints,omitempty"`
}

// Position is the step that a student is working on. It is the zero value before the first exercise.
type Position struct {
	Exercise string `json:"exercise"`
	Step     int    `json:"step"`
	Steps    int    `json:"steps"`
}

// Progress is everything that a trainer learns about the work of a student.
type Progress struct {
	Results []Result `json:"results,omitempty"`
	At      Position `json:"at,omitzero"`
	Seconds int      `json:"seconds,omitempty"` // the time spent on the step At
}

// resultOf returns the result for an exercise, or an empty result for it if there is none.
func resultOf(results []Result, exercise string) Result {
	for _, r := range results {
		if r.Exercise == exercise {
			return r
		}
	}
	return Result{Exercise: exercise}
}

// isWithinLimits reports whether all numbers in the progress are within the limits of a class.
func (p Progress) isWithinLimits() bool {
	within := func(n, limit int) bool { return n >= 0 && n <= limit }
	return len(p.Results) <= MaxExercises && within(p.Seconds, maxSeconds) &&
		within(p.At.Steps, maxCount) && within(p.At.Step, p.At.Steps) &&
		!slices.ContainsFunc(p.Results, func(r Result) bool { return !within(r.Hints, maxCount) })
}

// Request is the message that a student sends. It has a result for each exercise of the student's course.
type Request struct {
	Version int    `json:"version"`
	Kind    Kind   `json:"kind"`
	Secret  uint32 `json:"secret"`
	Token   string `json:"token"` // identifies and authenticates the student
	Name    string `json:"name,omitempty"`
	Progress
}

// Verdict is the trainer's decision about a request.
type Verdict string

// The verdicts.
const (
	Accepted     Verdict = "accepted"
	WrongCode    Verdict = "wrong-code"
	OtherCourse  Verdict = "other-course"
	OtherVersion Verdict = "other-version"
	Full         Verdict = "full"
	Removed      Verdict = "removed"
	Invalid      Verdict = "invalid"
)

// Reply is the trainer's answer to a Request. It reveals nothing about other students.
type Reply struct {
	Version int     `json:"version"`
	Verdict Verdict `json:"verdict"`
	Label   string  `json:"label,omitempty"`  // the student's name in the trainer's table
	Course  string  `json:"course,omitempty"` // set with OtherCourse; empty for the built-in course
}

// readMessage reads one line of JSON. If the message has another protocol version, it only returns that version.
func readMessage[T any](from io.Reader) (message T, version int, err error) {
	line, err := bufio.NewReader(io.LimitReader(from, MaxMessage)).ReadBytes('\n')
	if err != nil {
		return message, 0, err
	}

	var head struct{ Version int }
	if err = json.Unmarshal(line, &head); err == nil && head.Version == Version {
		err = json.Unmarshal(line, &message)
	}

	return message, head.Version, err
}

// ReadRequest reads a request without validating it. Room.Receive validates it.
func ReadRequest(from io.Reader) (Request, error) {
	q, _, err := readMessage[Request](from)
	return q, err
}

// ReadReply reads a reply, and makes its texts safe to print in a terminal.
func ReadReply(from io.Reader) (Reply, error) {
	r, version, err := readMessage[Reply](from)
	if version > Version {
		r.Verdict = OtherVersion
	} else if err == nil && r.Verdict == "" { // another program is listening on the port
		err = io.ErrUnexpectedEOF
	}

	r.Label = sanitizeText(fmt.Sprintf("%.60s", r.Label))
	r.Course = sanitizeText(fmt.Sprintf("%.60s", r.Course))
	return r, err
}
