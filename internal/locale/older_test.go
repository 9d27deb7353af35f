package locale

import (
	"cmp"
	"io/fs"
	"net"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
)

func TestOnlyOurLinesOfALogAreTranslated(t *testing.T) {
	for line, want := range map[string]string{
		"[not ready yet: port 80: connection refused]": "[pas encore prêt : port 80 : connexion refusée]",
		"[... 1 bytes left out ...]":                   "[... 1 octet omis ...]",
		"[... some bytes left out ...]":                "",
		"installing curl jq":                           "installation de curl jq",
		"psql: connection refused":                     "",
		"connection refused":                           "",
	} {
		if got := LogLine(diag.French, line); got != cmp.Or(want, line) {
			t.Errorf("%q became %q", line, got)
		}
	}
}

func TestTextsFromElsewhereKeepTheirEnglish(t *testing.T) {
	taken := &net.OpError{Op: "listen", Net: "tcp", Err: os.NewSyscallError("bind", syscall.EADDRINUSE)}
	const ended = "its agent ended with exit code 137"
	for text, want := range map[i18n.Text][2]string{
		i18n.FromError(taken): {taken.Error(), "listen tcp: bind: adresse déjà utilisée"},
		Restore(ended):        {ended, "son agent s'est terminé avec le code 137"},
		i18n.Bilingual(i18n.Raw("5%d"), i18n.Raw("5 %s")): {"5%d", "5 %s"},
	} {
		if got := [2]string{In(diag.English, text), In(diag.French, text)}; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestStoredTextKeepsItsFrenchAfterItIsReworded(t *testing.T) {
	stored := i18n.Unpack(i18n.Textf("ended with exit %d after printing: %s", 1, "boom").Pack())
	if got := In(diag.French, stored); strings.Contains(got, "printing") || !strings.HasSuffix(got, "boom") {
		t.Error(got)
	}
}

func TestFindingHasNoEnglishLevelOrReason(t *testing.T) {
	reason := diag.Detail{Kind: diag.KindException, Text: "open a b: permission denied"}
	p := diag.Problem{Code: diag.PIOError, Details: []diag.Detail{reason}}
	got := FindingLine(diag.French, p)
	if !strings.HasPrefix(got, "grave ") || !strings.Contains(got, "ouvrir a b : ") || strings.Contains(got, "denied") {
		t.Error(got)
	}

	if got := FindingLine(diag.English, p); got != p.String() || p.Details[0] != reason {
		t.Error(got)
	}
}

// sources returns the files below some folders of the repository, without tests.
func sources(t *testing.T, folders ...string) string {
	var all strings.Builder
	root := os.DirFS("../..")
	for _, folder := range folders {
		err := fs.WalkDir(root, folder, func(name string, d fs.DirEntry, err error) error {
			if err != nil || !d.Type().IsRegular() ||
				strings.Contains(name, "_test.") || strings.Contains(name, "testdata") {
				return err
			}

			text, err := fs.ReadFile(root, name)
			all.Write(text)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}

	return all.String()
}

// checkWritten fails for the patterns whose words are not in a code.
func checkWritten(t *testing.T, list patterns, code string) {
	for _, p := range list {
		for _, words := range p.literals {
			words, _, _ = strings.Cut(strings.Trim(strings.TrimPrefix(words, "warning:"), "[]!,.#$ "), ". ")
			if !strings.Contains(code, words) {
				t.Errorf("nothing writes %q any more", p.format)
			}
		}
	}
}

func TestStoredSentencesAreStillWritten(t *testing.T) {
	code := sources(t, "runtime", "docker", "server", "model/external", "editor/detect/static")
	checkWritten(t, newPatterns(slices.Concat(logFormats, storedFormats)), code)
}

func FuzzRestore(f *testing.F) {
	f.Add("return to release 2: apply 3 steps, plan %d")
	f.Fuzz(func(t *testing.T, english string) {
		if text := Restore(english); text.String() != english || (english != "" && In(diag.French, text) == "") {
			t.Errorf("%q became %q", english, text)
		}
	})
}
