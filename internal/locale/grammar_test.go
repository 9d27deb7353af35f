//go:build !race

package locale

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// neverOne are the sentences whose number is at least 2.
var neverOne = []string{
	"the probe %s of %s keeps failing at %d instances, such as %s: %s",
	"%d additions in a row did not start; %s",
	"%d additions in a row did not help; %s is still raised with the value %s",
	"%d additions in a row did not help; %s is still raised",
	"%d additions in a row did not help; %s is still %s",
	"and %d lines more", "%s, in %d files", "fix %d problems first: %s", "tried %d times", "%d cursors", "in %d steps",
	"its agent missed %d heartbeats", "building %s from %d packages of this host", "%s to %s, %d copies",
	"%s, tried %d times", "%d crashes", "The model has %d machines, and each needs a host of its own.",
	"step %d stops %d of %d instances for about %s", // "stops" is a verb
	"allow %d machines of rules",                    // the syntax of an operation
	"step %d breaks %s at %s", "! step %d breaks %s at %s", "! if %s at step %d, step %d breaks %s at %s",
	"release %d was aborted: %s", "in %d rounds: %s", "%d invariants hold",
	"%d invariants hold, also with %d fault", "%d invariants hold, also with %d faults",
	"it has lost its disk %d times: its instances are deployed again in %s", // the first replay does not wait
	"%d groups of instances change, in too many possible orders; one of them may still work",
	"[... %d bytes left out ...]", "(%d pieces of output were not kept: the disk was slow)", // as they are stored
}

var (
	englishPlural = regexp.MustCompile(`(^|[^f] |\()%(\[1\])?d ((more |root |severe |unchanged )?[a-z]+s)\b`)
	frenchPlural  = regexp.MustCompile(`%(\[\d\])?d (\pL+[sx])([ .,:;)]|$)`)
)

// checkScreens checks the texts of the terminal and the console, among all texts with their places.
func checkScreens(t *testing.T, texts map[string]string) {
	screen := regexp.MustCompile(`/(tui|present|console|explain)/`)
	aboutSamples := regexp.MustCompile(`tour\.go`)
	sample := regexp.MustCompile(`(?i)tomcat|mysql|haproxy|guestbook|/app1`)
	var shown []string
	for text, place := range texts {
		if !screen.MatchString(place) {
			continue
		}

		shown = append(shown, text)

		if sample.MatchString(text) && !aboutSamples.MatchString(place) {
			t.Errorf("%s: %q is shown for every application, but names a part of a sample", place, text)
		}
	}

	checkNumbers(t, shown, texts)
}

// A number before a noun may be 1. English then needs a second sentence, and French the forms {one|many}.
func checkNumbers(t *testing.T, shown []string, texts map[string]string) {
	for _, english := range shown {
		french := frenchTexts()[english]
		for _, m := range frenchPlural.FindAllStringSubmatch(french, -1) {
			if !slices.Contains([]string{"fois", "dans", "dedans", "après", "puis", "depuis"}, m[2]) {
				t.Errorf("%q: write both forms of %q, as in %%d fichier{|s}", french, m[2])
			}
		}
	}

	for _, english := range shown {
		m := englishPlural.FindStringSubmatchIndex(english)
		if m == nil || slices.Contains(neverOne, english) || strings.Contains(english, "of the %d") ||
			slices.Contains([]string{"is", "has", "removes"}, english[m[6]:m[7]]) {
			continue
		}

		before := english[:m[3]]
		noun := english[m[6]:m[7]]

		stem := regexp.QuoteMeta(strings.TrimSuffix(strings.TrimSuffix(noun, "s"), "ie"))
		before = strings.ReplaceAll(regexp.QuoteMeta(before), "s ", "s? ")

		singular := regexp.MustCompile(`^` + before + `(1|%(\[1\])?d) ` + stem + `y?\b`)
		found := false
		for other := range texts {
			found = found || singular.MatchString(other)
		}

		if !found {
			t.Errorf("%q has no form for 1: add one, or put it into neverOne", english)
		}
	}
}
