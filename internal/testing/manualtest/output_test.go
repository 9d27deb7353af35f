package manualtest

import (
	"strings"
	"testing"
)

func TestCheckOutput(t *testing.T) {
	const update = "Updating\n  ✔ db   started  1.5s\n  ✔ web  updated  1m2s\n\nv2 is at http://127.0.0.1:8003\n"

	for name, c := range map[string]struct{ output, shown, failure string }{
		"the whole output": {update, update, ""},
		"other durations, port and order of rows": {
			update, "Updating\n✔ web updated 3.2s\n✔ db started 900ms\nv2 is at http://127.0.0.1:8000", "",
		},
		"cuts":                  {update, "…\n✔ web …\n…\nv2 …\n…", ""},
		"a cut before a repeat": {"a\nb\na\nc", "…\na\nc", ""},
		"dates, IDs and addresses": {
			"2027-01-04 19:57:20 0a1b2c3d4e 172.18.0.5:5432", "2026-12-31 08:00:01 ffe0123 10.0.0.2:5433", "",
		},
		"the progress that a pipe gets": {
			"building Web\n  Web: [1/2] COPY\nbuilt Web in 1.5 s\nUpdating\npulling\n✔ db up\n" +
				"waiting\n✔ web up\nDone",
			"Updating\n✔ web up\n✔ db up\nDone", "",
		},
		"parallel builds": {
			"building A\nbuilding B\nbuilt A in 1.5 s\n  B: [1/2] COPY\nbuilt B in 2.5 s\nUpdating", "Updating", "",
		},
		"a warning between rows": {
			"Updating\n✔ db up\n! full\n✔ web up", "Updating\n✔ db up\n✔ web up", "lacks",
		},
		"rows without their title": {"Updating\n✔ db up", "✔ db up", "lacks"},
		"an image from the cache":  {"Updating\n✔ web up", "Updating\n  ✔ image  built  0.6s\n✔ web up", ""},
		"a slow stop":              {"cleaning up\nwaiting for web to stop; it will be killed after 10s", "cleaning up", ""},
		"no output":                {"", "", ""},
		"nothing shown":            {update, "", `omits "Updating"`},
		"the end is missing":       {update, "Updating", `omits "✔ db started 1.5s"`},
		"the start is missing":     {update, "v2 …", `lacks "v2 …"`},
		"a row is missing":         {update, "Updating\n✔ db started 1s\nv2 …", `lacks "v2 …"`},
		"a part of a line":         {update, "…\nv2 is", `lacks "v2 is"`},
		"another number":           {update, "…\nv3 is at …", `lacks "v3 is at …"`},
		"another host":             {update, "…\nv2 is at http://0.0.0.0:8003", "lacks"},
		"a word for a value":       {"took long", "took 3s", "lacks"},
		"another order":            {"a\nb", "b\na", `lacks "b"`},
		"a line too many":          {"a", "a\nb", `lacks "b"`},
	} {
		t.Run(name, func(t *testing.T) {
			failure := ""
			if err := CheckOutput(c.output, c.shown); err != nil {
				failure = err.Error()
			}

			if (failure == "") != (c.failure == "") || !strings.Contains(failure, c.failure) {
				t.Errorf("got %q, want %q", failure, c.failure)
			}
		})
	}
}
