package class

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"time"
)

// A student opens a TCP connection, sends a Request as one line of JSON, and reads a Reply in the same form. A request
// has the whole progress, so the next one makes up for any that was lost. It has no time of day, because clocks differ.

// Version is that of requests and replies.
const Version = 1

// The limits of a class.
const (
	MaxStudents  = 200
	MaxExercises = 200
	MaxMessage   = 64 << 10 // bytes
	maxCount     = 99       // of steps, and of the hints of an exercise
	maxSeconds   = 99 * 3600
	tokenLength  = 32
)

// A student reports at each Heartbeat, and is away after a silence of AwayAfter.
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

// Position is the step that a student works on; the zero value before the first exercise.
type Position struct {
	Exercise string `json:"exercise"`
	Step     int    `json:"step"`
	Steps    int    `json:"steps"`
}

// Progress is all that a trainer learns of the work of a student.
type Progress struct {
	Results []Result `json:"results,omitempty"`
	At      Position `json:"at,omitzero"`
	Seconds int      `json:"seconds,omitempty"` // spent on that step
}

func resultOf(results []Result, exercise string) Result {
	for _, r := range results {
		if r.Exercise == exercise {
			return r
		}
	}
	return Result{Exercise: exercise}
}

func (p Progress) valid() bool {
	within := func(n, limit int) bool { return n >= 0 && n <= limit }
	return len(p.Results) <= MaxExercises && within(p.Seconds, maxSeconds) &&
		within(p.At.Steps, maxCount) && within(p.At.Step, p.At.Steps) &&
		!slices.ContainsFunc(p.Results, func(r Result) bool { return !within(r.Hints, maxCount) })
}

// Request is the message of a student. It has a result for each exercise of the student's course.
type Request struct {
	Version int    `json:"version"`
	Kind    Kind   `json:"kind"`
	Secret  uint32 `json:"secret"`
	Token   string `json:"token"` // proves whose row it is
	Name    string `json:"name,omitempty"`
	Progress
}

// Verdict is the decision about a request.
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

// Reply is the message of the trainer. It says nothing of other students.
type Reply struct {
	Version int     `json:"version"`
	Verdict Verdict `json:"verdict"`
	Label   string  `json:"label,omitempty"`  // the name in the table
	Course  string  `json:"course,omitempty"` // with OtherCourse; "" for the built-in one
}

// readMessage reads a line. Of a message in another version, it returns only that version.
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

// ReadRequest reads a request, which Room.Receive checks.
func ReadRequest(from io.Reader) (Request, error) {
	q, _, err := readMessage[Request](from)
	return q, err
}

// ReadReply reads a reply, and makes its texts fit for a terminal.
func ReadReply(from io.Reader) (Reply, error) {
	r, version, err := readMessage[Reply](from)
	if version > Version {
		r.Verdict = OtherVersion
	} else if err == nil && r.Verdict == "" { // another program has the port
		err = io.ErrUnexpectedEOF
	}

	r.Label = printable(fmt.Sprintf("%.60s", r.Label))
	r.Course = printable(fmt.Sprintf("%.60s", r.Course))
	return r, err
}
