package check_test

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/load"
)

const nightJob = "job-name = night\ncommand-file-name = stop-it\ncron = 0 0 20 ? * MON-FRI\n"

func TestJobFiles(t *testing.T) {
	for _, c := range []struct {
		name, file, text string
		want             []string
	}{
		{"sound", "night.properties", nightJob, nil},
		{
			"all keys",
			"night.properties",
			nightJob + "application-name = shop\ntime-zone = Europe/Paris\ncatch-up = once\nenabled = false\n",
			nil,
		},
		{
			"the command with its extension",
			"night.properties",
			strings.Replace(nightJob, "stop-it", "stop-it.commands", 1),
			nil,
		},
		{"SCH-1 another extension", "night.txt", nightJob, []string{"scheduler/night.txt:1:1 X_JOB_INVALID_EXT"}},
		{"SCH-3 an empty file", "night.properties", "", []string{
			"scheduler/night.properties:1:1 X_JOB_INCOMPLETE (command-file-name)",
			"scheduler/night.properties:1:1 X_JOB_INCOMPLETE (cron)",
			"scheduler/night.properties:1:1 X_JOB_INCOMPLETE (job-name)",
		}},
		{
			"a key without value",
			"night.properties",
			"job-name = n\ncommand-file-name = stop-it\ncron =\n",
			[]string{"scheduler/night.properties:3:1 X_JOB_INCOMPLETE (cron)"},
		},
		{
			"an unknown command",
			"night.properties",
			strings.Replace(nightJob, "stop-it", "stopit", 1),
			[]string{"scheduler/night.properties:2:21 X_JOB_UNKNOWN_COMMAND (stopit)"},
		},
		{
			"the wrong field",
			"night.properties",
			strings.Replace(nightJob, "0 0 20", "0 0 25", 1),
			[]string{"scheduler/night.properties:3:12 X_JOB_TIME (25)"},
		},
		{
			"the wrong field on a continued line",
			"night.properties",
			strings.Replace(nightJob, "0 0 20 ", "0 0 \\\n   25 ", 1),
			[]string{"scheduler/night.properties:4:4 X_JOB_TIME (25)"},
		},
		{
			"an unknown zone",
			"night.properties",
			nightJob + "time-zone = Paris\n",
			[]string{"scheduler/night.properties:4:13 X_JOB_TIME (Paris)"},
		},
		{"unknown words", "night.properties", nightJob + "catch-up = twice\nenable = true\nenabled =\n", []string{
			"scheduler/night.properties:4:12 X_PROPERTY_VALUE (catch-up)",
			"scheduler/night.properties:5:1 X_PROPERTY_KEY (enable)",
			"scheduler/night.properties:6:1 X_SETTING (enabled; true; false)",
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			files := withFiles(map[string]string{"commands/stop-it.commands": stopIt, "scheduler/" + c.file: c.text})
			r, found := check.Dir(files, load.Options{})
			same(t, inFolders(found, "scheduler"), "", c.want)
			if s := r.App.Scripts; c.file == "night.properties" &&
				(len(s) != 2 || s[1].Name != "scheduler/night.properties" || s[1].Text != c.text) {
				t.Errorf("the application has the scripts %v", s)
			}
		})
	}
}

// The fixes of a job leave no finding behind (DIA-47).
func TestJobFixes(t *testing.T) {
	for name, text := range map[string]string{
		"command":  strings.Replace(nightJob, "stop-it", "stopit", 1),
		"name":     strings.Replace(nightJob, "job-name = night\n", "", 1),
		"key":      nightJob + "enable = true\n",
		"catch-up": nightJob + "catch-up = onc\n",
	} {
		files := withFiles(map[string]string{"commands/stop-it.commands": stopIt, "scheduler/night.properties": text})
		_, found := check.Dir(files, load.Options{})
		problems := inFolders(found, "scheduler")
		if len(problems) != 1 || len(problems[0].Fixes) != 1 {
			t.Errorf("%s: got %v", name, problems)
			continue
		}

		_, found = check.Dir(fixed(t, files, found, problems[0].Code),
			load.Options{})
		if len(inFolders(found, "scheduler")) > 0 {
			t.Errorf("%s: after the fix, %v", name, found)
		}
	}
}
