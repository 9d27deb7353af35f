package i18n

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model/diag"
)

// unsaid are texts with several words that are for nobody to read, or the same in every language.
var unsaid = []string{
	"load %s %s %s",
	`printf '%s\n' %s | roboconf sim --seed %s --scenario - %s`,
	"roboconf %s", "Roboconf Workbench", "# roboconf settings 1", "%s MiB", "%d s", "%d min", "%d h", "stall %s", "version",
	"^K 3", "^L aA", "^L Aa!", "H", "%sx", "max", "gate %s",
	"words, !not, state:started, re:^/app",
	"State(%d)", "Operation(%d)", "read a state: %s is none of %s", "write a state: there is no state %d", "read an operation: %s is none of %s",
	// These break a law of the simulator: a test reads them.
	"gets a second machine", "no machine without an owner", "is asked to be terminated with another machine id", "runs %s without %s",
	"a message of type %s does not travel: %s",
}

// What the terminal says, it says in French. A sentence that is missing is printed as it stands in french_terminal.txt: write
// the French below it, after the tab. In it, %S stands for a sentence of ours, %s for what a user wrote.
func TestEverySentenceHasItsFrench(t *testing.T) {
	missing := map[string]string{}
	needless := slices.Clone(unsaid)
	for _, s := range sentences(t) {
		if slices.Contains(unsaid, s.text) {
			needless = slices.DeleteFunc(needless, func(u string) bool { return u == s.text })
		} else if !said(s.text) && missing[s.text] == "" {
			missing[s.text] = s.where
		}
	}
	if len(missing) > 0 {
		var lines strings.Builder
		for _, text := range slices.Sorted(maps.Keys(missing)) {
			fmt.Fprintf(&lines, "# %s\n%s\n\t\n", missing[text], text)
		}
		t.Errorf("%d sentences have no French; write it into internal/i18n/french_terminal.txt (or the text into unsaid, if nobody reads it):\n%s", len(missing), &lines)
	}
	if len(needless) > 0 {
		t.Errorf("nobody writes %q any more: take it out of unsaid", needless)
	}
}

// said reports whether a sentence is translated, or fits a pattern that is, with names in its gaps. Where a gap took English words
// of the sentence itself, the result would be half French: "Stop it until it est démarrée".
func said(text string) bool {
	english := strings.NewReplacer("%s", "/back/mysql", "%d", "3").Replace(text)
	french, known := French().Look(english)
	return known && !half(english, french) || parse(frenchTerminal)[text] != ""
}

// half reports whether two words that follow each other in English are still there in French.
func half(english, french string) bool {
	list := twoPlainWords.FindAllString(english, -1)
	for _, pair := range append(list, twoPlainWords.FindAllString(english[strings.IndexByte(english, ' ')+1:], -1)...) {
		if strings.Contains(french, pair) {
			return true
		}
	}
	return false
}

var twoPlainWords = regexp.MustCompile(`\b[A-Za-z]+ [a-z]+\b`)

var gapForm = regexp.MustCompile(`%(\[\d\])?[a-zA-Z]`)

// Each sentence is translated once, with the gaps that it has, by the rules of French typography.
func TestFrenchIsSound(t *testing.T) {
	for _, file := range []string{french, frenchTerminal} {
		sentences := parse(file)
		if lines := strings.Count(file, "\n\t"); lines != len(sentences) {
			t.Errorf("%d lines translate %d sentences: one is translated twice", lines, len(sentences))
		}
		for english, french := range sentences {
			switch {
			case french == "":
				t.Errorf("%q has no French", english)
			case len(gapForm.FindAllString(english, -1)) != len(gapForm.FindAllString(french, -1)):
				t.Errorf("%q and %q have not the same gaps", english, french)
			case strings.HasSuffix(english, ".") != strings.HasSuffix(french, "."):
				t.Errorf("%q and %q do not end alike", english, french)
			case strings.ContainsAny(french, "’\u00a0"):
				t.Errorf("%q: apostrophes and blanks are plain, as in the sentences of findings", french)
			case unspaced.MatchString(inCode.ReplaceAllString(french, "code")) && !strings.Contains(french, "{"):
				t.Errorf("%q: a blank stands before ; : ? !", french)
			}
		}
	}
}

// unspaced finds double signs set as in English; a colon without a blank after it is one of the filter, of a place, of the language.
var unspaced = regexp.MustCompile(`[^ ]([;?!]( |$)|: )`)

// inCode finds what is written in a file, where French rules do not apply.
var inCode = regexp.MustCompile("`[^`]*`")

func TestSay(t *testing.T) {
	for _, tt := range [][2]string{
		{"", ""},
		{"Save", "Enregistrer"},
		{"/back/mysql", "/back/mysql"},
		{"Why is /back/mysql so?", "État de /back/mysql"},
		{"Cancel: opening the lab", "Annuler : ouverture du labo"},
		{"Start: it is started", "Démarrer : elle est démarrée"},
		{"my words: it is started", "my words: it is started"},
		{"Rename Stop", "Renommer Stop"}, // what a user wrote is left alone
		{"  /app1 waits for MySQL", "  /app1 attend MySQL"},
		{"→ start /back/mysql", "→ démarrez /back/mysql"},
		{"Ln 3 Col 4  unsaved", "Li 3 Col 4  non enregistré"},
		{"Save the file  (everything is saved)", "Enregistrer le fichier  (tout est enregistré)"},
		{"4 machines will be removed, with 6 instances:", "4 machines seront supprimées, avec 6 instances :"},
		{"x machines will be removed", "x machines will be removed"}, // %d is a number
		{"on its way: Start /back/mysql; ^K u undoes it", "en cours : Démarrer /back/mysql ; ^K u pour annuler"},
		{"1 unsaved", "1 non enregistré"},
		{"2 unsaved", "2 non enregistrés"},
		{"0 problems", "0 problème"},
		{"1 of 4 done", "1 fait sur 4"},
		{"start /my vm/web", "démarrer /my vm/web"},
		{"start something else", "start something else"},   // %p is a path
		{"execute this and that", "execute this and that"}, // %v is a word
		{"instances, machines only, around /app1", "instances, machines seules, autour de /app1"},
	} {
		if got := French().Say(tt[0]); got != tt[1] {
			t.Errorf("%q is %q in French, want %q", tt[0], got, tt[1])
		}
	}
	var english *Book
	if got := english.Say("Save"); got != "Save" {
		t.Errorf("without a book, Save is %q", got)
	}
}

// What is French already stays as it is: it may be said again on its way to the screen.
func TestFrenchStaysFrench(t *testing.T) {
	sentences := parse(frenchTerminal)
	for _, french := range sentences {
		filled := gapForm.ReplaceAllString(agree(french, "2"), "/back/mysql")
		if again := French().Say(filled); again != filled && sentences[french] == "" {
			t.Errorf("%q becomes %q when it is said again", filled, again)
		}
	}
}

// Many sentences, more than are remembered, each with another name in it.
func BenchmarkSay(b *testing.B) {
	texts := make([]string, 2*most)
	for i := range texts {
		texts[i] = fmt.Sprintf("/app%d waits for its machine /vm%d", i, i)
	}
	b.Run("new", func(b *testing.B) {
		for i := 0; b.Loop(); i++ {
			French().Say(texts[i%len(texts)])
		}
	})
	b.Run("again", func(b *testing.B) {
		for b.Loop() {
			French().Say(texts[0])
		}
	})
}

func TestIn(t *testing.T) {
	if got := Text("%d importers").In(diag.French, 3) + Count(diag.French, 0, "%d importer", "%d importers"); got != "3 importateurs0 importateur" {
		t.Errorf("got %s", got)
	}
	if got := Count(diag.English, 0, "recipe of %[2]s: %[1]d instance", "recipe of %[2]s: %[1]d instances", "App"); got != "recipe of App: 0 instances" {
		t.Errorf("got %s", got)
	}
	if got := Text("100%").In(diag.French); got != "100%" {
		t.Errorf("got %s", got)
	}
}
