package properties

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/source"
)

// Key describes a key of a Schema.
type Key struct {
	// Name can end with a part in angle brackets, which stands for any name: "docker.option.env.<NAME>".
	Name string
	// Legacy is an older name of the key.
	Legacy string
	// Misnomers are parts of wrong names that users try for this key, although those names are not similar to it.
	Misnomers []string
	// Type is nil for any text.
	Type Type
	// Prose means that quotes and # can be meant as text. They cause a warning instead of an error.
	Prose bool
	// Switch means that the key turns something off. It is an error to repeat it with another value.
	Switch bool
	// Command means that the value is for a shell, which gives quotes, # and semicolons their meaning.
	Command bool
	// Strict means that an invalid value is an error also in a lenient schema.
	Strict bool
}

// Schema is the table of the keys of one kind of file.
type Schema struct {
	Keys []Key
	// Unknown is the code for all unknown keys. Without it, a key that is similar to a missing one is an error, because
	// its setting would be lost, and any other is ignored with a warning.
	Unknown diag.Code
	// Open means that unknown keys are valid unless they are similar to a missing one.
	Open bool
	// Lenient turns all errors into warnings, for files whose invalid lines are ignored.
	Lenient bool
	// Filled makes a typed key without a value a finding. Otherwise such a key counts as missing.
	Filled bool
	// References means that a value with ${...} is not known before it is used.
	References bool
	// AnyCase ignores the letter case of the keys that start with this prefix.
	AnyCase string
}

// Values are the values of a file with its findings.
type Values struct {
	*Report
	// Map has the last value of each key. A valid value has the spelling of its Type, any other is as written.
	Map map[string]string

	errors   map[string]diag.Problem // by key
	misspelt map[string]bool
}

// Read checks a file against the schema. name is its path in findings.
func (s Schema) Read(name string, f *File) *Values {
	v := &Values{
		Report:   NewReport(name, f),
		Map:      make(map[string]string, len(f.Entries)),
		errors:   map[string]diag.Problem{},
		misspelt: map[string]bool{},
	}

	v.lenient = s.Lenient

	for _, fault := range f.Faults {
		v.Add(diag.XPropertyEscape, fault.Span, detail(diag.KindValue, fault.Span.Of(f.text)))
	}

	last := f.lastEntryByKey()
	var missing *near.Known // built for the first unknown key
	for _, l := range f.Lines {
		if l.Kind != Property {
			continue
		}

		e := l.Entry
		k, known := s.findKey(e.Key)
		switch winner := last[e.Key]; {
		case winner.KeySpan != e.KeySpan:
			if p := v.reportOverridden(l, winner); k.Switch && !strings.EqualFold(e.Value, winner.Value) {
				p.Set = diag.SetTo(diag.Severe)
				p.Fixes = nil
				v.errors[e.Key] = *p
			}
		case known:
			v.Map[e.Key] = s.checkValue(v, k, e)
			if k.Command {
				v.suspiciousCommand(e)
			} else if !v.Wrong(e.Key) {
				v.Suspicious(e)
			}
		default:
			if missing == nil {
				missing = s.candidateKeys(last)
			}
			v.Map[e.Key] = e.Value
			s.reportUnknownKey(v, e, missing)
		}
	}

	return v
}

// Valid returns the value of a key, or "" if it is missing or wrong.
func (v *Values) Valid(key string) string {
	if _, invalid := v.errors[key]; invalid {
		return ""
	}
	return v.Map[key]
}

// Wrong reports whether the value of a key is invalid or contradicts another line.
func (v *Values) Wrong(key string) bool {
	_, invalid := v.errors[key]
	return invalid
}

// Misspelt reports whether an unknown key of the file probably stands for a key.
func (v *Values) Misspelt(key string) bool { return v.misspelt[key] }

// ErrOf returns an error for the wrong values of the keys with one of the prefixes, or nil if there are none.
func (v *Values) ErrOf(prefixes ...string) error {
	var problems []diag.Problem
	for key, p := range v.errors { // sorted below, so the order does not matter
		if slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(key, prefix) }) {
			problems = append(problems, p)
		}
	}

	diag.Sort(problems)
	return Err(problems)
}

// findKey returns the key with a name. A fixed name wins over one with a variable part.
func (s Schema) findKey(name string) (found Key, known bool) {
	for _, k := range s.Keys {
		prefix, _, open := strings.Cut(k.Name, "<")
		anyCase := s.AnyCase != "" && strings.HasPrefix(k.Name, s.AnyCase)
		switch {
		case name == k.Name, name == k.Legacy && name != "", anyCase && strings.EqualFold(name, k.Name):
			return k, true
		case open && !known && len(name) > len(prefix) && strings.HasPrefix(name, prefix):
			found = k
			known = true
		}
	}

	return found, known
}

func (s Schema) keyNames() []string {
	names := make([]string, len(s.Keys))
	for i, k := range s.Keys {
		names[i] = k.Name
	}
	return names
}

// checkValue checks the value of a known key, and returns it in the spelling of its type.
func (s Schema) checkValue(v *Values, k Key, e Entry) string {
	if k.Strict && s.Lenient {
		s.Lenient = false
		v.lenient = false
		defer func() { v.lenient = true }()
	}

	if !k.Command {
		if p := v.Punctuation(e, k.Prose); p != nil && (p.Level() == diag.Severe || k.Type != nil) {
			if !s.Lenient {
				p.Set = 0 // This also applies to #1, because no type has such values.
			}
			v.errors[e.Key] = *p
			return e.Value
		}
	}

	if k.Type == nil || (e.Value == "" && !s.Filled) || (s.References && strings.Contains(e.Value, "${")) {
		return e.Value
	}

	value, invalid := k.Type(e.Value)
	if invalid == nil {
		return value
	}

	var p *diag.Problem
	switch {
	case e.Value == "":
		p = v.reportIgnored(e.KeySpan, e.Key, invalid.Valid)
	case s.Lenient:
		p = v.reportIgnored(e.ValueSpan, e.Value, invalid.Valid)
	default:
		p = v.Refuse(e, invalid.Reason)
	}

	if p.Code == diag.XSetting {
		v.Note(p, invalid.Reason)
	}
	if e.Value != "" {
		v.Suggest(p, e.Value, near.Names(e.Value, invalid.Valid))
	}

	v.errors[e.Key] = *p
	return e.Value
}

// candidateKeys returns the keys that an unknown key can stand for: the keys that the file does not have, and switches.
func (s Schema) candidateKeys(have map[string]Entry) *near.Known {
	var names []string
	for _, k := range s.Keys {
		if _, there := have[k.Name]; (!there || k.Switch) && !strings.Contains(k.Name, "<") {
			names = append(names, k.Name)
		}
	}
	return near.Among(names, nil)
}

// reportUnknownKey reports a key that is not in the schema, with suggestions, and marks the suggested keys as misspelt.
// An open schema accepts the key if no similar key exists.
func (s Schema) reportUnknownKey(v *Values, e Entry, missing *near.Known) {
	names, exact := s.guessKeys(e.Key, missing)
	var p *diag.Problem
	switch {
	case s.Unknown != "":
		p = v.Add(s.Unknown, e.KeySpan, detail(diag.KindName, e.Key))
		if len(names) == 0 {
			v.Note(p, diag.Suggestion(nil, s.keyNames()))
		}
	case len(names) > 0 && !s.Lenient:
		p = v.Add(diag.XPropertyKey, e.KeySpan, detail(diag.KindName, e.Key))
	case len(names) == 0 && s.Open:
		return
	default:
		p = v.reportIgnored(e.KeySpan, e.Key, s.keyNames())
	}

	if exact {
		v.Suggest(p, e.Key, names)
	} else {
		v.Mention(p, names)
	}

	for _, name := range names {
		v.misspelt[name] = true
	}
}

// guessKeys returns the keys that an unknown key probably stands for. exact is false if they cannot simply replace it,
// because a part is missing or because the value may have the opposite meaning, as in disabled = true.
func (s Schema) guessKeys(key string, missing *near.Known) (names []string, exact bool) {
	for _, k := range s.Keys {
		if strings.EqualFold(k.Name, key) {
			return []string{k.Name}, true
		}
	}

	names = missing.Names(key)
	if len(names) == 0 {
		names = s.guessParameterizedKey(key)
	}

	if len(names) > 0 {
		return names, !strings.Contains(names[0], "<")
	}

	for _, k := range s.Keys {
		if slices.ContainsFunc(k.Misnomers,
			func(part string) bool { return strings.Contains(strings.ToLower(key), part) }) {
			return []string{k.Name}, false
		}
	}

	return nil, false
}

// guessParameterizedKey returns the most similar key with a variable part: "ec2.ebs-size.data" for "ec2.ebs-sise.data".
func (s Schema) guessParameterizedKey(key string) []string {
	// More than two edits in the fixed part are not a typing mistake.
	best := ""
	minimum := 3
	for _, k := range s.Keys {
		prefix, _, open := strings.Cut(k.Name, "<")
		if !open {
			continue
		}
		if key+"." == prefix {
			return []string{k.Name}
		}

		for n := max(len(prefix)-2, 1); n <= len(prefix)+2 && n < len(key); n++ {
			if d := near.Distance(strings.ToLower(key[:n]), prefix, minimum); d < minimum {
				best = prefix + key[n:]
				minimum = d
			}
		}
	}

	if best == "" {
		return nil
	}

	return []string{best}
}

// reportIgnored reports a word that has no effect.
func (v *Values) reportIgnored(at source.Span, word string, expected []string) *diag.Problem {
	details := []diag.Detail{detail(diag.KindUnrecognized, word)}
	for _, e := range expected {
		details = append(details, detail(diag.KindExpected, e))
	}
	return v.Add(diag.XSetting, at, details...)
}
