package class

import (
	"fmt"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

// Disclosure says what a Request contains.
const Disclosure i18n.Text = "The trainer gets your name and your progress: exercises, step, time on it, number of " +
	"hints. Your files and what you type are not sent."

// forgetAfter ends a membership without replies, so that a laptop does not call that address in every later network.
const forgetAfter = 14 * 24 * time.Hour

// Record is the state of a student in one course. All terminals of the student share it.
type Record struct {
	Version int `json:"version"`
	Membership
	Results []Result      `json:"results,omitempty"`
	At      Position      `json:"at,omitzero"`
	Spent   time.Duration `json:"spent,omitempty"` // on that step, until Ticked
	Ticked  time.Time     `json:"ticked,omitzero"`
}

// Membership is the relation of a student to a class.
type Membership struct {
	Key  string `json:"key,omitempty"` // random, and never sent
	Name string `json:"name,omitempty"`
	Code Code   `json:"code,omitzero"` // zero outside of a class
	// Reply is the last one; zero before the first. Heard is its time, or that of joining.
	Reply  Reply     `json:"reply,omitzero"`
	Heard  time.Time `json:"heard,omitzero"`
	Silent bool      `json:"silent,omitempty"` // the last request got no reply
}

// Joined reports whether the student sends progress.
func (m Membership) Joined() bool { return m.Code != Code{} }

// Leave ends the membership. The name stays as a proposal.
func (m *Membership) Leave() { *m = Membership{Key: m.Key, Name: m.Name} }

// Hear applies a reply; the zero value stands for none. A refusal ends the membership, except that a member outwaits
// another class at the same address.
func (m *Membership) Hear(now time.Time, r Reply) {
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

// Words describes the membership.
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

// Tick counts the time on the step. A long gap does not count, because then the workbench was closed, the host was
// asleep, or its clock was set.
func (r *Record) Tick(now time.Time) {
	if gap := now.Sub(r.Ticked); gap > 0 && gap <= AwayAfter {
		r.Spent += gap
	}

	r.Ticked = now

	if r.Joined() && now.Sub(r.Heard) > forgetAfter {
		r.Leave()
	}
}

// Note adds a result. A solution and used hints stay when an exercise begins again.
func (r *Record) Note(result Result) {
	old := resultOf(r.Results, result.Exercise)
	result.Solved = result.Solved || old.Solved
	result.Hints = min(max(result.Hints, old.Hints), maxCount)
	result.Skipped = result.Skipped && !result.Solved

	if result != old {
		r.Results = append(slices.DeleteFunc(slices.Clone(r.Results), func(o Result) bool { return o == old }), result)
	}
}

// Move sets the step that the student works on.
func (r *Record) Move(to Position) {
	to.Step = min(to.Step, maxCount)
	to.Steps = min(to.Steps, maxCount)
	if to != r.At {
		r.At = to
		r.Spent = 0
	}
}

// Farewell returns the request that takes the student off the table. Each class gets a token of its own.
func (m Membership) Farewell() Request {
	token := digest(fmt.Sprint(m.Key, m.Code.Secret))
	return Request{Version: Version, Kind: Leave, Secret: m.Code.Secret, Token: token}
}

// Request returns the next request of a member.
func (r Record) Request(exercises []string) Request {
	q := r.Farewell()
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
