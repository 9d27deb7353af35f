package english

import (
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/roboconf/workbench/internal/testing/testenv"
)

// englishOnlyWords contains the words that prove a text to be English, because they are neither French nor common
// names.
var englishOnlyWords = wordSet(`the is are was were be been has have had does did not no cannot can could must should would will may
	of to with without from into than then that this these those there which what who when where while because and if
	it its they their them you your yours we our in at by for each every any only already still yet again such too also
	nothing something unknown invalid about after before between until since ago done wrote written found built kept`)

// keywords contains words of the modeling language, and common names. They only count as English after another English
// word.
var keywords = wordSet(`children extends facet facets exports imports external optional random target staging shared
	embedded binding rolling logging spring string packages balancer memcached`)

// vocabulary contains the words of both languages, as derived from the catalogue of translations.
type vocabulary struct {
	english, french map[string]bool
	frenchPairs     map[[2]string]bool // words that follow each other in a translation, such as quoted syntax
	labels          map[string]bool    // headings and titles that are different in French
}

var (
	loadOnce         sync.Once
	cachedVocabulary vocabulary
)

// loadVocabulary returns the vocabulary of the French catalogue, whose files it reads only once for each process. It
// fails the test if they cannot be read.
func loadVocabulary(t testing.TB) vocabulary {
	t.Helper()

	loadOnce.Do(func() {
		files, _ := filepath.Glob(filepath.Join(testenv.Path(t, "internal/locale/french"), "*.txt")) // a valid pattern
		var catalogue strings.Builder
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			catalogue.Write(text)
		}

		cachedVocabulary = newVocabulary(catalogue.String())
	})

	if len(cachedVocabulary.english) == 0 {
		t.Fatal("internal/locale/french could not be read")
	}

	return cachedVocabulary
}

// newVocabulary derives the vocabulary from a catalogue, in which each translation follows its original on a line that
// begins with a tab. A word counts as English if it is more than eight times as frequent in the originals as in the
// translations.
func newVocabulary(catalogue string) vocabulary {
	v := vocabulary{english: wordSet(""), french: wordSet(""), labels: wordSet(""), frenchPairs: map[[2]string]bool{}}

	inEnglish := map[string]int{}
	inFrench := map[string]int{}
	original := ""
	var translations []string
	for line := range strings.SplitSeq(strings.ReplaceAll(catalogue, "¶", " _ "), "\n") {
		translation, ok := strings.CutPrefix(line, "\t")
		if !ok {
			original = line
			continue
		}

		translations = append(translations, translation)
		v.labels[original] = original != strings.ToLower(original) && !keywords[strings.ToLower(original)]

		for _, word := range splitWords(strings.ToLower(original)) {
			inEnglish[word]++
		}

		before := ""
		for _, word := range splitWords(strings.ToLower(codePattern.ReplaceAllString(translation, " _ "))) {
			inFrench[word]++
			v.frenchPairs[[2]string{before, word}] = before != ""
			before = word
		}
	}

	for _, translation := range translations {
		delete(v.labels, translation)
	}

	// Translations quote some English words, but rarely.
	for word, n := range inEnglish {
		v.english[word] = len(word) > 1 && !isNumber(word) && n > 8*inFrench[word]
	}

	for word := range wordSet("a an as on or but me plus pose note change continue") {
		v.english[word] = false
	}

	for word := range inFrench {
		v.french[word] = !v.english[word]
	}

	return v
}

func wordSet(list string) map[string]bool {
	members := map[string]bool{}
	for word := range strings.FieldsSeq(list) {
		members[word] = true
	}
	return members
}
