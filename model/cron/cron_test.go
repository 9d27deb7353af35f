package cron

import (
	"slices"
	"strings"
	"testing"
	"time"
)

const layout = "Mon 2006-01-02 15:04:05 MST"

// runs returns the first runs of an expression after a time of its zone.
func runs(t *testing.T, expression, zone, after string, n int) []string {
	t.Helper()

	s, err := Parse(expression, zone)
	if err != nil {
		t.Fatalf("%s: %v", expression, err)
	}

	location, err := time.LoadLocation(zone)
	if err != nil {
		t.Fatal(err)
	}

	at, err := time.ParseInLocation("2006-01-02 15:04:05", after, location)
	if err != nil {
		t.Fatal(err)
	}

	var result []string
	for range n {
		next, ok := s.Next(at)
		if !ok {
			return append(result, "never")
		}
		if !next.After(at) {
			t.Fatalf("%s: after %s comes %s", expression, at, next)
		}

		result = append(result, next.Format(layout))
		at = next
	}

	return result
}

// SCH-10 to SCH-13, SCH-16: both notations.
func TestNext(t *testing.T) {
	for _, test := range []struct{ expression, want string }{
		{"0 0 20 ? * MON-FRI", "Fri 2027-01-01 20:00:00 UTC, Mon 2027-01-04 20:00:00 UTC"},
		{"0 0 20 ? * 2-6", "Fri 2027-01-01 20:00:00 UTC, Mon 2027-01-04 20:00:00 UTC"},
		{"0 0 0 ? * 1", "Sun 2027-01-03 00:00:00 UTC, Sun 2027-01-10 00:00:00 UTC"},
		{"0 0 0 ? * 7", "Sat 2027-01-02 00:00:00 UTC, Sat 2027-01-09 00:00:00 UTC"},
		{"0 0 0 ? * L", "Sat 2027-01-02 00:00:00 UTC, Sat 2027-01-09 00:00:00 UTC"},
		{
			"0 0 0 ? * 6-2",
			"Sat 2027-01-02 00:00:00 UTC, Sun 2027-01-03 00:00:00 UTC, Mon 2027-01-04 00:00:00 UTC, Fri 2027-01-08 00:00:00 UTC",
		},
		{
			"0 0 0 ? * 2/2",
			"Mon 2027-01-04 00:00:00 UTC, Wed 2027-01-06 00:00:00 UTC, Fri 2027-01-08 00:00:00 UTC, Mon 2027-01-11 00:00:00 UTC",
		},
		{"0 0 0 ? * 6L", "Fri 2027-01-29 00:00:00 UTC, Fri 2027-02-26 00:00:00 UTC"},
		{"0 0 0 ? * friL", "Fri 2027-01-29 00:00:00 UTC, Fri 2027-02-26 00:00:00 UTC"},
		{"0 0 0 ? * 6#3", "Fri 2027-01-15 00:00:00 UTC, Fri 2027-02-19 00:00:00 UTC"},
		{"0 0 0 ? * 6#5", "Fri 2027-01-29 00:00:00 UTC, Fri 2027-04-30 00:00:00 UTC"},
		{"0 0 0 L * ?", "Sun 2027-01-31 00:00:00 UTC, Sun 2027-02-28 00:00:00 UTC"},
		{"0 0 0 L-2 * ?", "Fri 2027-01-29 00:00:00 UTC, Fri 2027-02-26 00:00:00 UTC"},
		{"0 0 0 LW * ?", "Fri 2027-01-29 00:00:00 UTC, Fri 2027-02-26 00:00:00 UTC"},
		{"0 0 0 L-1W * ?", "Fri 2027-01-29 00:00:00 UTC, Fri 2027-02-26 00:00:00 UTC, Tue 2027-03-30 00:00:00 UTC"},
		{"* * * l-1w 5 ?", "Mon 2027-05-31 00:00:00 UTC, Mon 2027-05-31 00:00:01 UTC"},
		{"0 0 L-30W * *", "Mon 2027-03-01 00:00:00 UTC, Mon 2027-05-03 00:00:00 UTC"},
		{"0 0 0 L-30W 2 ?", "never"},
		{"0 /15 * * * ?", "Fri 2027-01-01 12:15:00 UTC, Fri 2027-01-01 12:30:00 UTC"},
		{"0 0 0 /10 * ?", "Mon 2027-01-11 00:00:00 UTC, Thu 2027-01-21 00:00:00 UTC"},
		{"@hourly", "Fri 2027-01-01 13:00:00 UTC, Fri 2027-01-01 14:00:00 UTC"},
		{" @Daily ", "Sat 2027-01-02 00:00:00 UTC, Sun 2027-01-03 00:00:00 UTC"},
		{"@weekly", "Sun 2027-01-03 00:00:00 UTC, Sun 2027-01-10 00:00:00 UTC"},
		{"@monthly", "Mon 2027-02-01 00:00:00 UTC, Mon 2027-03-01 00:00:00 UTC"},
		{"@yearly", "Sat 2028-01-01 00:00:00 UTC, Mon 2029-01-01 00:00:00 UTC"},
		{"0 0 0 16W * ?", "Fri 2027-01-15 00:00:00 UTC, Tue 2027-02-16 00:00:00 UTC"},
		{"0 0 0 1W 5 ?", "Mon 2027-05-03 00:00:00 UTC, Mon 2028-05-01 00:00:00 UTC"},
		{"0 0 0 29 2 ?", "Tue 2028-02-29 00:00:00 UTC, Sun 2032-02-29 00:00:00 UTC"},
		{"0 0 0 1 1 ? 2090", "Sun 2090-01-01 00:00:00 UTC, never"},
		{"0 0 0 1 1 ? 2020", "never"},
		{
			"*/20 59 23 31 12 ? 2027/2",
			"Fri 2027-12-31 23:59:00 UTC, Fri 2027-12-31 23:59:20 UTC, Fri 2027-12-31 23:59:40 UTC, Mon 2029-12-31 23:59:00 UTC",
		},
		{
			"0 0 22-1 * * ?",
			"Fri 2027-01-01 22:00:00 UTC, Fri 2027-01-01 23:00:00 UTC, Sat 2027-01-02 00:00:00 UTC, " +
				"Sat 2027-01-02 01:00:00 UTC, Sat 2027-01-02 22:00:00 UTC",
		},
		{"30 7 * * 1-5", "Mon 2027-01-04 07:30:00 UTC, Tue 2027-01-05 07:30:00 UTC"},
		{"0 0 * * 0", "Sun 2027-01-03 00:00:00 UTC, Sun 2027-01-10 00:00:00 UTC"},
		{"0 0 * * 7", "Sun 2027-01-03 00:00:00 UTC, Sun 2027-01-10 00:00:00 UTC"},
		{"0 0 13 * 5", "Fri 2027-01-08 00:00:00 UTC, Wed 2027-01-13 00:00:00 UTC, Fri 2027-01-15 00:00:00 UTC"},
		{"  */30\t*   * * * ", "Fri 2027-01-01 12:30:00 UTC, Fri 2027-01-01 13:00:00 UTC"},
	} {
		want := strings.Split(test.want, ", ")
		if got := runs(t, test.expression, "UTC", "2027-01-01 12:00:00", len(want)); !slices.Equal(got, want) {
			t.Errorf("%s:\n got %s\nwant %s", test.expression, got, want)
		}
	}
}

// SCH-15: in Paris, the clock goes from 2:00 to 3:00 on 28 March 2027, and from 3:00 back to 2:00 on 31 October. On
// Lord Howe Island it moves by half an hour.
func TestNextWhenTheClockChanges(t *testing.T) {
	for _, test := range []struct{ name, expression, zone, after, want string }{
		{
			"skipped",
			"0 30 2 * * ?",
			"Europe/Paris",
			"2027-03-27 12:00:00",
			"Sun 2027-03-28 03:30:00 CEST, Mon 2027-03-29 02:30:00 CEST",
		},
		{
			"skipped, every hour",
			"0 30 * * * ?",
			"Europe/Paris",
			"2027-03-28 01:00:00",
			"Sun 2027-03-28 01:30:00 CET, Sun 2027-03-28 03:30:00 CEST, Sun 2027-03-28 04:30:00 CEST",
		},
		{
			"skipped, several",
			"0 0/20 2 * * ?",
			"Europe/Paris",
			"2027-03-28 01:00:00",
			"Sun 2027-03-28 03:00:00 CEST, Mon 2027-03-29 02:00:00 CEST",
		},
		{
			"repeated",
			"0 30 2 * * ?",
			"Europe/Paris",
			"2027-10-30 12:00:00",
			"Sun 2027-10-31 02:30:00 CEST, Mon 2027-11-01 02:30:00 CET",
		},
		{
			"repeated, several",
			"0 0/30 2 * * ?",
			"Europe/Paris",
			"2027-10-30 12:00:00",
			"Sun 2027-10-31 02:00:00 CEST, Sun 2027-10-31 02:30:00 CEST, Mon 2027-11-01 02:00:00 CET",
		},
		{
			"repeated, every hour",
			"30 * * * *",
			"Europe/Paris",
			"2027-10-31 01:00:00",
			"Sun 2027-10-31 01:30:00 CEST, Sun 2027-10-31 02:30:00 CEST, Sun 2027-10-31 02:30:00 CET, Sun 2027-10-31 03:30:00 CET",
		},
		{
			"skipped half an hour",
			"0 15 2 * * ?",
			"Australia/Lord_Howe",
			"2027-10-02 12:00:00",
			"Sun 2027-10-03 02:45:00 +11, Mon 2027-10-04 02:15:00 +11",
		},
		{
			"repeated half an hour",
			"0 45 1 * * ?",
			"Australia/Lord_Howe",
			"2027-04-03 12:00:00",
			"Sun 2027-04-04 01:45:00 +11, Mon 2027-04-05 01:45:00 +1030",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			want := strings.Split(test.want, ", ")
			if got := runs(t, test.expression, test.zone, test.after, len(want)); !slices.Equal(got, want) {
				t.Errorf("\n got %s\nwant %s", got, want)
			}
		})
	}
}

// SCH-15: a daily job runs once a day in every zone, whatever its clock does.
func TestNextRunsOnceADay(t *testing.T) {
	for _, zone := range []string{
		"Europe/Paris", "America/New_York", "America/Havana", "Africa/Cairo", "Australia/Lord_Howe", "Asia/Kolkata",
	} {
		for _, expression := range []string{"0 0 0 * * ?", "0 30 1 * * ?", "0 45 2 * * ?", "15 3 * * *"} {
			days := map[string]bool{}
			for _, run := range runs(t, expression, zone, "2027-01-01 12:00:00", 366) {
				day := run[:len("Mon 2006-01-02")]
				if days[day] {
					t.Errorf("%s in %s runs twice on %s", expression, zone, day)
				}
				days[day] = true
			}

			if !days["Sun 2028-01-02"] || len(days) != 366 {
				t.Errorf("%s in %s does not run every day", expression, zone)
			}
		}
	}
}

// SCH-14: without a zone, the clock of the caller counts.
func TestNextWithoutZone(t *testing.T) {
	s, err := Parse("0 20 * * *", "")
	if err != nil {
		t.Fatal(err)
	}

	zone := time.FixedZone("here", -3*3600)
	next, ok := s.Next(time.Date(2027, 1, 1, 23, 30, 0, 0, time.UTC).In(zone)) // 20:30 there
	if want := time.Date(2027, 1, 2, 20, 0, 0, 0, zone); !ok || !next.Equal(want) {
		t.Errorf("got %s, want %s", next, want)
	}
}

// Errors name the field, with its position.
func TestParseErrors(t *testing.T) {
	for _, test := range []struct{ expression, zone, problem, reason string }{
		{"0 61 * * * ?", "", "61", "61 is not a minute"},
		{"61 0 * * * ?", "", "61", "61 is not a second"},
		{"0 0 24 * * ?", "", "24", "24 is not an hour"},
		{"0 0 0 32 * ?", "", "32", "32 is not a day of the month"},
		{"0 0 0 ? 13 1", "", "13", "13 is not a month"},
		{"0 0 0 ? * 8", "", "8", "8 is not a day of the week"},
		{"0 0 0 ? * 0", "", "0", "0 is not a day of the week"},
		{"0 0 0 ? * 1-9", "", "1-9", "1-9 is not a day of the week"},
		{"0 0 0 ? * MON#6", "", "MON#6", "MON#6 is not a day of the week"},
		{"0 0 0 * * ? 1800", "", "1800", "1800 is not a year"},
		{"0 0 0 * * ? 2030-2020", "", "2030-2020", "2030-2020 is not a year"},
		{"0 0 0 * * ? 1-2147483647", "", "1-2147483647", "is not a year"},
		{"0 1,,2 * * * ?", "", "1,,2", "1,,2 is not a minute"},
		{"0 */0 * * * ?", "", "*/0", "*/0 is not a minute"},
		{"? * * * * ?", "", "?", "? is not a second"},
		{"H * * * *", "", "H", "H is not a minute"},
		{"0 0 0 * * *", "", "*", "must be ?"},
		{"0 0 0 ? * ?", "", "?", "only one"},
		{"0 0 0 30 2 ?", "", "30", "no selected month has a day 30"},
		{"0 0 31 4,6 *", "", "31", "no selected month has a day 31"},
		{"* * * *", "", "* * * *", "this one has 4"},
		{"@reboot", "", "@reboot", "is not one of @hourly"},
		{"@every 5m", "", "@every", "is not one of @hourly"},
		{"@daily 7:30", "", "7:30", "nothing may follow @daily"},
		{"0 0 0 L-31W * ?", "", "L-31W", "not a day of the month"},
		{"0 0 L-1W * 5", "", "L-1W", "not a day of the month"},
		{"0 / * * * ?", "", "/", "not a minute"},
		{"TZ=UTC 0 0 * * ?", "", "TZ=UTC", "not a second"},
		{"", "", "", "this one has 0"},
		{"0 0 * * *", "Europe/Pariss", "", "Europe/Pariss is not a time zone"},
		{"0 0 * * *", "Local", "", "Local is not a time zone"},
		{"0 0 * * *", "../etc/passwd", "", "is not a time zone"},
	} {
		_, err := Parse(test.expression, test.zone)
		problem, ok := err.(*Error)
		if !ok {
			t.Errorf("%q in %q: got %v", test.expression, test.zone, err)
			continue
		}

		if !strings.Contains(err.Error(), test.reason) {
			t.Errorf("%q: got %q, want %q", test.expression, err, test.reason)
		}

		if got := test.expression[problem.Start:problem.End]; got != test.problem {
			t.Errorf("%q: marks %q, want %q", test.expression, got, test.problem)
		}
	}
}

// What Parse accepts has a next run after any time, or none; positions of errors are in the text.
func FuzzParse(f *testing.F) {
	for _, seed := range []string{
		"0 0 20 ? * MON-FRI", "0 0 0 LW * ?", "30 7 * * 1-5", "0 0 0 ? * 6#5 2030",
		"0 0 0 30 2 ?", "1,2/3-4 * * * *", "\xff * * * *",
	} {
		f.Add(seed)
	}

	f.Add("@daily")
	f.Add("0 /15 * L-3W * ?")

	after := time.Date(2027, 3, 28, 0, 59, 59, 0, time.UTC)
	f.Fuzz(func(t *testing.T, expression string) {
		s, err := Parse(expression, "Europe/Paris")
		if problem, ok := err.(*Error); ok {
			_ = expression[problem.Start:problem.End]
			return
		}

		if next, ok := s.Next(after); ok && !next.After(after) {
			t.Errorf("%q: after %s comes %s", expression, after, next)
		}
	})
}
