package cron

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	gocron "github.com/netresearch/go-cron"

	"github.com/roboconf/workbench/internal/i18n"
)

// maxListedTimes is the number of runs in a day up to which each one is named.
const maxListedTimes = 4

var (
	weekdayNames = []i18n.Text{"Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday"}
	monthNames   = []i18n.Text{
		"January", "February", "March", "April", "May", "June",
		"July", "August", "September", "October", "November", "December",
	}
	rankFormats = map[int]i18n.Text{
		1: "on the first %s of the month", 2: "on the second %s of the month", 3: "on the third %s of the month",
		4: "on the fourth %s of the month", 5: "on the fifth %s of the month", -1: "on the last %s of the month",
	}
)

// Words says when the schedule runs, such as "Monday to Friday at 20:00 (Europe/Paris)". It describes the parsed fields
// that Next uses, so the words are right for both notations.
func (s *Schedule) Words() i18n.Text {
	days := s.dayWords()

	var text i18n.Text
	switch times := s.clockTimes(); {
	case times == nil:
		text = i18n.Join(", ", s.repetitionWords(), days)
	case days == "":
		text = i18n.Textf("every day at %s", enumerate(times))
	default:
		text = i18n.Textf("[[cron]]%s at %s", days, enumerate(times))
	}

	text = i18n.Join(", ", text, s.monthWords(), s.yearWords())
	if s.zone != nil {
		return i18n.Textf("%s (%s)", text, s.zone.String())
	}

	return text
}

// clockTimes returns the times of the runs in a day, or nil if there are too many to list.
func (s *Schedule) clockTimes() (times []i18n.Text) {
	hours, minutes, seconds := s.hours().values, s.minutes().values, s.seconds().values
	if len(hours)*len(minutes)*len(seconds) > maxListedTimes {
		return nil
	}

	for _, hour := range hours {
		for _, minute := range minutes {
			for _, second := range seconds {
				times = append(times, clock(hour, minute, second))
			}
		}
	}

	return times
}

func clock(hour, minute, second int) i18n.Text {
	if second == 0 {
		return i18n.Raw(fmt.Sprintf("%02d:%02d", hour, minute))
	}
	return i18n.Raw(fmt.Sprintf("%02d:%02d:%02d", hour, minute, second))
}

// repetitionWords describes the runs in a day, if there are many.
func (s *Schedule) repetitionWords() i18n.Text {
	hours, minutes, seconds := s.hours(), s.minutes(), s.seconds()
	if step := hours.step(); step > 1 && len(minutes.values)*len(seconds.values) == 1 {
		return i18n.Textf("every %d hours, starting at %s", step,
			clock(hours.values[0], minutes.values[0], seconds.values[0]))
	}

	text := s.withinHourWords()
	if hours.isFull() {
		return text
	}

	var spans []i18n.Text
	for _, r := range hours.cyclicRuns() {
		first := clock(r.first, minutes.values[0], 0)
		last := clock(r.last, slices.Max(minutes.values), 0)
		if r.first == r.last && len(minutes.values) == 1 {
			spans = append(spans, i18n.Textf("[[clock]]at %s", first))
		} else {
			spans = append(spans, i18n.Textf("[[clock]]from %s to %s", first, last))
		}
	}

	if len(minutes.values)*len(seconds.values) == 1 { // the spans name the minute
		text = "every hour"
		if len(spans) == len(hours.values) {
			text = ""
		}
	}

	return i18n.Join(" ", text, enumerate(spans))
}

// withinHourWords describes the runs within one hour.
func (s *Schedule) withinHourWords() i18n.Text {
	minutes, seconds := s.minutes(), s.seconds()
	minuteList := numberList(minutes.values)

	var often i18n.Text
	switch step := seconds.step(); {
	case len(seconds.values) == 1:
		return minuteWords(minutes)
	case step == 1:
		often = "every second"
	case step > 1 && seconds.values[0] == 0:
		often = i18n.Textf("every %d seconds", step)
	default:
		often = i18n.Textf("at seconds %s", numberList(seconds.values))
	}

	switch {
	case minutes.isFull():
		return often
	case len(minutes.values) == 1:
		return i18n.Textf("%s during minute %s of the hour", often, minuteList)
	}

	return i18n.Textf("%s during minutes %s of the hour", often, minuteList)
}

// minuteWords describes a schedule that runs once in each of the selected minutes.
func minuteWords(minutes selection) i18n.Text {
	switch step := minutes.step(); {
	case step == 1:
		return "every minute"
	case step > 1 && minutes.values[0] == 0:
		return i18n.Textf("every %d minutes", step)
	case len(minutes.values) > 1:
		return i18n.Textf("every hour at minutes %s", numberList(minutes.values))
	case minutes.values[0] == 0:
		return "every hour"
	}

	return i18n.Textf("every hour at minute %d", minutes.values[0])
}

// dayWords describes the days on which the schedule runs. It returns "" for every day.
func (s *Schedule) dayWords() i18n.Text {
	var ofMonth, ofWeek i18n.Text
	if s.selectsMonthDays() {
		ofMonth = s.monthDayWords()
	}
	if s.selectsWeekdays() {
		ofWeek = s.weekdayWords()
	}

	switch {
	case ofMonth == "" || ofWeek == "":
		return i18n.Join("", ofMonth, ofWeek)
	case s.isEitherDayEnough():
		return i18n.Textf("%s and also %s", ofMonth, ofWeek)
	}

	return i18n.Textf("%s, but only %s", ofWeek, ofMonth)
}

func (s *Schedule) monthDayWords() i18n.Text {
	if s.dayBeforeLast > 0 {
		return i18n.Plural(int(s.dayBeforeLast), "on the working day nearest to %d day before the end of the month",
			"on the working day nearest to %d days before the end of the month")
	}

	var parts []i18n.Text
	switch days := s.monthDays().values; {
	case len(days) == 1:
		parts = append(parts, i18n.Textf("on day %d of the month", days[0]))
	case len(days) > 1:
		parts = append(parts, i18n.Textf("on days %s of the month", numberList(days)))
	}

	for _, c := range s.spec.DomConstraints {
		parts = append(parts, movingDayWords(c))
	}

	return enumerate(parts)
}

// movingDayWords describes a day of the month whose number depends on the month.
func movingDayWords(c gocron.DomConstraint) i18n.Text {
	switch c.Type {
	case gocron.DomLastOffset:
		return i18n.Plural(c.N, "%d day before the last day of the month", "%d days before the last day of the month")
	case gocron.DomLastWeekday:
		return "on the last working day of the month"
	case gocron.DomNearestWeekday:
		return i18n.Textf("on the working day nearest to day %d of the month", c.N)
	}

	return "on the last day of the month"
}

func (s *Schedule) weekdayWords() i18n.Text {
	name := func(day int) i18n.Text { return weekdayNames[day%7] }
	days := s.weekdays()

	var parts []i18n.Text
	if runs := days.cyclicRuns(); len(runs) == 1 && len(days.values) > 2 {
		parts = append(parts, i18n.Textf("[[weekdays]]%s to %s", name(runs[0].first), name(runs[0].last)))
	} else if len(runs) > 0 {
		parts = append(parts, i18n.Textf("[[weekdays]]every %s", enumerate(namesOf(days.values, name))))
	}

	for _, c := range s.spec.DowConstraints {
		parts = append(parts, i18n.Textf(rankFormats[c.N], name(c.Weekday)))
	}

	return enumerate(parts)
}

// monthWords returns "" if the schedule runs in all months.
func (s *Schedule) monthWords() i18n.Text {
	name := func(month int) i18n.Text { return monthNames[month-1] }
	months := s.months()
	if months.isFull() {
		return ""
	}

	if runs := months.cyclicRuns(); len(runs) == 1 && len(months.values) > 2 {
		return i18n.Textf("[[months]]only from %s to %s", name(runs[0].first), name(runs[0].last))
	}

	return i18n.Textf("[[months]]only in %s", enumerate(namesOf(months.values, name)))
}

// yearWords returns "" if the schedule runs in all years.
func (s *Schedule) yearWords() i18n.Text {
	if s.spec.Year == nil {
		return ""
	}
	return i18n.Textf("[[years]]in %s", numberList(slices.Sorted(maps.Keys(s.spec.Year))))
}

// step returns the distance between the values if it is the same all around the clock, and otherwise 0.
func (sel selection) step() int {
	size := sel.high - sel.low + 1
	if len(sel.values) < 2 || size%len(sel.values) != 0 {
		return 0
	}

	step := size / len(sel.values)
	for k, value := range sel.values {
		if value != sel.values[0]+k*step {
			return 0
		}
	}

	return step
}

// A run is a series of consecutive values.
type run struct{ first, last int }

func runsOf(values []int) (runs []run) {
	for _, value := range values {
		if n := len(runs); n > 0 && runs[n-1].last == value-1 {
			runs[n-1].last = value
		} else {
			runs = append(runs, run{value, value})
		}
	}

	return runs
}

// cyclicRuns is like runsOf, but a run may continue from the highest value to the lowest, as from 22:00 to 2:00.
func (sel selection) cyclicRuns() []run {
	runs := runsOf(sel.values)
	if n := len(runs); n > 1 && runs[0].first == sel.low && runs[n-1].last == sel.high {
		runs[n-1].last = runs[0].last
		return runs[1:]
	}

	return runs
}

// numberList lists ascending numbers, such as "1 to 5, 10 and 20".
func numberList(values []int) i18n.Text {
	number := func(n int) i18n.Text { return i18n.Raw(strconv.Itoa(n)) }

	var items []i18n.Text
	for _, r := range runsOf(values) {
		switch r.last - r.first {
		case 0:
			items = append(items, number(r.first))
		case 1:
			items = append(items, number(r.first), number(r.last))
		default:
			items = append(items, i18n.Textf("[[numbers]]%d to %d", r.first, r.last))
		}
	}

	return enumerate(items)
}

func namesOf(values []int, name func(int) i18n.Text) (names []i18n.Text) {
	for _, value := range values {
		names = append(names, name(value))
	}
	return names
}

// enumerate joins items as in "a, b and c".
func enumerate(items []i18n.Text) i18n.Text {
	last := len(items) - 1
	if last < 1 {
		return i18n.Join("", items...)
	}

	return i18n.Textf("[[list]]%s and %s", i18n.Join(", ", items[:last]...), items[last])
}
