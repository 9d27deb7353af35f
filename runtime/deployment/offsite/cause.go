package offsite

import (
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// resticError is a failure of restic in few words. Decisions use its exit code.
type resticError struct{ failed *target.StageError }

func (e resticError) Error() string { return e.Words().String() }
func (e resticError) Unwrap() error { return e.failed }

// causes has words for what restic 0.18 prints once for each file and each try.
var causes = []struct {
	printed *regexp.Regexp
	words   i18n.Text
}{
	{regexp.MustCompile(`(?i)no space left on device|quota exceeded`), "the disk is full"},
	{regexp.MustCompile(`(?i)read-only file system`), "the storage is read-only"},
	{regexp.MustCompile(`connection refused`), "the connection is refused"},
	{regexp.MustCompile(`no such host`), "the name of the host is not known"},
	{
		regexp.MustCompile(`ciphertext verification failed|invalid data returned|is too short|unexpected file size|` +
			`damaged pack files`),
		"stored files are damaged or cut off",
	},
}

// noise matches the beginning of a line about one try, and the lines about the signal of timeout(1).
var noise = regexp.MustCompile(`^Fatal: |^\w+\(<.*\) (returned error, retrying after \S+|failed): |` +
	`.*signal \w+ received.*|.*context canceled$`)

// Words returns a known cause, or else the first complaint and the fatal one.
func (e resticError) Words() i18n.Text {
	for _, c := range causes {
		if slices.ContainsFunc(e.failed.Lines, c.printed.MatchString) {
			return c.words
		}
	}

	var kept []string
	for _, line := range e.failed.Lines {
		text := noise.ReplaceAllString(line, "")
		fatal := strings.HasPrefix(line, "Fatal: ")
		if text != "" && (kept == nil || (fatal && !strings.Contains(text, kept[0]))) {
			kept = append(kept, text)
		}

		if fatal { // advice follows
			break
		}
	}

	if kept == nil {
		return i18n.Textf("restic has ended with the exit code %d", e.failed.Code)
	}

	return i18n.Raw(strings.Join(kept, "; "))
}
