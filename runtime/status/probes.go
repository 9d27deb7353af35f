package status

import (
	"cmp"
	"math"
	"strconv"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

// ProbeStatus is what one check measures at the started instances of a component. Old results do not count.
type ProbeStatus struct {
	Component string `json:"component"`
	Event     string `json:"event,omitempty"` // missing for a check that only measures
	Quantity  string `json:"quantity,omitempty"`

	Instances int       `json:"instances"`         // how many have a recent result, good or failed
	Holding   int       `json:"holding,omitempty"` // at how many of them the event holds
	At        time.Time `json:"at,omitzero"`       // of the newest result
	Numbers   *Numbers  `json:"numbers,omitempty"` // missing if no result is a number
	Text      string    `json:"text,omitempty"`    // a result that is no number

	Failing  int    `json:"failing,omitempty"`  // at how many instances the check fails
	FailedAt string `json:"failedAt,omitempty"` // the one at which it has failed longest
	Failure  string `json:"failure,omitempty"`  // why
	Alarm    bool   `json:"alarm,omitempty"`    // that has lasted long enough for an alarm

	// History has the mean of each half minute of the last 30 minutes, the oldest first. Those without values are
	// missing.
	History []Point `json:"history,omitempty"`
}

// Numbers are the current values of the instances that have one.
type Numbers struct {
	Count int     `json:"count"`
	Mean  float64 `json:"mean"`
	Min   float64 `json:"min"`
	Max   float64 `json:"max"`
}

// Point is the mean of the results of a check in the half minute from a time on.
type Point struct {
	At   time.Time `json:"at"`
	Mean float64   `json:"mean"`
}

// The length of a Point, and of the History of a check.
const (
	HistoryStep = 30 * time.Second
	HistorySpan = 30 * time.Minute
)

// Name returns the name that the check has in its file.
func (p ProbeStatus) Name() string { return cmp.Or(p.Event, p.Quantity) }

// MeanWith returns a mean after its nth value. It divides first, because JSON has no form for an overflow.
func MeanWith(mean, v float64, n int) float64 { return mean + (v/float64(n) - mean/float64(n)) }

// Figure formats a measured value with the digits that users need.
func Figure(v float64) string {
	if size := math.Abs(v); size >= 100 && size < 1e12 {
		return strconv.FormatFloat(v, 'f', 0, 64)
	}
	return strconv.FormatFloat(v, 'g', 3, 64)
}

// Code reports whether the check measures a status or an exit code, whose mean says nothing.
func (p ProbeStatus) Code() bool { return p.Quantity == "status" || p.Quantity == "exit" }

// Value returns the mean, the range of different codes, or a measured text; "" if there is none of them.
func (p ProbeStatus) Value() string {
	if n := p.Numbers; n != nil && p.Code() && n.Min != n.Max {
		return Figure(n.Min) + ".." + Figure(n.Max)
	}

	if p.Numbers != nil {
		return Figure(p.Numbers.Mean)
	}

	return p.Text
}

// Notes is NotesWords in English.
func (p ProbeStatus) Notes() []string {
	return i18n.Strings(p.NotesWords())
}

// NotesWords says where the check fails or its event holds, or that it has no result.
func (p ProbeStatus) NotesWords() (texts []i18n.Text) {
	if p.Instances == 0 {
		return []i18n.Text{"no recent value"}
	}

	if p.Holding > 0 {
		texts = append(texts, i18n.Textf("raised at %d of %d", p.Holding, p.Instances))
	}
	if p.Failing > 0 {
		texts = append(texts, i18n.Textf("fails at %d of %d: %s", p.Failing, p.Instances, p.Failure))
	}

	return texts
}

// Series returns the History as a number of means over equal times; NaN where nothing was measured. The last one is
// that of now, or of the newest result while that counts. span is the time that they cover.
func (p ProbeStatus) Series(length int, now time.Time) (means []float64, span time.Duration) {
	if len(p.History) == 0 || length < 1 {
		return nil, 0
	}

	if p.Numbers != nil {
		now = p.History[len(p.History)-1].At
	}

	age := func(point Point) int { return int(max(now.Sub(point.At), 0) / HistoryStep) }
	each := age(p.History[0])/length + 1
	means = make([]float64, length)

	counts := make([]int, length)
	for _, point := range p.History {
		k := max(0, length-1-age(point)/each)
		counts[k]++
		means[k] = MeanWith(means[k], point.Mean, counts[k])
	}

	for k := range means {
		if counts[k] == 0 {
			means[k] = math.NaN()
		}
	}

	return means, time.Duration(length*each) * HistoryStep
}
