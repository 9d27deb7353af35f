package locale

import (
	_ "embed"
	"strings"
	"sync"

	"github.com/roboconf/workbench/model/diag"
)

// Book translates finished sentences of the terminal to one language. A nil Book returns them unchanged. It is safe for
// concurrent use.
type Book struct {
	whole    map[string]string
	patterns []pattern // longest first
	// help has the translations of Text. Errors quote some of its sentences, such as the description of a property.
	help map[string]string

	mu   sync.Mutex
	said map[string]answer
}

// answer is a cached translation; known is false if there is none.
type answer struct {
	text  string
	known bool
	mixed bool // a part of the text is still in English
}

// most is the size of the cache, which is cleared when it is full.
const most = 4096

//go:embed french_terminal.txt
var frenchTerminal string

// Say returns a finished sentence of the terminal in a language.
func Say(lang diag.Language, english string) string {
	if lang == diag.French {
		return French().Say(english)
	}
	return english
}

// French returns the French translation.
func French() *Book { return frenchBook() }

var frenchBook = sync.OnceValue(func() *Book { return bind(parse(frenchTerminal), frenchTexts()) })

func bind(sentences, help map[string]string) *Book {
	b := &Book{whole: map[string]string{}, help: help, said: map[string]answer{}}
	for english, other := range sentences {
		if strings.Contains(english, "%") {
			b.patterns = append(b.patterns, compile(english, other))
		} else {
			b.whole[english] = other
		}
	}
	sortPatterns(b.patterns)
	return b
}

// Say translates a sentence. Unknown text does not change, such as names, paths and messages of other programs.
// Sentences separated by two spaces are translated separately.
func (b *Book) Say(english string) string {
	text, _ := b.Look(english)
	return text
}

// Look is Say, and also reports whether there is a translation.
func (b *Book) Look(english string) (text string, known bool) {
	a := b.look(english)
	return a.text, a.known
}

// Whole is Say, but leaves a sentence in English if a part of it has no translation.
func (b *Book) Whole(english string) string {
	if a := b.look(english); !a.mixed {
		return a.text
	}
	return english
}

func (b *Book) look(english string) answer {
	if b == nil || english == "" {
		return answer{text: english}
	}
	b.mu.Lock()
	a, found := b.said[english]
	b.mu.Unlock()
	if found {
		return a
	}
	a = b.translate(english)
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.said) >= most {
		clear(b.said)
	}
	b.said[english] = a
	return a
}

// translate prefers an exact translation, then a pattern whose arguments can also be translated, because a sentence
// in two languages is worse than a more general one.
func (b *Book) translate(english string) answer {
	core := strings.TrimSpace(english)
	if core == "" {
		return answer{text: english}
	}
	at := strings.Index(english, core)
	before, after := english[:at], english[at+len(core):]
	if one, rest, several := strings.Cut(core, "  "); several {
		first, second := b.look(one), b.look("  "+rest)
		text := before + first.text + second.text + after
		return answer{text, first.known || second.known, first.mixed || second.mixed}
	}
	if text, ok := b.whole[core]; ok {
		return answer{text: before + text + after, known: true}
	}
	if text, ok := b.help[core]; ok && strings.HasSuffix(core, ".") {
		return answer{text: before + text + after, known: true}
	}
	partly := answer{text: english}
	list, isList := b.list(core)
	for i := range b.patterns {
		if isList && !strings.Contains(b.patterns[i].english, "; ") {
			continue
		}
		said, fits, whole := b.patterns[i].say(b, core)
		switch {
		case whole:
			return answer{before + said.text + after, true, said.mixed}
		case fits && !partly.known:
			partly = answer{before + said.text + after, true, said.mixed}
		}
	}
	if isList {
		return answer{text: before + list + after, known: true}
	}
	return partly
}

// list translates sentences that are joined by semicolons, if each of them has a complete translation.
func (b *Book) list(english string) (text string, ok bool) {
	if !strings.Contains(english, "; ") {
		return "", false
	}
	parts := strings.Split(english, "; ")
	for i, part := range parts {
		a := b.look(part)
		if !a.known || a.mixed {
			return "", false
		}
		parts[i] = a.text
	}
	return strings.Join(parts, " ; "), true
}

// parse reads a translation: each English text is a line, followed by its translation after a tab. Other lines are
// comments.
func parse(text string) map[string]string {
	texts := map[string]string{}
	english := ""
	for line := range strings.Lines(text) {
		line = strings.TrimSuffix(line, "\n")
		if other, ok := strings.CutPrefix(line, "\t"); ok {
			texts[english] = other
		}
		english = line
	}
	return texts
}
