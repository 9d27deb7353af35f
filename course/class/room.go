package class

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Format is the version of a stored Room and of a stored Record.
const Format = 1

// Room is the trainer's state of a class. The IDs and the labels of its students are unique. Methods never modify a
// slice in place, so a copy of a Room is a snapshot.
type Room struct {
	Version   int       `json:"version"`
	Code      Code      `json:"code,omitzero"`
	Course    string    `json:"course"` // empty for the built-in course
	Exercises []string  `json:"exercises"`
	Students  []Student `json:"students"`
}

// Student is what the trainer knows about one student, as of the latest report.
type Student struct {
	ID    string    `json:"id"` // the digest of the token
	Name  string    `json:"name"`
	Label string    `json:"label"` // the name, with a number if another student had it first
	Seen  time.Time `json:"seen"`  // the time of the latest report, by the trainer's clock
	Progress
}

func digest(text string) string {
	return fmt.Sprintf("%x", sha256.Sum256([]byte(text)))[:tokenLength]
}

// Receive validates a student's request, updates the room if the request is accepted, and returns the reply.
func (r *Room) Receive(now time.Time, q Request) Reply {
	reply := Reply{Version: Version, Verdict: Accepted}
	id := digest(q.Token)
	at := slices.IndexFunc(r.Students, func(s Student) bool { return s.ID == id })
	name, err := ParseName(q.Name)
	switch {
	case q.Version != Version:
		reply.Verdict = OtherVersion

	case q.Secret != r.Code.Secret:
		reply.Verdict = WrongCode

	case q.Kind == Leave:
		r.Remove(id)

	case q.Kind != Join && q.Kind != Report, err != nil, len(q.Token) != tokenLength, !q.isWithinLimits():
		reply.Verdict = Invalid

	case !r.isSameCourse(q.Results):
		reply.Verdict = OtherCourse
		reply.Course = r.Course

	case at < 0 && q.Kind == Report:
		reply.Verdict = Removed

	case at < 0 && len(r.Students) >= MaxStudents:
		reply.Verdict = Full

	default:
		r.Students = slices.Clone(r.Students)
		if at < 0 {
			at = len(r.Students)
			r.Students = append(r.Students, Student{ID: id})
		}

		s := &r.Students[at]
		if s.Name != name {
			s.Label = r.freeLabel(id, name)
			s.Name = name
		}

		s.Seen = now
		s.Progress = r.keepKnownExercises(q.Progress)
		reply.Label = s.Label
	}

	return reply
}

// isSameCourse reports whether results belong to this course, or to an edition of it that shares most exercises. The
// name of a course cannot be used for this, because it is only a file name.
func (r *Room) isSameCourse(results []Result) bool {
	shared := 0
	for _, result := range results {
		if slices.Contains(r.Exercises, result.Exercise) {
			shared++
		}
	}
	return 2*shared > min(len(results), len(r.Exercises))
}

// keepKnownExercises returns p restricted to the room's exercises, so that the name is the only text from a student
// that is stored.
func (r *Room) keepKnownExercises(p Progress) (kept Progress) {
	for _, e := range r.Exercises {
		if result := resultOf(p.Results, e); result != (Result{Exercise: e}) {
			kept.Results = append(kept.Results, result)
		}

		if e == p.At.Exercise {
			kept.At = p.At
			kept.Seconds = p.Seconds
		}
	}

	return kept
}

// freeLabel returns name, with a number appended if another student already has that label.
func (r *Room) freeLabel(id, name string) string {
	label := name
	taken := func(s Student) bool { return s.ID != id && strings.EqualFold(s.Label, label) }
	for n := 2; slices.ContainsFunc(r.Students, taken); n++ {
		label = fmt.Sprintf("%s (%d)", name, n)
	}

	return label
}

// Remove removes a student, who may join again.
func (r *Room) Remove(id string) {
	r.Students = slices.DeleteFunc(slices.Clone(r.Students), func(s Student) bool { return s.ID == id })
}
