package explore

import (
	"fmt"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/simulator"
)

// scheduled returns a site with a worker that users do not need. Each job is "NAME|COMMAND|CRON" or
// "NAME|COMMAND|CRON|ZONE".
func scheduled(jobs ...string) *model.Application {
	own := files{
		"graph/main.graph": "VM {\ninstaller: target;\nchildren: Proxy, Server, Database, Worker;\n}\n" +
			"Proxy {\ninstaller: logger;\nexports: ip, port = 80;\nimports: Server.*;\n}\n" +
			"Server {\ninstaller: logger;\nexports: ip, port = 8080;\nimports: Database.*;\n}\n" +
			"Database {\ninstaller: logger;\nexports: ip, port = 5432;\n}\n" +
			"Worker {\ninstaller: logger;\nimports: Database.*;\n}\n",
		instancesFile:              instances(2, volume) + machine("batch", "Worker", ""),
		"commands/stop.commands":   "stop all instances of Server\n",
		"commands/start.commands":  "deploy and start all instances of Server\n",
		"commands/bounce.commands": "stop all /back/database\nwait 5m\ndeploy and start all /back/database\n",
		"commands/rest.commands":   "stop all /batch/worker\n",
		"commands/work.commands":   "deploy and start all /batch/worker\n",
		"commands/note.commands":   "wait 1s\n",
	}

	for _, j := range jobs {
		f := strings.Split(j, "|")
		text := fmt.Sprintf("job-name = %s\ncommand-file-name = %s\ncron = %s\n", f[0], f[1], f[2])
		if len(f) > 3 {
			text += "time-zone = " + f[3] + "\n"
		}
		own["scheduler/"+f[0]+".properties"] = text
	}

	return appOf(site, own)
}

func TestScheduleMistakes(t *testing.T) {
	const (
		stopDaily = "close|stop|0 20 * * *"
		periods   = "the stop and the start have different periods"
	)

	for _, c := range []struct {
		name    string
		jobs    []string
		harmful bool
		says    string
	}{
		{"weekdays as days of the month", []string{stopDaily, "open|start|0 7 1-5 * *"}, true, "11 h to 26 days"},
		{"weekdays as months", []string{stopDaily, "open|start|0 7 * 1-5 *"}, true, "only from January to May"},
		{"only on Monday", []string{"close|stop|0 20 * * 1-5", "open|start|0 7 * * 1"}, true, periods},
		{"a start that ends", []string{stopDaily, "open|start|0 0 7 * * ? 2026"}, true, "no schedule starts it again"},
		{"hourly stop", []string{"close|stop|0 20 * * * ?", "open|start|0 7 * * *"}, true, "write 0 20 * * *"},
		{"Quartz weekdays", []string{stopDaily, "open|start|0 0 7 ? * 1-5"}, true, "Sunday to Thursday"},
		{"minute and hour", []string{"close|stop|20 0 * * *", "open|start|7 0 * * *"}, true, "about 13 min at a time"},
		{"start before stop", []string{"close|stop|5 3 * * *", "open|start|0 3 * * *"}, true, "about 5 min at a time"},
		{"minute of a morning", []string{stopDaily, "morning|start|7 0 * * *"}, true, `its name says "morning"`},
		{
			"exchanged times",
			[]string{"evening|stop|0 7 * * *|Europe/Paris", "open|start|0 20 * * *|Europe/Paris"},
			true, `its name says "evening"`,
		},
		{"nightly each hour", []string{"nightly-restart|bounce|0 3 * * * ?"}, true, "5 min each time (2 h a day)"},
		{"nameless each hour", []string{"bounce|bounce|0 3 * * * ?"}, true, "write 0 3 * * *"},
		{"weekly each day", []string{"weeklyRestart|bounce|0 3 * * *"}, true, `its name says "weekly"`},
		{"wrong weekday", []string{"monday-restart|bounce|0 0 3 ? * 1"}, true, "every Sunday"},
		{"French name", []string{"relance-mensuelle|bounce|0 3 * * 1"}, true, `its name says "mensuelle"`},

		{"harmless name", []string{"daily-report|note|0 3 1 * *"}, false, `its name says "daily"`},
		{"worker", []string{"close|rest|0 20 * * *", "open|work|0 7 1-5 * *"}, false, periods},
		{"hourly start", []string{stopDaily, "open|start|0 7 * * * ?"}, false, "write 0 7 * * *"},
		{"forgotten zone", []string{stopDaily, "open|start|0 7 * * *|America/New_York"}, false, "different time zones"},
	} {
		t.Run(c.name, func(t *testing.T) {
			mistakes := simulator.Timetable(scheduled(c.jobs...), simulator.Options{}).Mistakes
			if len(mistakes) != 1 {
				t.Fatalf("got %v, want one mistake", mistakes)
			}

			m := mistakes[0]
			if text := m.Words().String(); m.Harmful != c.harmful || !strings.Contains(text, c.says) {
				t.Errorf("harmful: %t, %s", m.Harmful, text)
			}
		})
	}
}

func TestSensibleSchedules(t *testing.T) {
	for _, c := range []struct {
		name string
		jobs []string
		says string
	}{
		{
			"office hours",
			[]string{"evening|stop|0 0 20 ? * MON-FRI|Europe/Paris", "morning|start|0 7 * * 1-5|Europe/Berlin"},
			"runs Monday to Friday at 20:00 (Europe/Paris): unavailable for 11 h to 60 h, until morning runs (103 h a week)",
		},
		{"daily stop", []string{"evening|stop|0 20 * * *", "weekdays|start|0 7 * * 1-5"}, "11 h to 59 h"},
		{"four days", []string{"close|stop|0 20-23 * * *", "open|start|0 7 * * 1-4"}, "11 h to 83 h"},
		{"weekend", []string{"weekend-stop|stop|0 20 * * 5", "monday|start|0 7 * * 1"}, "about 59 h"},
		{"Tokyo in UTC", []string{"evening|stop|0 11 * * *", "morning|start|0 23 * * *"}, "about 12 h"},
		{"repeated start", []string{"close|stop|0 20 * * *", "open|start|*/30 7-19 * * 1-5"}, "11 h to 59 h"},
		{"first days", []string{"close|stop|0 20 1-5 * *", "open|start|0 7 1-5 * *"}, "11 h to 26 days"},
		{
			"holiday",
			[]string{"close|stop|0 20 * * *", "holiday|stop|0 12 24 12 *", "open|start|0 7 * * *"},
			"about 19 h, until open runs",
		},
		{"two starts", []string{"close|stop|0 20 * * *", "a|start|0 7 * * 1-5", "b|start|0 9 * * 0,6"}, "11 h to 13 h"},
		{"short batch", []string{"close|rest|30 2 * * *", "open|work|0 2 * * *"}, "at 02:30: no interruption"},
		{"restart", []string{"nightly-restart|bounce|0 3 * * *"}, "about 5 min each time (5 min a day)"},
		{"hourly by name", []string{"hourly-restart|bounce|0 * * * *"}, "2 h a day"},
		{"only a stop", []string{"night|stop|0 20 * * *"}, "stays unavailable, because no schedule starts it again"},
		{
			"names",
			[]string{
				"bi-weekly|note|0 3 1,15 * *", "hourly-sync|note|0 8-18 * * 1-5", "daily|note|0 6 * * 1-5",
				"except-sunday|note|0 6 * * 1-6", "monthly|note|0 0 L * *", "monday-morning|note|0 7 * * 1",
				"6-hourly|note|0 */6 * * *", "knight|note|*/5 * * * *",
			},
			"every 5 minutes: no interruption",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := simulator.Timetable(scheduled(c.jobs...), simulator.Options{})
			text := Report{Schedules: r.Schedules}.remarks(English)
			if len(r.Mistakes) > 0 || !strings.Contains(text, c.says) {
				t.Errorf("%v\n%s", r.Mistakes, text)
			}
		})
	}
}

// The saved scenario fails for as long as the mistake exists.
func TestHarmfulScheduleIsAFinding(t *testing.T) {
	wrong := scheduled("close|stop|0 20 * * *", "open|start|0 7 1-5 * *")
	sound := scheduled("close|stop|0 20 * * *", "open|start|0 7 * * 1-5")

	f := expectFinding(t, Options{Kinds: []Kind{Trigger}}, wrong, sound)
	if got := strings.Join(f.Sources, " "); got != "scheduler/close.properties scheduler/open.properties" {
		t.Error(got)
	}
}

func TestPushesAreNotBlamedForSchedules(t *testing.T) {
	pushes := func(jobs ...string) string {
		return fmt.Sprint(Search(scheduled(jobs...), Options{Kinds: []Kind{Release}, Stories: 25}).Pushes)
	}

	without := pushes()
	with := pushes("hourly-restart|bounce|3 * * * *")
	if with != without || !strings.Contains(with, "Server no interruption") {
		t.Errorf("with the schedule: %s\nwithout: %s", with, without)
	}
}
