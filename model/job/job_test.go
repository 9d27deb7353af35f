package job

import (
	"slices"
	"testing"

	"github.com/roboconf/workbench/model"
)

const valid = "job-name = Night\ncommand-file-name = stop.commands\ncron = 0 0 20 ? * MON-FRI\n"

// SCH-2, SCH-3: the valid files of the folder are jobs.
func TestOf(t *testing.T) {
	jobs := Of([]model.Script{
		{Name: "scheduler/b.properties", Text: valid + "catch-up = once\nenabled = false\n"},
		{Name: "scheduler/a/b.properties", Text: valid},
		{Name: "scheduler/no-command.properties", Text: "job-name = n\ncron = 0 0 20 ? * MON-FRI\n"},
		{Name: "scheduler/never.properties", Text: "job-name = n\ncommand-file-name = stop\ncron = 0 0 25 ? * *\n"},
		{Name: "scheduler/b.txt", Text: valid},
		{Name: "commands/stop.commands", Text: "stop all /vm"},
	})

	var got []Job
	for _, j := range jobs {
		if j.Schedule == nil {
			t.Errorf("%s has no schedule", j.ID)
		}
		j.Schedule = nil
		got = append(got, j)
	}

	want := []Job{
		{ID: "a/b", Name: "Night", Command: "stop", Enabled: true},
		{ID: "b", Name: "Night", Command: "stop", CatchUp: true},
	}

	if !slices.Equal(got, want) {
		t.Errorf("got %+v", got)
	}
}

// SCH-7: a job that a user tried to switch off is not enabled, also in a file that was accepted before.
func TestSwitchedOff(t *testing.T) {
	for _, line := range []string{
		"enabled = False", "enabled = 0", "enabled = no", "enabled: off",
		`enabled = "false"`, "enabled = false # holidays",
		"enabled = false;", "Enabled = false", "enable = false", "enabeld = false", "disabled = true", "is-active = no",
		"paused = true", "enabled = false\nenabled = true", "enabled = true\nenable = false",
	} {
		if jobs := Of([]model.Script{{Name: "scheduler/a.properties", Text: valid + line}}); len(jobs) != 1 ||
			jobs[0].Enabled {
			t.Errorf("%q: got %+v", line, jobs)
		}
	}

	for _, line := range []string{
		"", "enabled = TRUE", "enabled =", "# enabled = false", "owner = team", "catch-up = twice",
	} {
		if !Parse("a", valid+line).Enabled {
			t.Errorf("%q switches the job off", line)
		}
	}
}

// The places of faults are in the text, whatever it is.
func FuzzParse(f *testing.F) {
	for _, seed := range []string{
		"", valid, "cron = 0 0 \\\n 25 \\u003f * *",
		"cron = \\u00e9 * * * *\ntime-zone = x", "enabled\nfoo = bar", "\uFEFFcron : \xff",
	} {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, text string) {
		j := Parse("id", text)
		for _, fault := range j.Faults {
			_ = fault.At.Of(text)
		}
		_ = j.CommandAt.Of(text)
	})
}
