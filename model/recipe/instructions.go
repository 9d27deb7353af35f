package recipe

import (
	"encoding/hex"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/source"
)

// Verbs are the operations of the installer "file" (PL-60).
var Verbs = []string{"download", "move", "copy", "delete"}

// Flaw is an error in an instruction of the installer "file".
type Flaw uint8

// The errors, in the order in which they are checked.
const (
	Sound Flaw = iota
	// NotThree means that the key does not have the form action.position.verb.
	NotThree
	// NoAction means that the first word of the key is not in Actions.
	NoAction
	// NoPosition means that the second word is not a positive number.
	NoPosition
	// NoVerb means that the third word is not in Verbs.
	NoVerb
	// BadParameter means that the value is not valid for the verb.
	BadParameter
	// SamePosition means that an earlier instruction of the action has the same position.
	SamePosition
)

// Instruction is one line of instructions.properties.
type Instruction struct {
	properties.Entry
	Action, Verb string // in lower case
	Position     int
	Flaw         Flaw
	// At is the span of the word with the error.
	At source.Span
	// Other is the earlier instruction with the same position.
	Other int
}

// ReadInstructions reads instructions.properties (PL-60, PL-61).
func ReadInstructions(f *properties.File) (list []Instruction) {
	type slot struct {
		action   string
		position int
	}

	first := make(map[slot]int)
	for _, e := range f.Entries {
		i := parseInstruction(e)
		if i.Flaw == Sound || i.Flaw == BadParameter {
			at := slot{i.Action, i.Position}
			other, taken := first[at]
			if !taken {
				first[at] = len(list)
			} else if i.Flaw == Sound {
				i.Flaw = SamePosition
				i.At = e.KeySpan
				i.Other = other
			}
		}

		list = append(list, i)
	}

	return list
}

// parseInstruction parses an entry of the form "ACTION.POSITION.VERB = PARAMETER". If the entry is invalid, the result
// has the first mistake in Flaw, and its span in At.
func parseInstruction(e properties.Entry) Instruction {
	i := Instruction{Entry: e, At: e.KeySpan}

	words := strings.Split(e.Key, ".")
	if len(words) != 3 {
		i.Flaw = NotThree
		return i
	}

	var spans [3]source.Span
	start := e.KeySpan.Start
	for k, w := range words {
		spans[k] = source.Span{Start: start, End: start + len(w)}
		start += len(w) + 1
	}

	if start-1 != e.KeySpan.End { // a key with escapes has other offsets
		spans = [3]source.Span{e.KeySpan, e.KeySpan, e.KeySpan}
	}

	i.Action = strings.ToLower(words[0])
	i.Verb = strings.ToLower(words[2])

	n, err := strconv.Atoi(words[1])
	i.Position = n
	switch {
	case !slices.Contains(Actions, i.Action):
		i.Flaw = NoAction
		i.At = spans[0]
	case err != nil || n < 1:
		i.Flaw = NoPosition
		i.At = spans[1]
	case !slices.Contains(Verbs, i.Verb):
		i.Flaw = NoVerb
		i.At = spans[2]
	case !isValidParameter(i.Verb, e.Value):
		i.Flaw = BadParameter
		i.At = e.ValueSpan
		if e.Value == "" {
			i.At = e.KeySpan
		}
	}

	return i
}

// isValidParameter reports whether a value is valid for a verb.
func isValidParameter(verb, value string) bool {
	from, to, arrow := strings.Cut(value, "->")
	from = strings.TrimSpace(from)
	to = strings.TrimSpace(to)
	switch verb {
	case "delete":
		return value != ""
	case "download":
		return (!arrow || to != "") && isDownloadURL(from)
	}

	return arrow && from != "" && to != "" && !strings.Contains(to, "->")
}

// isDownloadURL reports whether a text is an address for a download. A variable in it may contain any text.
func isDownloadURL(s string) bool {
	if strings.Contains(s, "${") {
		return true
	}

	u, err := url.Parse(s)
	if err != nil {
		return false
	}

	if sum, ok := strings.CutPrefix(u.Fragment, "sha256="); ok {
		if b, err := hex.DecodeString(sum); err != nil || len(b) != 32 {
			return false
		}
	}

	switch strings.ToLower(u.Scheme) {
	case "http", "https":
		return u.Host != ""
	case "file":
		return u.Path != "" || u.Opaque != ""
	}

	return false
}
