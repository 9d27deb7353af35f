package i18n

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// neverOne are the sentences whose number is at least 2.
var neverOne = []string{
	"and %d lines more", "%s, in %d files", "fix %d problems first: %s", "tried %d times", "%d cursors", "in %d steps",
	"its agent missed %d heartbeats", "building %s from %d packages of this host", "%s to %s, %d copies",
	"allow %d machines of rules", // the syntax of an operation
}

var (
	englishPlural = regexp.MustCompile(`(^|[^f] |\()%(\[1\])?d ((more |root |severe |unchanged )?[a-z]+s)\b`)
	frenchPlural  = regexp.MustCompile(`%(\[\d\])?d (\pL+[sx])([ .,:;)]|$)`)
)

// A number before a noun may be 1. English then needs a second sentence, and French the forms {one|many}.
func TestNumbersAgree(t *testing.T) {
	texts := parse(french)
	for english, french := range parse(frenchTerminal) {
		texts[english] = french
		for _, m := range frenchPlural.FindAllStringSubmatch(french, -1) {
			if !slices.Contains([]string{"fois", "dans", "dedans", "après", "puis", "depuis"}, m[2]) {
				t.Errorf("%q: write both forms of %q, as in %%d fichier{|s}", french, m[2])
			}
		}
	}
	for english := range texts {
		m := englishPlural.FindStringSubmatchIndex(english)
		if m == nil || slices.Contains(neverOne, english) || strings.Contains(english, "of the %d") ||
			slices.Contains([]string{"is", "has", "removes"}, english[m[6]:m[7]]) {
			continue
		}
		before, noun := english[:m[3]], english[m[6]:m[7]]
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

func TestWhole(t *testing.T) {
	for english, want := range map[string]string{
		"refused: start /vm: it is started":         "refusé : démarrer /vm : elle est démarrée",
		"refused: start /vm: the moon is not right": "refused: start /vm: the moon is not right",
		"rule grow runs its commands because of up": "la règle grow exécute ses commandes à cause de up",
	} {
		if got := French().Whole(english); got != want {
			t.Errorf("%q is %q, want %q", english, got, want)
		}
	}
}

// Prompts and hints are shown for every application, so they do not name the parts of a sample.
func TestSentencesNameNoSample(t *testing.T) {
	sample := regexp.MustCompile(`(?i)tomcat|mysql|haproxy|guestbook|/app1`)
	for _, s := range sentences(t) {
		about := strings.HasPrefix(s.where, "tui/tour.go") || strings.HasPrefix(s.where, "samples/")
		if !about && sample.MatchString(s.text) {
			t.Errorf("%s: %q", s.where, s.text)
		}
	}
}
