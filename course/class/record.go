package class

import (
	"fmt"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

// Disclosure tells the student which data a Request sends to the trainer.
const Disclosure i18n.Text = "The trainer gets your name and your progress: exercises, step, time on it, number of " +
	"hints. Your files and what you type are not sent."

// forgetAfter is the time without replies after which a membership expires, so that a laptop does not keep contacting
// the address in every later network.
const forgetAfter = 14 * 24 * time.Hour

// Record is the stored state of a student in one course. All terminals of the student share it.
type Record struct {
	Version int `json:"version"`
	Membership
	Results []Result      `json:"results,omitempty"`
	At      Position      `json:"at,omitzero"`
	Spent   time.Duration `json:"spent,omitempty"` // the time spent on the step At, counted until Ticked
	Ticked  time.Time     `json:"ticked,omitzero"`
}

// Membership is the relation of a student to a class.
type Membership struct {
	Key  string `json:"key,omitempty"` // random, and never sent
	Name string `json:"name,omitempty"`
	Code Code   `json:"code,omitzero"` // zero if the student is not in a class
	// Reply is the trainer's latest reply, and is zero before the first one. Heard is the time of that reply, or else
	// the time of joining.
	Reply  Reply     `json:"reply,omitzero"`
	Heard  time.Time `json:"heard,omitzero"`
	Silent bool      `json:"silent,omitempty"` // the last request got no reply
}

// Joined reports whether the student is in a class, and therefore sends progress.
func (m Membership) Joined() bool { return m.Code != Code{} }

// Leave clears the membership. The name is kept as the default for the next class.
func (m *Membership) Leave() { *m = Membership{Key: m.Key, Name: m.Name} }

// ApplyReply updates the membership with the trainer's reply. A zero Reply means that the trainer did not answer. A
// refusal cancels the membership, with one exception: for an accepted member, WrongCode counts as no answer, because
// another class may be using the same address for a while.
func (m *Membership) ApplyReply(now time.Time, r Reply) {
	m.Silent = r == (Reply{}) || (r.Verdict == WrongCode && m.Reply.Verdict == Accepted)
	if m.Silent {
		return
	}

	m.Reply = r
	m.Heard = now

	if r.Verdict != Accepted {
		m.Code = Code{}
	}
}

// Words returns a message that describes the state of the membership to the student.
func (m Membership) Words() i18n.Text {
	switch {
	case m.Silent && m.Code.Address.Addr().IsLoopback():
		return i18n.Textf("the class at %s does not answer: it is closed, has a new code, or is on another computer "+
			"and needs --address there. Work on: your progress is sent later", m.Code.Address.String())
	case m.Silent:
		return i18n.Textf("the class at %s does not answer: it is closed, has a new code, or is in another network, "+
			"or a firewall, a VPN or the Wi-Fi keeps you apart. Work on: your progress is sent later",
			m.Code.Address.String())
	}

	switch m.Reply.Verdict {
	case "":
		return "you are in no class"
	case Accepted:
		return i18n.Textf("you are in the class as %s", m.Reply.Label)
	case WrongCode:
		return "the trainer refuses this code: it is that of another or an earlier class; ask for today's code"
	case OtherCourse:
		if m.Reply.Course == "" {
			return "this class does the built-in exercises; join it with roboconf learn --join CODE, without a file"
		}
		return i18n.Textf("this class does the course %s; get its file, and run roboconf learn FILE --join CODE",
			m.Reply.Course)
	case Full:
		return "the class is full; ask the trainer to remove students who have left"
	case Removed:
		return "the trainer has removed you from the class; you can join again"
	}

	return "the trainer has another version of roboconf; use the same one"
}

// Tick adds the time since the previous call to the time spent on the current step. A long gap is not counted, because
// it means that the workbench was closed, the host was asleep, or its clock was changed. Tick also cancels a membership
// that has had no reply for forgetAfter.
func (r *Record) Tick(now time.Time) {
	if gap := now.Sub(r.Ticked); gap > 0 && gap <= AwayAfter {
		r.Spent += gap
	}

	r.Ticked = now

	if r.Joined() && now.Sub(r.Heard) > forgetAfter {
		r.Leave()
	}
}

// Note stores the result of an exercise. The solved flag and the number of hints used are kept when the student
// restarts the exercise.
func (r *Record) Note(result Result) {
	old := resultOf(r.Results, result.Exercise)
	result.Solved = result.Solved || old.Solved
	result.Hints = min(max(result.Hints, old.Hints), maxCount)
	result.Skipped = result.Skipped && !result.Solved

	if result != old {
		r.Results = append(slices.DeleteFunc(slices.Clone(r.Results), func(o Result) bool { return o == old }), result)
	}
}

// Move sets the step that the student is working on, and resets the time spent if the step has changed.
func (r *Record) Move(to Position) {
	to.Step = min(to.Step, maxCount)
	to.Steps = min(to.Steps, maxCount)
	if to != r.At {
		r.At = to
		r.Spent = 0
	}
}

// LeaveRequest returns the request that removes the student from the class. The student has a different token in each
// class.
func (m Membership) LeaveRequest() Request {
	token := digest(fmt.Sprint(m.Key, m.Code.Secret))
	return Request{Version: Version, Kind: Leave, Secret: m.Code.Secret, Token: token}
}

// Request returns the next request to send: a Join until the trainer has accepted the student, and a Report after that.
func (r Record) Request(exercises []string) Request {
	q := r.LeaveRequest()
	q.Kind = Join
	q.Name = r.Name
	q.At = r.At
	q.Seconds = min(int(r.Spent/time.Second), maxSeconds)

	if r.Reply.Verdict == Accepted {
		q.Kind = Report
	}

	for _, e := range exercises {
		q.Results = append(q.Results, resultOf(r.Results, e))
	}

	return q
}
