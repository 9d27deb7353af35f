package tuitest

import (
	"regexp"
	"slices"
	"strings"
)

// keyWords maps the names of keys in English and French texts to Bubble Tea's notation. Arrows, Home and End are
// missing, because their names are ordinary words.
var keyWords = map[string]string{
	"Enter": "enter", "Entrée": "enter", "Esc": "esc", "Échap": "esc", "Tab": "tab",
	"Del": "delete", "Suppr": "delete",
	"Space": "space", "Espace": "space", "Esp": "space",
	"PgUp": "pgup", "PgPréc": "pgup", "PgDn": "pgdown", "PgDown": "pgdown", "PgSuiv": "pgdown",
}

// oneLetterWords are the ordinary words of one letter in English and French.
var oneLetterWords = []string{"a", "A", "I", "y", "Y"}

var (
	modifierPattern    = regexp.MustCompile(`^(\^|Ctrl\+|Shift\+|Maj\+)(.+)$`)
	functionKeyPattern = regexp.MustCompile(`^F\d\d?$`)
	letterPattern      = regexp.MustCompile(`^[a-zA-Z]$`)
	bracketedPattern   = regexp.MustCompile(`^\[([a-zA-Z])\]`)
	numberPattern      = regexp.MustCompile(`^[\d.,]*\d$`)
	pressVerbPattern   = regexp.MustCompile(`\b([Pp]ress|[Aa]ppuyez sur)$`)
)

// NamedKeys returns the keys that an English or French text mentions, in Bubble Tea's notation and with their case. The
// leader key and the key after it count as one key, such as "ctrl+k h".
func NamedKeys(text string) (keys []string) {
	words := strings.Fields(text)
	for i := 0; i < len(words); i++ {
		key := keyOf(trimPunctuation(words[i]))
		next := ""
		if i+1 < len(words) {
			next = trimPunctuation(words[i+1])
		}

		switch {
		case key == "ctrl+k" && len(next) == 1 && next != ":":
			key = key + " " + next
			i++
		case letterPattern.MatchString(words[i]) &&
			!isLetterKey(words[max(0, i-2):i], key, words[min(i+1, len(words)-1)]):
			continue
		case letterPattern.MatchString(key) && i > 0 &&
			numberPattern.MatchString(words[i-1]) && strings.Contains("sh", key):
			continue // the letter is a unit after a number
		}

		if key != "" {
			keys = append(keys, key)
		}
	}

	return keys
}

// isLetterKey reports whether a word of one letter is a key, given the two words before it and the one after it.
func isLetterKey(before []string, word, after string) bool {
	if !slices.Contains(oneLetterWords, word) || after == ":" {
		return true
	}
	return pressVerbPattern.MatchString(strings.Join(before, " "))
}

// trimPunctuation removes the punctuation around a word.
func trimPunctuation(word string) string {
	if len(word) == 1 {
		return word
	}
	return strings.Trim(strings.TrimRight(strings.TrimLeft(word, "("), ".,;:)"), "`")
}

// keyOf returns the key that a word names; "" for none.
func keyOf(word string) string {
	if m := bracketedPattern.FindStringSubmatch(word); m != nil {
		return m[1]
	}

	if m := modifierPattern.FindStringSubmatch(word); m != nil {
		key := keyOf(m[2])
		switch {
		case key == "":
			return ""
		case m[1] == "^" || m[1] == "Ctrl+":
			return "ctrl+" + strings.ToLower(key)
		}
		return "shift+" + key
	}

	switch {
	case functionKeyPattern.MatchString(word):
		return strings.ToLower(word)
	case letterPattern.MatchString(word):
		return word
	}

	return keyWords[word]
}
