package command

import (
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/model/source"
)

// Kind is the kind of an instruction.
type Kind string

// These are the kinds of instructions.
const (
	Associate Kind = "associate"
	Change    Kind = "change"
	Bulk      Kind = "bulk"
	Email     Kind = "email"
	Webhook   Kind = "webhook"
	Define    Kind = "define"
	Create    Kind = "create"
	Replicate Kind = "replicate"
	Rename    Kind = "rename"
	Write     Kind = "write"
	Append    Kind = "append"
	Execute   Kind = "execute"
	Wait      Kind = "wait"
)

// Instruction is one logical line with its variables replaced. Fields that its kind does not use are empty.
type Instruction struct {
	Kind Kind
	// Line is the first physical line (CMD-5); Text is the whole instruction.
	Line source.Span
	Text string
	// Disabled means that it uses a variable without a value and is skipped (CMD-43).
	Disabled bool
	// Later means that the instruction uses a variable whose value is known only when the command runs. Its parts then
	// differ from the parts in that run.
	Later bool

	Path, Under Part
	// Verb is the verb of a bulk instruction. It is "delete" for both forms of deletion.
	Verb                                    string
	Target, Status, Component, Name         Part
	Variable, Value, Content, File, Message Part
	Command                                 Part
	To                                      []Part
	// Given is the value of a definition. It is "" if it has a finding or is disabled.
	Given string
	// For is the duration of a Wait. With a Path, it is the longest time to wait for the instance to reach the Status.
	For time.Duration
	// Exists are the paths that must exist. Otherwise the instruction is skipped.
	Exists []Part

	length, times Part
	// value is the value of a definition.
	value mappedText
	// usesEmptyValue is true if the instruction uses an empty parameter or event variable.
	usesEmptyValue bool
	parameters     []parameter
	keywords       []source.Span
	separator      source.Span
	// ambiguous is true if other tools would split the instruction elsewhere (CMD-16).
	ambiguous bool
	// extension is the span of syntax that other tools do not accept. It is empty if there is none.
	extension source.Span
	// pathWithoutSlash is a path that lacks its first slash.
	pathWithoutSlash mappedText
}

// kinds lists the kinds of instructions in the order in which they are recognised (CMD-10).
var kinds = []Kind{
	Associate, Change, Bulk, Email, Define, Create, Replicate, Rename, Write, Append, Execute, Wait, Webhook,
}

// bulkVerbs lists the verbs of bulk instructions with their meanings, the longer verbs first.
var bulkVerbs = []struct{ words, means string }{
	{"deploy and start all", "deploy and start all"},
	{"undeploy all", "undeploy all"},
	{"stop all", "stop all"},
	{"delete all", "delete"},
	{"delete", "delete"},
}

// readPlain parses an instruction without conditions and repetitions.
func readPlain(t mappedText) (in *Instruction, ok, known bool) {
	for _, k := range kinds {
		if k == Bulk {
			if in := readBulk(t); in != nil {
				return in, in.Component.Text != "" || in.Path.Text != "", true
			}
			continue
		}

		name := string(k)
		if len(t.s) < len(name) || !strings.EqualFold(t.s[:len(name)], name) {
			continue
		}

		in := &Instruction{Kind: k}

		word, rest, whole := t.cutKeyword(name)
		if !whole {
			return in, false, true
		}

		in.keywords = append(in.keywords, word.span())
		return in, in.readArguments(rest), true
	}

	return nil, false, false
}

// readBulk recognises a verb before the first slash, or before "instances of" (CMD-11).
func readBulk(t mappedText) *Instruction {
	in := &Instruction{Kind: Bulk}
	if slash := t.pathStart(); slash >= 0 {
		if verb, ok := in.readBulkVerb(t.slice(0, slash)); ok {
			in.Verb = verb
			in.Path = t.sliceFrom(slash).part()
			return in
		}
	}

	if i := t.findSeparator("instances", false); i >= 0 {
		verb, ok := in.readBulkVerb(t.slice(0, i))
		first, rest, _ := t.sliceFrom(i).cutKeyword("instances")
		second, rest, of := rest.cutKeyword("of")
		if ok && of {
			in.keywords = append(in.keywords, first.span(), second.span())
			in.Verb = verb
			in.Component = rest.part()
			return in
		}
	}

	return nil
}

// readBulkVerb reads a bulk verb. Any number of blanks may separate its words.
func (in *Instruction) readBulkVerb(t mappedText) (string, bool) {
	t = t.trim()
	words := strings.Join(strings.Fields(t.s), " ")
	for _, v := range bulkVerbs {
		if strings.EqualFold(v.words, words) {
			in.keywords = append(in.keywords, t.span())
			if !strings.EqualFold(t.s, v.words) {
				in.extension = t.span() // CMD-11
			}
			return v.means, true
		}
	}

	return "", false
}

// afterVerb returns the text after a bulk verb that is not a valid path.
func afterVerb(t mappedText) mappedText {
	for _, v := range bulkVerbs {
		rest := t
		ok := true
		for word := range strings.FieldsSeq(v.words) {
			_, rest, ok = rest.cutKeyword(word)
			if !ok {
				break
			}
		}

		if ok {
			rest = rest.trim()
			if slices.Contains(strings.Fields(strings.ToLower(rest.s)), "instances") {
				return mappedText{}
			}
			return rest
		}
	}

	return mappedText{}
}

// readArguments parses the text after the first word.
func (in *Instruction) readArguments(rest mappedText) bool {
	switch in.Kind {
	case Change:
		return in.readChange(rest)
	case Email:
		return in.readEmail(rest)
	case Webhook:
		in.extension = in.keywords[0]
		return in.readWebhook(rest)
	case Define:
		return in.readDefine(rest)
	case Create:
		return in.readCreate(rest)
	case Write, Append:
		left, right, ok := in.splitAtKeyword(rest, "into", true, true)
		in.Content, in.File = left.part(), right.part()
		return ok
	case Execute:
		in.Command = in.readParameters(rest).part()
		if n := len(in.Command.Text) - len(".commands"); n >= 0 && strings.EqualFold(in.Command.Text[n:], ".commands") {
			in.Command.Text = in.Command.Text[:n]
		}
		return true
	case Wait:
		in.extension = in.keywords[0]
		return in.readWait(rest)
	case Associate:
		left, right, ok := in.splitAtKeyword(rest, "with", true, false)
		in.Target = right.part()
		return ok && in.readPath(left, &in.Path)
	}

	left, right, ok := in.splitAtKeyword(rest, "as", true, true) // replicate, rename
	in.Name = right.part()
	return ok && in.readPath(left, &in.Path)
}

// splitAtKeyword splits a text at the first or last occurrence of a separator word (CMD-16). loose is true for
// instructions in which other tools need no blank before that word.
func (in *Instruction) splitAtKeyword(t mappedText, word string, last, loose bool) (left, right mappedText, ok bool) {
	i := t.findSeparator(word, last)
	if i < 0 {
		return mappedText{}, mappedText{}, false
	}

	in.separator = t.slice(i, i+len(word)).span()
	in.keywords = append(in.keywords, in.separator)
	in.ambiguous = loose && t.lastLooseKeyword(word) != i

	return t.slice(0, i), t.sliceFrom(i + len(word)), true
}

// readPath reads a text as a path. A path without its first slash is stored separately.
func (in *Instruction) readPath(t mappedText, to *Part) bool {
	t = t.trim()
	if t.pathStart() == 0 {
		*to = t.part()
		return true
	}

	in.pathWithoutSlash = t
	return false
}

func (in *Instruction) readChange(rest mappedText) bool {
	for _, name := range []string{"status", "of"} {
		word, after, ok := rest.cutKeyword(name)
		if !ok {
			return false
		}
		in.keywords = append(in.keywords, word.span())
		rest = after
	}

	left, right, ok := in.splitAtKeyword(rest, "to", true, false)
	in.Status = right.part()
	return ok && in.readPath(left, &in.Path)
}

// readEmail splits at the first separator, because messages may contain the same word (DEV-44). A blank must follow it
// (CMD-23).
func (in *Instruction) readEmail(rest mappedText) bool {
	left, right, ok := in.splitAtKeyword(rest, "with", false, true)
	if !ok || right.s == "" {
		return false
	}

	in.Message = Part{emailText(right.trim()), right.trim().span()}

	if strings.TrimSpace(left.raw) == "" {
		return true
	}

	left.s = left.raw // a value may be a list of addresses
	for start := 0; start <= len(left.s); {
		end := len(left.s)
		if n := strings.IndexAny(left.s[start:], ",;"); n >= 0 {
			end = start + n
		}
		in.To = append(in.To, left.slice(start, end).part())
		start = end + 1
	}

	return true
}

// readWebhook reads an optional name and a message. A URL is not accepted as a name, because instructions are shown in
// the history.
func (in *Instruction) readWebhook(rest mappedText) bool {
	left, right, ok := in.splitAtKeyword(rest, "with", false, false)
	if !ok || right.s == "" {
		return false
	}

	right = right.trim()
	in.Message = Part{strings.ToValidUTF8(strings.Join(right.split(`\n`), "\n"), "?"), right.span()}

	if name := left.part(); name.Text != "" {
		in.To = []Part{name}
	}

	return !strings.ContainsAny(left.trim().s, ":/,;")
}

// subjectPrefix marks the first line of a message as its subject.
const subjectPrefix = "Subject:"

// emailText returns the text of an email. Only the script can begin and end the subject, not a value (CMD-23, CMD-30).
func emailText(t mappedText) string {
	lines := t.split(`\n`)
	switch {
	case strings.HasPrefix(t.s, subjectPrefix):
		lines[0] = strings.NewReplacer("\r\n", " ", "\n", " ").Replace(lines[0])
	case strings.HasPrefix(t.raw, subjectPrefix):
		lines = slices.Insert(lines, 0, subjectPrefix) // an empty subject is the default one
	}

	return strings.ToValidUTF8(strings.Join(lines, "\n"), "?")
}

// readDefine splits a definition at the first equals sign, then at the last "under" that is followed by a path.
func (in *Instruction) readDefine(rest mappedText) bool {
	equals := strings.IndexByte(rest.s, '=')
	if equals < 0 {
		return false
	}

	in.keywords = append(in.keywords, rest.slice(equals, equals+1).span())
	in.Variable = rest.slice(0, equals).part()

	value := rest.sliceFrom(equals + 1)
	for i := len(value.s) - len("under"); i > 0; i-- {
		if isBlank(value.s[i]) || !isBlank(value.s[i-1]) {
			continue
		}

		word, after, ok := value.sliceFrom(i).cutKeyword("under")
		after = after.trim()
		if ok && strings.HasPrefix(after.s, "/") {
			in.keywords = append(in.keywords, word.span())
			in.Under, value = after.part(), value.slice(0, i)
			break
		}
	}

	in.Value, in.value = value.part(), value.trim()
	return !strings.Contains(in.Variable.Text, ")")
}

// readCreate splits the text at the first "as", because the name of a component has no blank, and then at the last
// "under".
func (in *Instruction) readCreate(rest mappedText) bool {
	left, right, ok := in.splitAtKeyword(rest, "as", false, true)
	if !ok {
		return false
	}

	in.Component = left.part()

	i := right.findSeparator("under", true)
	if i < 0 {
		in.Name = right.part()
		return true
	}

	in.keywords = append(in.keywords, right.slice(i, i+len("under")).span())
	in.Name = right.slice(0, i).part()
	return in.readPath(right.sliceFrom(i+len("under")), &in.Under)
}
