package i18n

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

// A pattern does not translate some words of a sentence that it does not know.
func TestUnknownSentencesStayEnglish(t *testing.T) {
	for _, english := range []string{
		"load /tmp/app: 6 severe problems, the first: this is neither an import nor the start of a component",
		"the start of a component", "start of a component", "stopped from the outside", "half of the moon is started",
		"nothing changed", "it is new", "the weather changed", "in the middle of a line", "remove the file first",
		"it is started; the moon is not right", "after a while it fails", "move to the next line",
		"request STARTED of /vm: the moon is not right",
	} {
		if got := French().Say(english); got != english {
			t.Errorf("%q is %q", english, got)
		}
	}
}

// These sentences are put together outside of the terminal.
func TestComposedSentences(t *testing.T) {
	for _, tt := range [][2]string{
		{"prod: processes of this host", "prod : processus de cet hôte"},
		{"prod: containers of this host, managed on ssh://h", "prod : conteneurs de cet hôte, gérée depuis ssh://h"},
		{"2 of 3 instances started, machines are processes", "2 instances démarrées sur 3, les machines sont des processus"},
		{"not everything is started", "tout n'est pas démarré"},
		{
			"not used for /db: the volume shop-db-data of 2026-03-02 08:30, made for /db of shop in shop-1a2b",
			"non utilisé pour /db : le volume shop-db-data du 2026-03-02 08:30, créé pour /db de shop dans shop-1a2b",
		},
		{
			"this returns to the version of 2026-03-02 08:30:00, applied by ops@host with the plan 1a2b",
			"retour à la version du 2026-03-02 08:30:00, appliquée par ops@host avec le plan 1a2b",
		},
		{
			`refused: bind Db of shop: store does not export that prefix, its own is "Files"`,
			`refusé : lier Db de shop : store n'exporte pas ce préfixe, le sien est "Files"`,
		},
		{
			"stop /vm: it is a machine, which is never stopped; stop what is on it, or undeploy it",
			"arrêter /vm : une machine ne s'arrête pas ; arrêtez ses instances, ou retirez-la",
		},
		{"handler = local", "handler = local"}, // a line of a file
		{"exit code 127", "code de sortie 127"},
		{"start: exit code 127, tried 5 times", "start : code de sortie 127, 5 tentatives"},
		{"start again with new values: /vm/db", "redémarrage avec les nouvelles valeurs : /vm/db"},
		{
			"start /vm/db again: start: exit code 1; these were not started again: /vm/api",
			"redémarrage de /vm/db : start : code de sortie 1 ; n'ont pas été redémarrées : /vm/api",
		},
		{"Api is new; Db: exports, imports", "Api est nouveau ; Db : exports, imports"},
		{
			"not everything is started: /vm/db; the steps from 3 on, restart /vm/api, were not done",
			"tout n'est pas démarré : /vm/db ; les étapes n'ont pas été faites à partir du n° 3 (redémarrer /vm/api)",
		},
	} {
		if got := French().Whole(tt[0]); got != tt[1] {
			t.Errorf("%q is %q, want %q", tt[0], got, tt[1])
		}
	}
}
