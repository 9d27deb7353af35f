package cron

import (
	"strconv"
	"strings"

	gocron "github.com/netresearch/go-cron"

	"github.com/roboconf/workbench/model/diag"
)

// A notation is a way to write expressions: its fields in their order, and the options of the library.
type notation struct {
	fields  []gocron.ParseOption
	options gocron.ParseOption
}

var (
	// When both day fields of a classic expression are restricted, it is enough that one matches, as crontab(5) says.
	classic = notation{
		fields:  []gocron.ParseOption{gocron.Minute, gocron.Hour, gocron.Dom, gocron.Month, gocron.Dow},
		options: gocron.Extended | gocron.DowOrDom | gocron.StepWildcard,
	}
	// The Quartz notation follows the rules of CronExpression in Quartz 2.
	quartz = notation{
		fields: []gocron.ParseOption{
			gocron.Second, gocron.Minute, gocron.Hour, gocron.Dom, gocron.Month, gocron.Dow, gocron.Year,
		},
		options: gocron.Extended | gocron.DowStepToSaturday,
	}
)

// The years that Quartz accepts.
const (
	firstYear = 1970
	lastYear  = 2099
)

// invalidFieldReason returns the phrase that explains why the text of a field is not valid.
func (n notation) invalidFieldReason(field gocron.ParseOption, text string) diag.Phrase {
	switch field {
	case gocron.Second:
		return diag.Say("%s is not a second: they go from 0 to 59", text)
	case gocron.Minute:
		return diag.Say("%s is not a minute: they go from 0 to 59", text)
	case gocron.Hour:
		return diag.Say("%s is not an hour: they go from 0 to 23", text)
	case gocron.Dom:
		return diag.Say("%s is not a day of the month: they go from 1 to 31; L is the last one, 15W the working day next to the 15th",
			text)
	case gocron.Month:
		return diag.Say("%s is not a month: they go from 1 to 12, or from JAN to DEC", text)
	case gocron.Year:
		return diag.Say("%s is not a year: they go from 1970 to 2099", text)
	}

	if n.isQuartz() {
		return diag.Say("%s is not a day of the week: they go from 1 (Sunday) to 7, or from SUN to SAT; "+
			"6L is the last Friday of a month, 6#3 the third one", text)
	}

	return diag.Say("%s is not a day of the week: they go from 0 (Sunday) to 6, or from SUN to SAT; "+
		"5L is the last Friday of a month, 5#3 the third one", text)
}

func (n notation) isQuartz() bool { return n.fields[0] == gocron.Second }

// translate returns the text of a field as the library reads it, and whether it is valid.
func (n notation) translate(field gocron.ParseOption, text string) (string, bool) {
	isDay := field == gocron.Dom || field == gocron.Dow
	if strings.Contains(text, "?") && (text != "?" || !isDay) {
		return "", false
	}

	items := strings.Split(text, ",")
	for i, item := range items {
		if strings.HasPrefix(item, "/") { // Quartz reads /15 as */15
			item = "*" + item
			items[i] = item
		}

		switch field {
		case gocron.Dow:
			items[i] = n.translateWeekday(item)
		case gocron.Year:
			items[i] = translateYears(item)
		}

		if items[i] == "" { // The library would ignore empty items.
			return "", false
		}
	}

	text = strings.Join(items, ",")
	alone := text
	if field == gocron.Year { // the library wants another field beside it
		field = gocron.Second | gocron.Year
		alone = "0 " + text
	}

	_, err := gocron.MustNewParser(n.options | field).Parse(alone)
	return text, err == nil
}

// translateYears translates an item of the year field, in which the library accepts any number but no open range. It
// returns "" for a year that Quartz refuses.
func translateYears(item string) string {
	span, step, stepped := strings.Cut(item, "/")
	if !stepped && span == "*" {
		return item
	}

	from, to, isRange := strings.Cut(span, "-")
	if from == "*" {
		from = strconv.Itoa(firstYear)
	}

	if !isRange {
		to = from
		if stepped {
			to = strconv.Itoa(lastYear)
		}
	}

	for _, year := range []string{from, to} {
		if number, err := strconv.Atoi(year); err != nil || number < firstYear || number > lastYear {
			return ""
		}
	}

	if !stepped {
		step = "1"
	}

	return from + "-" + to + "/" + step
}

// translateWeekday translates an item of the day-of-week field. Quartz numbers become names, and 6L (the last Friday)
// becomes FRI#L. It returns "" for a number that is not a day.
func (n notation) translateWeekday(item string) string {
	days, step, stepped := strings.Cut(item, "/")
	days, rank, ranked := strings.Cut(days, "#")
	if day, last := strings.CutSuffix(strings.ToUpper(days), "L"); last && !ranked {
		if day == "" {
			return "SAT" // the last day of the week
		}
		days = day
		rank = "L"
		ranked = true
	}

	from, to, isRange := strings.Cut(days, "-")
	from = n.dayName(from)
	to = n.dayName(to)
	if from == "" || (isRange && to == "") {
		return ""
	}

	item = from
	if isRange {
		item += "-" + to
	}

	if ranked {
		item += "#" + rank
	}
	if stepped {
		item += "/" + step
	}

	return item
}

// dayName returns the name of a weekday that Quartz writes as a number from 1 to 7, or "" for another number. Any other
// text is returned unchanged.
func (n notation) dayName(day string) string {
	number, err := strconv.Atoi(day)
	if err != nil || !n.isQuartz() {
		return day
	}
	if number < 1 || number > 7 {
		return ""
	}

	return [...]string{"SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT"}[number-1]
}
