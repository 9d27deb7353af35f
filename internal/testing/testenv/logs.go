package testenv

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Failed is the folder of the repository in which failed tests keep their logs.
const Failed = "bin/failed"

// logExtensions lists the extensions of the files that KeepLogs copies.
var logExtensions = []string{".log", ".out", ".err", ".jsonl"}

var unsafeNameCharsPattern = regexp.MustCompile(`[^\w.-]+`)

// FileName converts the name of a test into a safe file name.
func FileName(test string) string { return unsafeNameCharsPattern.ReplaceAllString(test, "_") }

// KeepLogs copies the log files below a folder to bin/failed if the test has failed. It prints where they are, and the
// last lines of each. A test calls it before it removes the folder, with defer or in a cleanup.
func KeepLogs(t testing.TB, dir string) {
	t.Helper()

	if !t.Failed() {
		return
	}

	kept := Path(t, Failed, FileName(t.Name()), filepath.Base(dir))
	// The walk continues after errors.
	_ = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() || !slices.Contains(logExtensions, filepath.Ext(path)) {
			return nil
		}

		to := filepath.Join(kept, strings.TrimPrefix(path, dir))
		text, err := os.ReadFile(path)
		if err == nil {
			err = os.MkdirAll(filepath.Dir(to), 0o755)
		}
		if err == nil {
			err = os.WriteFile(to, text, 0o600)
		}

		if err != nil {
			t.Logf("keep a log: %v", err)
			// Binary files, such as the journal of a broker, are not printed.
		} else if len(text) > 0 && bytes.IndexByte(text, 0) < 0 {
			t.Logf("%s ends with:\n%s", to, lastLines(string(text), 5))
		}

		return nil
	})
}

// lastLines returns the last n lines of a text, without control characters.
func lastLines(text string, n int) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	lines = lines[max(0, len(lines)-n):]
	for i, line := range lines {
		lines[i] = strings.ToValidUTF8(unprintablePattern.ReplaceAllString(line[:min(len(line), 300)], " "), "?")
	}

	return strings.Join(lines, "\n")
}

var unprintablePattern = regexp.MustCompile(`\p{C}+`)
