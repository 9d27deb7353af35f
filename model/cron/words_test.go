package cron

import (
	"strings"
	"testing"
)

var described = []struct {
	expression, words string
	period            Period
}{
	{"30 7 * * *", "every day at 07:30", Daily},
	{"0 30 7 * * ?", "every day at 07:30", Daily},
	{"15 30 7 * * ?", "every day at 07:30:15", Daily},
	{"0 8,12,18 * * *", "every day at 08:00, 12:00 and 18:00", Daily},
	{"@hourly", "every hour", Hourly},
	{"0 3 * * * ?", "every hour at minute 3", Hourly},
	{"5,35 * * * *", "every hour at minutes 5 and 35", Hourly},
	{"*/15 * * * *", "every 15 minutes", Hourly},
	{"*/25 * * * *", "every hour at minutes 0, 25 and 50", Hourly},
	{"* * * * *", "every minute", Minutely},
	{"0/20 * * * * ?", "every 20 seconds", Minutely},
	{"* 4 * * *", "every minute from 04:00 to 04:59", Daily},
	{"* 4 * * * ?", "every second during minute 4 of the hour", Hourly},
	{"30 1/2 * * *", "every 2 hours, starting at 01:30", Daily},
	{"0 22-5 * * *", "every hour from 22:00 to 05:00", Daily},
	{"0 */5 * * *", "at 00:00, at 05:00, at 10:00, at 15:00 and at 20:00", Daily},
	{"*/10 8-18 * * 1-5", "every 10 minutes from 08:00 to 18:50, Monday to Friday", Weekly},
	{"0 7 * * 1-5", "Monday to Friday at 07:00", Weekly},
	{"0 0 7 ? * 1-5", "Sunday to Thursday at 07:00", Weekly}, // SCH-11
	{"0 7 * * 6,7", "every Saturday and Sunday at 07:00", Weekly},
	{"@weekly", "every Sunday at 00:00", Weekly},
	{"0 7 1-5 * *", "on days 1 to 5 of the month at 07:00", Monthly},
	{"0 7 * 1-5 *", "every day at 07:00, only from January to May", Yearly},
	{"0 7 * 11-2 *", "every day at 07:00, only from November to February", Yearly},
	{"0 0 13 * 5", "on day 13 of the month and also every Friday at 00:00", Monthly}, // SCH-12
	{"0 0 1-31 * 5", "every day at 00:00", Daily},
	{"0 0 */10 * 5", "every Friday, but only on days 1, 11, 21 and 31 of the month at 00:00", Monthly},
	{"0 0 L * *", "on the last day of the month at 00:00", Monthly},
	{"0 0 0 L-2 * ?", "2 days before the last day of the month at 00:00", Monthly},
	{"0 0 0 LW * ?", "on the last working day of the month at 00:00", Monthly},
	{"0 0 15W * *", "on the working day nearest to day 15 of the month at 00:00", Monthly},
	{"0 0 L-1W * *", "on the working day nearest to 1 day before the end of the month at 00:00", Monthly},
	{"0 0 0 ? * 6L", "on the last Friday of the month at 00:00", Monthly},
	{"0 0 * * 5#3", "on the third Friday of the month at 00:00", Monthly},
	{"0 0 0 1 1 ? 2030", "on day 1 of the month at 00:00, only in January, in 2030", Yearly},
	{"0 0 3 * * ? *", "every day at 03:00", Daily},
}

func TestWordsAndPeriod(t *testing.T) {
	for _, c := range described {
		s, err := Parse(c.expression, "")
		if err != nil {
			t.Fatal(c.expression, err)
		}

		if got := s.Words().String(); got != c.words || s.Period() != c.period {
			t.Errorf("%s: got %q with period %d, want %q with %d", c.expression, got, s.Period(), c.words, c.period)
		}
	}
}

func TestWordsNameTheZone(t *testing.T) {
	s, _ := Parse("0 0 20 ? * MON-FRI", "Europe/Paris")
	if got := s.Words().String(); got != "Monday to Friday at 20:00 (Europe/Paris)" {
		t.Error(got)
	}
}

func FuzzWords(f *testing.F) {
	for _, c := range described {
		f.Add(c.expression)
	}

	f.Fuzz(func(t *testing.T, expression string) {
		s, err := Parse(expression, "")
		if err != nil {
			return
		}

		words := s.Words().String()
		if words == "" || strings.Contains(words, "%") || strings.Contains(words, "  ") {
			t.Errorf("%q: %q", expression, words)
		}
	})
}
