package timetable

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/cron"
)

// sampledRuns is the number of runs from which the rhythm of a schedule is read.
const sampledRuns = 2000

// rhythm has the facts about the runs of a schedule that a name may contradict.
type rhythm struct {
	period     cron.Period
	longestGap time.Duration
	weekdays   []time.Weekday
	runs       []time.Time
	isLocal    bool // the schedule names a zone other than UTC, so its hours are those of its users
}

// promise is what a word in the name of a schedule says about its runs.
type promise func(rhythm) bool

// promises has the words of each aspect, in English and French. A name is wrong if it has words of an aspect, and none
// of them holds.
var promises = []map[string]promise{
	{
		"hourly": isHourly, "horaire": isHourly,
		"daily": isDaily, "nightly": isDaily, "quotidien": isDaily, "quotidienne": isDaily,
		"weekly": isWeekly, "hebdo": isWeekly, "hebdomadaire": isWeekly,
		"monthly": isMonthly, "mensuel": isMonthly, "mensuelle": isMonthly,
		"yearly": isYearly, "annual": isYearly, "annuel": isYearly, "annuelle": isYearly,
	},
	{
		"morning": between(3, 12), "matin": between(3, 12), "noon": between(11, 14), "midi": between(11, 14),
		"evening": between(16, 1), "soir": between(16, 1), "midnight": between(23, 1), "minuit": between(23, 1),
		"night": between(18, 7), "nightly": between(18, 7), "nuit": between(18, 7), "nocturne": between(18, 7),
	},
	{
		"monday": on(time.Monday), "tuesday": on(time.Tuesday), "wednesday": on(time.Wednesday),
		"thursday": on(time.Thursday), "friday": on(time.Friday), "saturday": on(time.Saturday),
		"sunday": on(time.Sunday), "lundi": on(time.Monday), "mardi": on(time.Tuesday), "mercredi": on(time.Wednesday),
		"jeudi": on(time.Thursday), "vendredi": on(time.Friday), "samedi": on(time.Saturday),
		"dimanche": on(time.Sunday), "weekend": isAroundWeekend, "weekday": isOnWorkingDays,
		"weekdays": isOnWorkingDays,
	},
}

// qualifiers change the meaning of the word after them, as in "bi-weekly" or "except-sunday".
var qualifiers = []string{
	"bi", "semi", "half", "twice", "two", "four", "six", "no", "non", "not", "except", "before", "after", "pre", "post",
	"sauf", "hors", "avant", "après",
}

var (
	nameWord = regexp.MustCompile(`\p{Lu}?\p{Ll}+|\p{Lu}+|\d+`)
	// countedHours matches a name such as 6-hourly.
	countedHours = regexp.MustCompile(`(?i)\d\W?hourly`)
)

func isHourly(r rhythm) bool { return r.period != cron.Minutely && r.shortestGap() <= time.Hour }
func isDaily(r rhythm) bool  { return r.period >= cron.Daily && r.longestGap <= 4*day+time.Hour }
func isYearly(r rhythm) bool { return r.period == cron.Yearly }

func isWeekly(r rhythm) bool {
	isMostDays := r.period <= cron.Weekly && len(r.weekdays) >= 5
	return !isMostDays && r.longestGap <= 11*day // the days 1, 8, 15 and 22 of a month are nearly weekly
}

func isMonthly(r rhythm) bool { return r.period >= cron.Monthly && r.longestGap <= 3*month }

func isAroundWeekend(r rhythm) bool { return r.period > cron.Weekly || !r.runsOn(time.Wednesday) }

func isOnWorkingDays(r rhythm) bool { return r.period > cron.Weekly || !r.runsOn(time.Sunday) }

func on(weekday time.Weekday) promise {
	return func(r rhythm) bool { return r.period >= cron.Weekly && r.runsOn(weekday) }
}

// between returns the promise of a time of day, from the beginning of one hour to the end of another. In UTC any hour
// may be right, because the users may live anywhere. There, only a minute that looks like the hour counts against it.
func between(first, last int) promise {
	fits := func(hour int) bool { return (hour-first+24)%24 <= (last-first+24)%24 }
	return func(r rhythm) bool {
		if r.period < cron.Daily {
			return false
		}

		return slices.ContainsFunc(r.runs, func(at time.Time) bool {
			isSwapped := at.Hour() == 0 && at.Minute() < 24 && at.Minute()%15 != 0 && fits(at.Minute())
			return fits(at.Hour()) || (!r.isLocal && !isSwapped)
		})
	}
}

func (r rhythm) runsOn(weekday time.Weekday) bool { return slices.Contains(r.weekdays, weekday) }

func (r rhythm) shortestGap() time.Duration {
	shortest := horizon
	for k := 1; k < len(r.runs); k++ {
		shortest = min(shortest, r.runs[k].Sub(r.runs[k-1]))
	}
	return shortest
}

func rhythmOf(schedule *cron.Schedule, begin time.Time) rhythm {
	zone := schedule.Location()
	r := rhythm{period: schedule.Period(), isLocal: zone != nil && !strings.HasSuffix(zone.String(), "UTC")}

	at, more := schedule.Next(begin)
	for end := at.Add(horizon); more && len(r.runs) < sampledRuns && at.Before(end); {
		r.runs = append(r.runs, at)
		if !r.runsOn(at.Weekday()) {
			r.weekdays = append(r.weekdays, at.Weekday())
		}

		last := at
		if at, more = schedule.Next(last); more {
			r.longestGap = max(r.longestGap, at.Sub(last))
		}
	}

	return r
}

// wordsOf splits a name such as nightlyRestart or db-backup into words in lower case.
func wordsOf(name string) []string {
	words := nameWord.FindAllString(name, -1)
	for k, word := range words {
		words[k] = strings.ToLower(word)
	}
	return words
}

// contradictedWord returns the word of a name that the runs of its schedule contradict, or "" if there is none.
func contradictedWord(name string, r rhythm) string {
	words := wordsOf(name)
	isQualified := slices.ContainsFunc(words, func(word string) bool { return slices.Contains(qualifiers, word) })
	if isQualified || countedHours.MatchString(name) {
		return ""
	}

	for _, aspect := range promises {
		said := slices.DeleteFunc(slices.Clone(words), func(word string) bool { return aspect[word] == nil })
		if len(said) > 0 && !slices.ContainsFunc(said, func(word string) bool { return aspect[word](r) }) {
			return said[0]
		}
	}

	return ""
}

// checkAlone returns the first mistake that a schedule has regardless of the others, or the zero value.
func checkAlone(s *Schedule, begin time.Time) Mistake {
	m := Mistake{Files: []string{s.File}, Harmful: s.affectsUsers(), Cure: notationCure(s)}
	schedule := s.job.Schedule
	isCalledHourly := slices.ContainsFunc(wordsOf(s.Name), func(w string) bool { return w == "hourly" || w == "horaire" })

	switch word := contradictedWord(s.Name, rhythmOf(schedule, begin)); {
	case schedule.HasClassicWeekdays():
		m.Text = i18n.Textf("schedule %s runs %s, because day 1 is Sunday in %q", s.Name, s.When, s.Cron)
		m.Cure = "write the days as names, such as MON-FRI or SAT,SUN"

	case word != "":
		m.Text = i18n.Textf("schedule %s runs %s, although its name says %q", s.Name, s.When, word)
		if m.Cure == "" {
			m.Cure = "correct the expression, or rename the schedule; the fields are minute, hour, day of the month, " +
				"month and day of the week"
		}

	case s.Outage != nil && s.Outage.Until == nil && schedule.Period() <= cron.Hourly && !isCalledHourly:
		m.Text = i18n.Textf("schedule %s interrupts the application %s", s.Name, s.When)
		if m.Cure == "" {
			m.Cure = `run it less often, or put "hourly" into its name if this is meant`
		}

	default:
		return Mistake{}
	}

	if s.Outage != nil {
		m.Text = i18n.Textf("%s; %s", m.Text, s.outageWords())
	}

	return m
}

// notationCure returns advice for an hourly Quartz expression that was probably meant as a daily classic one. It
// returns "" for other schedules.
func notationCure(s *Schedule) i18n.Text {
	schedule := s.job.Schedule
	if !schedule.IsQuartz() || schedule.Period() != cron.Hourly {
		return ""
	}

	expression := strings.Join(strings.Fields(s.Cron)[:2], " ") + " * * *"
	classic, err := cron.Parse(expression, "")
	if err != nil || len(rhythmOf(classic, time.Unix(0, 0).UTC()).runs) >= sampledRuns {
		return ""
	}

	return i18n.Textf("with six fields, the first one is the second; to run it %s, write %s", classic, expression)
}
