package deployment

import (
	"strings"
	"testing"
)

func TestExcerptKeepsTheError(t *testing.T) {
	for output, want := range map[string]string{
		"a|b":         "a|b",
		"a|1|2|3|4|5": "1|2|3|4|5",
		"throw new Error('x')|Error: x|  at y|1|2|3|4|5": "Error: x|…|1|2|3|4|5",
		"panic: x|goroutine 1|1|2|3|4|5":                 "panic: x|…|1|2|3|4|5",
		"KeyError: x|0|1|2|3|4|ValueError: y":            "1|2|3|4|ValueError: y",
	} {
		if got := strings.Join(outputExcerpt(strings.Split(output, "|")), "|"); got != want {
			t.Errorf("%s: %s, want %s", output, got, want)
		}
	}
}

func TestExcerptKeepsWhatGunicornPrintsBeforeItsLog(t *testing.T) {
	const cause = "Failed to find attribute 'app' in '__main__'."

	lines := []string{cause}
	for _, text := range []string{
		"[INFO] Worker exiting (pid: 8)", "[INFO] Control socket listening at /app/gunicorn.ctl",
		"[ERROR] Worker (pid:8) exited with code 4", "[ERROR] Shutting down: Master",
		"[ERROR] Reason: App failed to load.",
	} {
		lines = append(lines, "[2026-01-02 03:04:05 +0000] [7] "+text)
	}

	if got := outputExcerpt(lines); got[0] != cause {
		t.Errorf("the excerpt is %q", got)
	}
}

func TestExcerptKeepsTheErrorBeforeALongObjectOfNode(t *testing.T) {
	const cause = "error: terminating connection due to administrator command"

	output := "Error: an earlier request failed\nServer started\nnode:events:497\n" +
		"      throw er; // Unhandled 'error' event\n      ^\n\n" + cause + "\n" +
		"    at Parser.parseErrorMessage (/app/node_modules/pg-protocol/dist/parser.js:283:98)\n" +
		"Emitted 'error' event on BoundPool instance at:\n" +
		"    at Client.idleListener (/app/node_modules/pg-pool/index.js:62:10) {\n" +
		strings.Repeat("    [Symbol(kCapture)]: false,\n", 250) + "}\n\nNode.js v22.22.3"

	if got := outputExcerpt(strings.Split(output, "\n")); got[0] != cause {
		t.Errorf("the excerpt is %q", got)
	}
}

func TestExcerptKeepsThePlaceOfASyntaxErrorInNode(t *testing.T) {
	const cause = "file:///app/routes.js:3\nimport User from './user.js';\n       ^^^^\nSyntaxError: no default export"

	output := cause + "\n" + strings.Repeat("    at async ModuleJob.run (node:internal/modules/esm/module_job:431:5)\n", 4) +
		"\nNode.js v24.16.0"

	if got := strings.Join(outputExcerpt(strings.Split(output, "\n")), "\n"); got != cause {
		t.Errorf("the excerpt is:\n%s", got)
	}
}
