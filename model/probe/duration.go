package probe

import (
	"strings"
	"time"

	"github.com/roboconf/workbench/model/scalar"
)

// cutDuration splits a text that ends with a word and a duration, such as "for 2 min". d is 0 if it ends otherwise.
func cutDuration(text string) (rest, word string, d time.Duration) {
	rest = text
	before := text
	for range scalar.MaxWords {
		rest, _ = cutLastWord(rest)
		if longer, err := scalar.Duration(text[len(rest):]); err == nil {
			d = longer
			before = rest
		}
	}

	rest, word = cutLastWord(before)
	return rest, word, d
}

// joinDurations makes one word of the words of each duration, such as "2" and "min".
func joinDurations(words []Word) (joined []Word) {
	for texts := textsOf(words); len(words) > 0; {
		_, n := scalar.Leading(texts)
		n = max(n, 1)

		w := words[0]
		w.Text = strings.Join(texts[:n], " ")
		w.Span.End = words[n-1].Span.End
		joined = append(joined, w)
		words = words[n:]
		texts = texts[n:]
	}

	return joined
}

func textsOf(words []Word) []string {
	texts := make([]string, len(words))
	for i, w := range words {
		texts[i] = w.Text
	}
	return texts
}
