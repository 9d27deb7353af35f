package check

import (
	"cmp"
	"slices"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/source"
)

// modernKeys are the current keys of a descriptor.
var modernKeys = []string{
	load.KeyName, load.KeyVersion, load.KeyDescription, load.KeyDSL, load.KeyTags,
	load.KeyGraphEntry, load.KeyInstanceEntry, load.KeyExportsPrefix, load.KeyExports,
}

// applicationKeys are keys of an application that was made from a template.
var applicationKeys = []string{"template-name", "template-version"}

// modernKeyByLegacyKey maps each legacy key to its current form, or to "" if it has none.
var modernKeyByLegacyKey = map[string]string{
	"application-name": load.KeyName, "application-version": load.KeyVersion, "application-qualifier": load.KeyVersion,
	"application-description": load.KeyDescription, "application-dsl-id": load.KeyDSL, "application-namespace": "",
}

var modernKeyIndex = near.Among(modernKeys, nil)

// checkDescriptorKeys reports unknown, legacy and repeated keys in the descriptor (MOD-20, MOD-22).
func checkDescriptorKeys(s *checker) (found []diag.Problem) {
	d := s.result.Descriptor
	if d == nil {
		return nil
	}

	// An application stores its name under a key that is a legacy key in a template.
	_, isApplication := d.Find("template-name")
	last := make(map[string]load.Entry, len(d.Entries))
	for _, e := range d.Entries {
		last[e.Key] = e
	}

	report := properties.NewReport(s.descriptorFile(), d.File)
	for _, e := range d.Entries {
		at := source.Place{File: s.descriptorFile(), Span: e.KeySpan}
		modern, legacy := modernKeyByLegacyKey[e.Key]

		if winner, loses := overridingEntry(last, e); loses {
			p := diag.Problem{
				Code:    diag.XDuplicateDescriptorKey,
				Place:   at,
				Details: []diag.Detail{detail(diag.KindName, e.Key)},
			}

			p.Related = relatedPlace(source.Place{File: at.File, Span: winner.KeySpan}, diag.Say("this one is used"))
			p.Fixes = replaceFix(diag.Say("Remove this line"), source.Place{File: at.File, Span: d.LineOf(e)}, "")
			found = append(found, p)
			continue
		}

		if cmp.Or(modern, e.Key) != load.KeyDescription {
			report.Punctuation(e, true)
			report.Suspicious(e)
		}

		switch {
		case slices.Contains(modernKeys, e.Key), slices.Contains(applicationKeys, e.Key), legacy && isApplication:
		case legacy:
			found = append(found, s.legacyKeyProblem(e, modern, at))
		default:
			p := diag.Problem{
				Code:    diag.XUnknownDescriptorKey,
				Place:   at,
				Details: []diag.Detail{detail(diag.KindName, e.Key)},
			}
			load.Suggest(&p, e.Key, modernKeyIndex, at)
			found = append(found, p)
		}
	}

	return append(found, report.Problems...)
}

// overridingEntry returns the entry that overrides e: the last entry with the same key or, if e has a legacy key, the
// entry with the current key.
func overridingEntry(last map[string]load.Entry, e load.Entry) (load.Entry, bool) {
	if winner := last[e.Key]; winner.KeySpan != e.KeySpan {
		return winner, true
	}

	modern := modernKeyByLegacyKey[e.Key]
	winner, ok := last[modern]
	return winner, ok && modern != ""
}

// legacyKeyProblem returns the finding for a legacy key, which names the current form of the key.
func (s *checker) legacyKeyProblem(e load.Entry, modern string, at source.Place) diag.Problem {
	p := diag.Problem{Code: diag.XLegacySyntax, Place: at}
	if modern == "" {
		p.Fixes = replaceFix(diag.Say("Remove this line"), source.Place{
			File: at.File,
			Span: s.result.Descriptor.LineOf(e),
		}, "")
	} else {
		p.Fixes = replaceFix(diag.Say("Replace %s by %s", e.Key, modern), at, modern)
	}

	return p
}

// supportedDSL is the only supported language version.
const supportedDSL = "roboconf-1.0"

// checkUnknownDSL reports a descriptor with another language version.
func checkUnknownDSL(s *checker) []diag.Problem {
	d := s.app.Descriptor
	if s.result.Descriptor == nil || d.DSL == "" || d.DSL == supportedDSL {
		return nil
	}

	p := diag.Problem{
		Code:    diag.XUnknownDSL,
		Place:   s.descriptorKeyPlace(load.KeyDSL),
		Details: []diag.Detail{detail(diag.KindValue, d.DSL)},
	}

	if e, _ := s.result.Descriptor.Key(load.KeyDSL); p.Place.Span == e.ValueSpan {
		p.Fixes = replaceFix(diag.Say("Replace %s by %s", d.DSL, supportedDSL), p.Place, supportedDSL)
	}

	return []diag.Problem{p}
}
