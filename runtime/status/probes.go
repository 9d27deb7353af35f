package status

import (
	"cmp"
	"math"
	"strconv"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

// ProbeStatus summarises what one check measures on the started instances of a component. Outdated results are ignored.
type ProbeStatus struct {
	Component string `json:"component"`
	Event     string `json:"event,omitempty"` // missing for a check that only measures
	Quantity  string `json:"quantity,omitempty"`

	Instances int       `json:"instances"`         // the number of instances with a recent result, good or failed
	Holding   int       `json:"holding,omitempty"` // the number of those instances for which the event is raised
	At        time.Time `json:"at,omitzero"`       // the time of the newest result
	Numbers   *Numbers  `json:"numbers,omitempty"` // missing if no result is a number
	Text      string    `json:"text,omitempty"`    // a result that is not a number

	Failing  int    `json:"failing,omitempty"`  // the number of instances on which the check fails
	FailedAt string `json:"failedAt,omitempty"` // the instance on which it has been failing longest
	Failure  string `json:"failure,omitempty"`  // the reason for that failure
	Alarm    bool   `json:"alarm,omitempty"`    // the failure has lasted long enough for an alert

	// History holds the mean for each half minute of the last 30 minutes, oldest first. Intervals without values are
	// left out.
	History []Point `json:"history,omitempty"`
}

// Numbers summarises the current values of the instances that have a numeric result.
type Numbers struct {
	Count int     `json:"count"`
	Mean  float64 `json:"mean"`
	Min   float64 `json:"min"`
	Max   float64 `json:"max"`
}

// Point is the mean of the results of a check during the half minute that starts at At.
type Point struct {
	At   time.Time `json:"at"`
	Mean float64   `json:"mean"`
}

// These are the durations that one Point and the whole History of a check cover.
const (
	HistoryStep = 30 * time.Second
	HistorySpan = 30 * time.Minute
)

// Name returns the name that the check has in its file.
func (p ProbeStatus) Name() string { return cmp.Or(p.Event, p.Quantity) }

// MeanWith returns a running mean after adding v as its nth value. It divides before it adds, because JSON cannot
// represent an overflow.
func MeanWith(mean, v float64, n int) float64 { return mean + (v/float64(n) - mean/float64(n)) }

// Figure formats a measured value with the digits that users need.
func Figure(v float64) string {
	if size := math.Abs(v); size >= 100 && size < 1e12 {
		return strconv.FormatFloat(v, 'f', 0, 64)
	}
	return strconv.FormatFloat(v, 'g', 3, 64)
}

// Code reports whether the check measures a status or an exit code, for which a mean is meaningless.
func (p ProbeStatus) Code() bool { return p.Quantity == "status" || p.Quantity == "exit" }

// Value returns the mean, the range of different codes, or a measured text. It returns "" if there is no result.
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

// NotesWords returns notes that say where the check fails or its event is raised, or that it has no result.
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

// Series resamples the History into length means over equal intervals, with NaN where nothing was measured. The last
// interval is the one that contains now, or the one of the newest result while that is still recent. span is the total
// time that the intervals cover.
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
