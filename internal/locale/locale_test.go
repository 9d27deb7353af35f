package locale

import (
	"iter"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
)

var (
	// unspaced finds double signs set as in English. A colon without a blank after it belongs to a filter or a place.
	unspaced = regexp.MustCompile(`[^ ]([;?!]( |$)|: )`)
	// inCode finds what is written in a file, where French rules do not apply.
	inCode = regexp.MustCompile("`[^`]*`|\\b(web|packages|NOM): ")
)

// Each text is translated once, with its arguments, by the rules of French typography.
func TestFrenchIsSound(t *testing.T) {
	checkEntries(t, frenchEntries())
	checkEntries(t, readCatalogue(helpFiles))
}

func checkEntries(t *testing.T, entries iter.Seq2[string, string]) {
	arguments := func(format string) []int {
		return slices.Compact(slices.Sorted(slices.Values(i18n.Arguments(format))))
	}
	seen := map[string]bool{}
	for english, french := range entries {
		switch {
		case seen[english]:
			t.Errorf("%q is translated twice", english)
		case french == "":
			t.Errorf("%q has no French", english)
		case verbPattern.MatchString(english) && !slices.Equal(arguments(english), arguments(french)):
			t.Errorf("%q and %q have other arguments", english, french)
		case !verbPattern.MatchString(english) && pluralFormsPattern.MatchString(french):
			t.Errorf("%q has no number to agree with", french)
		case strings.HasSuffix(english, ".") != strings.HasSuffix(french, "."):
			t.Errorf("%q and %q do not end alike", english, french)
		case strings.ContainsAny(french, "’\u00a0"):
			t.Errorf("%q: apostrophes and blanks are plain, as in the sentences of findings", french)
		case unspaced.MatchString(inCode.ReplaceAllString(french, "code")) && !strings.Contains(french, "{"):
			t.Errorf("%q: a blank stands before ; : ? !", french)
		}

		seen[english] = true
	}
}

func TestFrench(t *testing.T) {
	const lab i18n.Text = "the lab"
	inner := i18n.Errorf("the variable %s is not set", "Back")
	for text, want := range map[i18n.Text]string{
		"":                                  "",
		"  Back\n":                          "  Retour\n",
		i18n.Textf("opening %s", lab):       "ouverture du labo",
		i18n.Raw("Back"):                    "Back",
		"the moon: %s of a newer manager":   "the moon: %s of a newer manager",
		i18n.Join("; ", "Back", "Help"):     "Retour ; Aide",
		i18n.Textf("%s: %s", "a: b", inner): "a: b : la variable Back n'est pas définie",
		i18n.Textf("%d of %d done", 1, 4):   "1 fait sur 4",
		i18n.Textf("%d of %d done", 2, 4):   "2 faits sur 4",
	} {
		if got := In(diag.French, text); got != want {
			t.Errorf("%q is %q, want %q", text, got, want)
		}
	}
}

func TestFrenchHasADecimalComma(t *testing.T) {
	for text, want := range map[i18n.Text]string{
		i18n.Textf("%.1f MiB", 2.5):                          "2,5 Mio",
		i18n.Textf("built %s in %.1f s", "python:3.13", 2.1): "2,1 s",
		i18n.Textf("at %s", 62500*time.Millisecond):          "à 1m2,5s",
		i18n.Textf("%s %s %q", "3.13", "10.0.0.1", "2.5s"):   `3.13 10.0.0.1 "2.5s"`,
	} {
		if got := In(diag.French, text); !strings.Contains(got, want) || strings.Contains(got, "3,13") {
			t.Errorf("%q is %q, want %q", text, got, want)
		}
	}
}

func TestZeroIsSingularOnlyInFrench(t *testing.T) {
	for lang, want := range map[diag.Language]string{diag.French: "0 importateur", diag.English: "0 importers"} {
		if got := Count(lang, 0, "%d importer", "%d importers"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
