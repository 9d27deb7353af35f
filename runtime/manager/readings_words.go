package manager

import (
	"fmt"
	"math"
	"strconv"
	"time"
)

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

// Notes says where the check fails or its event holds, or that it has no result.
func (p ProbeStatus) Notes() (texts []string) {
	if p.Instances == 0 {
		return []string{"no recent value"}
	}
	if p.Holding > 0 {
		texts = append(texts, fmt.Sprintf("raised at %d of %d", p.Holding, p.Instances))
	}
	if p.Failing > 0 {
		texts = append(texts, fmt.Sprintf("fails at %d of %d: %s", p.Failing, p.Instances, p.Failure))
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
	means, counts := make([]float64, length), make([]int, length)
	for _, point := range p.History {
		k := max(0, length-1-age(point)/each)
		counts[k]++
		means[k] = meanWith(means[k], point.Mean, counts[k])
	}
	for k := range means {
		if counts[k] == 0 {
			means[k] = math.NaN()
		}
	}
	return means, time.Duration(length*each) * HistoryStep
}

// Reading returns the value and its target in words.
func (s ScaleStatus) Reading() string {
	value := "?"
	if s.Value != nil {
		value = Figure(*s.Value)
	}
	return fmt.Sprintf("%s %s, target %s", s.Quantity, value, strconv.FormatFloat(s.Target, 'f', -1, 64))
}

// Size returns the numbers of instances in words.
func (s ScaleStatus) Size() string {
	return fmt.Sprintf("%d %s serving, %d wanted (%d to %d)", s.Serving, s.Component, s.Wanted, s.Min, s.Max)
}
