package check

import (
	"errors"
	"io/fs"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/textfile"
)

// SettingsFile is the file that configures the checks of an application (DIA-41, DIA-42). It is a properties file with
// a level or "off" for each code, and some other keys. Its name is relative to the application's folder.
const SettingsFile = ".roboconf/check"

// DefaultMaxInstances is the number of instances above which replicas cause a warning.
const DefaultMaxInstances = 10_000

// The keys of the settings that are not codes.
const (
	keyProfile      = "profile"
	keyMaxInstances = "instances.max"
	keyInstallers   = "installers"
)

// The values of the settings other than levels.
const (
	valueOff    = "off"
	valueOn     = "on"
	valueStrict = "strict"
)

// Settings are the settings of an application for its checks. The zero value is the default.
type Settings struct {
	// Strict selects the profile for models that the historical platform must read too (DIA-42).
	Strict bool
	// MaxInstances is the number of instances above which replicas cause a warning. Zero means DefaultMaxInstances.
	MaxInstances int
	// Installers are valid in addition to those of the platform.
	Installers []string

	levels map[diag.Code]diag.Setting
	off    map[diag.Code]bool
}

// ReadSettings reads the settings of an application. Invalid settings are reported and ignored; their findings have
// ranges. Without a file it returns the zero Settings.
func ReadSettings(fsys fs.FS) (Settings, []diag.Problem) {
	if fsys == nil {
		return Settings{}, nil
	}

	text, _, err := textfile.Read(fsys, SettingsFile)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return Settings{}, nil
	case err != nil:
		return Settings{}, []diag.Problem{{
			Code:    diag.PIOError,
			Place:   source.Place{File: SettingsFile},
			Details: []diag.Detail{detail(diag.KindException, err.Error())},
		}}
	}

	return parseSettings(text)
}

// Loading returns the loader options o, adjusted to the settings of the folder, such as a higher limit of instances.
func Loading(fsys fs.FS, o load.Options) load.Options {
	if s, _ := ReadSettings(fsys); o.MaxInstances == 0 && s.MaxInstances > load.DefaultMaxInstances {
		o.MaxInstances = s.MaxInstances
	}
	return o
}

// parseSettings parses the text of the settings file. It returns the valid settings, and findings for syntax errors,
// invalid entries and repeated keys.
func parseSettings(text string) (Settings, []diag.Problem) {
	r := settingsReader{
		Settings: Settings{levels: make(map[diag.Code]diag.Setting), off: make(map[diag.Code]bool)},
		lines:    source.NewLines(text),
	}

	p, _ := load.ParseProperties(text) // the errors are reported below
	report := properties.NewReport(SettingsFile, p.File)
	seen := make(map[string]bool, len(p.Entries))
	for _, e := range p.Entries {
		if report.Punctuation(e, true) == nil {
			r.readEntry(e)
		}
		if seen[e.Key] {
			r.reportInvalid(e.KeySpan, e.Key, nil)
		}
		seen[e.Key] = true
	}

	for _, f := range p.Faults {
		r.reportInvalid(f.Span, f.Error(), nil)
	}

	return r.Settings, append(r.found, report.Problems...)
}

// settingsReader parses the settings.
type settingsReader struct {
	Settings
	lines *source.Lines
	found []diag.Problem
}

// reportInvalid reports an invalid word, with the valid ones.
func (r *settingsReader) reportInvalid(at source.Span, word string, expected []string) {
	place := source.Place{File: SettingsFile, Span: at}
	p := diag.Problem{
		Code:    diag.XSetting,
		Place:   place,
		Range:   r.lines.Range(at),
		Details: []diag.Detail{detail(diag.KindUnrecognized, word)},
	}

	for _, e := range expected {
		p.Details = append(p.Details, detail(diag.KindExpected, e))
	}

	if len(expected) > 1 || len(near.Names(word, expected)) > 0 {
		load.Suggest(&p, word, near.Among(expected, nil), place)
		p.Related[0].Range = p.Range
	}

	r.found = append(r.found, p)
}

// readEntry stores one entry in the settings, or adds a finding if its value is invalid. Any key besides the profile,
// the instance limit and the installers is read as the level of a finding.
func (r *settingsReader) readEntry(e load.Entry) {
	switch e.Key {
	case keyProfile:
		r.Strict = strings.EqualFold(e.Value, valueStrict)
		if !r.Strict {
			r.reportInvalid(e.ValueSpan, e.Value, []string{valueStrict})
		}
	case keyMaxInstances:
		n, err := strconv.Atoi(e.Value)
		if err != nil || n < 1 {
			r.reportInvalid(e.ValueSpan, e.Value, []string{strconv.Itoa(DefaultMaxInstances)})
			return
		}
		r.MaxInstances = n
	case keyInstallers:
		for name := range strings.SplitSeq(e.Value, ",") {
			name = strings.TrimSpace(name)
			if name != "" {
				r.Installers = append(r.Installers, name)
			}
		}
	default:
		r.readLevel(e)
	}
}

// readLevel reads the level of a code. Codes of the historical platform have a fixed level (DIA-41).
func (r *settingsReader) readLevel(e load.Entry) {
	code := diag.Code(e.Key)
	if !code.Ours() || !diag.Known(code) {
		var expected []string
		if len(r.found) < maxSuggestions {
			expected = similarKeys(e.Key)
		}
		r.reportInvalid(e.KeySpan, e.Key, expected)
		return
	}

	delete(r.off, code)
	switch value := strings.ToLower(e.Value); value {
	case valueOff:
		r.off[code] = true
		delete(r.levels, code)
	case valueOn:
		r.levels[code] = diag.SetTo(diag.Lookup(code).Level)
	case diag.Hint.String(), diag.Warning.String(), diag.Severe.String():
		for l := diag.Severe; l <= diag.Hint; l++ {
			if l.String() == value {
				r.levels[code] = diag.SetTo(l)
			}
		}
	default:
		r.reportInvalid(e.ValueSpan, e.Value, []string{
			valueOff, diag.Hint.String(), diag.Warning.String(), diag.Severe.String(),
		})
	}
}

// similarKeys returns the keys whose names are similar to word. If there are none, it returns the keys that are not
// codes.
func similarKeys(word string) []string {
	known := []string{keyProfile, keyMaxInstances, keyInstallers}
	for code := range diag.Codes() {
		if code.Ours() {
			known = append(known, string(code))
		}
	}

	if names := near.Names(word, known); len(names) > 0 {
		return names
	}

	return known[:3]
}

// isEnabled reports whether a rule that is off by default was turned on.
func (s Settings) isEnabled(code diag.Code) bool { return s.levels[code] != 0 }

// applyLevels sets the levels that the settings or the strict profile define.
func (s Settings) applyLevels(found []diag.Problem, strict bool) []diag.Problem {
	if len(s.levels)+len(s.off) == 0 && !strict {
		return found
	}

	out := found[:0]
	for _, p := range found {
		if s.off[p.Code] {
			continue
		}

		switch set := s.levels[p.Code]; {
		case set != 0:
			p.Set = set
		case strict && p.Level() == diag.Hint && portabilityCodes[p.Code]:
			p.Set = diag.SetTo(diag.Warning)
		}

		out = append(out, p)
	}

	return out
}

// portabilityCodes are the codes of the hints about text that the historical platform reads differently or rejects
// (DIA-42).
var portabilityCodes = map[diag.Code]bool{
	diag.XByteOrderMark:             true,
	diag.XHashInQuotes:              true,
	diag.XLegacySyntax:              true,
	diag.XInstanceOfSpacing:         true,
	diag.XExtraBracket:              true,
	diag.XTrailingComma:             true,
	diag.XTrailingBlanks:            true,
	diag.XSuspiciousName:            true,
	diag.XNameTrailingBlank:         true,
	diag.XMixedLineEnds:             true,
	diag.XSimilarNames:              true,
	diag.XRandomInherited:           true,
	diag.XEmptyDefault:              true,
	diag.XCmdGeneratorOutsideDefine: true,
	diag.XCmdAmbiguousSeparator:     true,
	diag.XCmdHashEscape:             true,
	diag.XCmdExtension:              true,
	diag.XRuleExtension:             true,
	diag.XProbeExtension:            true,
}
