package report

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/cmd/roboconf/internal/checker"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
)

const (
	projectURL = "https://github.com/roboconf/workbench"
	// diagnosticsURL is the address of the documentation of codes. The anchor is the code in lower case.
	diagnosticsURL = projectURL + "/blob/main/docs/diagnostics.md#"
	// sourceRoot is the name of the folder that URIs are relative to.
	sourceRoot = "%SRCROOT%"
	// fingerprintName is the name of our fingerprints. Change its version if they are computed in another way.
	fingerprintName = "roboconf/v1"
)

var sarifLevels = map[diag.Level]string{diag.Severe: "error", diag.Warning: "warning", diag.Hint: "note"}

// sarifLanguages are the languages as SARIF names them.
var sarifLanguages = map[diag.Language]string{diag.English: "en", diag.French: "fr"}

// SARIF returns one log with one run over all folders. version and exitCode are the version and the exit code of
// roboconf.
func SARIF(all []checker.Result, lang diag.Language, version string, exitCode int) SARIFLog {
	w := &sarifWriter{root: rootFolder(), lang: lang, ruleIndex: map[diag.Code]int{}, seen: map[string]int{}}
	rules := w.buildRules(all)

	results := []sarifResult{}
	for _, c := range all {
		for _, p := range c.Shown {
			results = append(results, w.buildResult(c, p))
		}
	}

	run := sarifRun{
		Tool: sarifTool{sarifDriver{
			Name:           "roboconf",
			FullName:       "Roboconf Workbench",
			Version:        version,
			InformationURI: projectURL,
			Language:       sarifLanguages[lang],
			Rules:          rules,
		}},
		Invocations: []sarifInvocation{{Successful: true, ExitCode: exitCode}},
		Bases:       map[string]sarifArtifact{},
		ColumnKind:  "unicodeCodePoints",
		Language:    sarifLanguages[lang],
		Results:     results,
	}

	if w.root != "" {
		run.Bases[sourceRoot] = sarifArtifact{URI: w.root.uri()}
	}

	return SARIFLog{
		Schema:  "https://docs.oasis-open.org/sarif/sarif/v2.1.0/errata01/os/schemas/sarif-schema-2.1.0.json",
		Version: "2.1.0",
		Runs:    []sarifRun{run},
	}
}

// sarifWriter converts findings into SARIF.
type sarifWriter struct {
	root      rootDir
	lang      diag.Language
	ruleIndex map[diag.Code]int
	seen      map[string]int // number of results by fingerprint
}

// buildRules returns a rule for each code of the findings, sorted, and records their indexes in w.ruleIndex.
func (w *sarifWriter) buildRules(all []checker.Result) []sarifRule {
	var codes []diag.Code
	for _, c := range all {
		for _, p := range c.Shown {
			codes = append(codes, p.Code)
		}
	}

	slices.SortFunc(codes, diag.CompareCodes)
	rules := []sarifRule{}
	for _, code := range slices.Compact(codes) {
		w.ruleIndex[code] = len(rules)
		rules = append(rules, w.buildRule(code))
	}

	return rules
}

func (w *sarifWriter) buildRule(code diag.Code) sarifRule {
	p := pageOf(code)
	return sarifRule{
		ID:      string(code),
		Short:   sarifText{Text: diag.FirstSentence(code, w.lang)},
		Full:    sarifText{Text: diag.Pattern(code, w.lang)},
		HelpURI: diagnosticsURL + strings.ToLower(string(code)),
		Help: sarifText{
			Text:     diag.Pattern(code, w.lang) + "\n\n" + p.In(w.lang),
			Markdown: p.Markdown(w.lang, 1),
		},
		Config:     sarifSetting{sarifLevels[diag.Lookup(code).Level]},
		Properties: sarifProperties{Tags: []string{code.Category().String()}},
	}
}

// buildResult converts a finding, with its related places and its fixes, to a SARIF result. Each call takes a new
// fingerprint, so it must be called once for each finding.
func (w *sarifWriter) buildResult(c checker.Result, p diag.Problem) sarifResult {
	out := sarifResult{
		RuleID:       string(p.Code),
		RuleIndex:    w.ruleIndex[p.Code],
		Level:        sarifLevels[p.Level()],
		Message:      w.message(p.Message(w.lang)),
		Fingerprints: map[string]string{fingerprintName: w.nextFingerprint(c, p)},
	}

	switch {
	case !p.Place.IsZero():
		out.Locations = []sarifLocation{w.location(c, p.Place, p.Range, 0, sarifText{})}
	default: // a missing file is reported at its folder (DIA-14)
		out.Locations = []sarifLocation{{Physical: sarifPhysical{Artifact: w.artifact(c.Dir, "")}}}
	}

	for _, r := range p.Related {
		if !r.Place.IsZero() {
			out.Related = append(out.Related,
				w.location(c, r.Place, r.Range, len(out.Related)+1, w.message(r.Message.In(w.lang))))
		}
	}

	for _, f := range c.Fixes(p) {
		if fix, ok := w.convertFix(c, f); ok {
			out.Fixes = append(out.Fixes, fix)
		}
	}

	return out
}

// nextFingerprint identifies a finding independently of its line number, by hashing the text of the line. Equal
// findings are numbered in the order of the calls.
func (w *sarifWriter) nextFingerprint(c checker.Result, p diag.Problem) string {
	line := ""
	if text, lines := c.File(p.Place.File); lines != nil &&
		p.Range.Start.Line >= 1 && p.Range.Start.Line <= lines.Count() {
		line = strings.TrimSpace(lines.Span(p.Range.Start.Line).Of(text))
	}

	sum := sha256.Sum256([]byte(w.artifact(c.Dir, "").URI + "\x00" + checker.Identity(p) + "\x00" + line))
	key := hex.EncodeToString(sum[:12])
	w.seen[key]++

	return fmt.Sprintf("%s:%d", key, w.seen[key])
}

func (w *sarifWriter) location(
	c checker.Result, p source.Place, r source.Range, id int, message sarifText,
) sarifLocation {
	return sarifLocation{
		ID:       id,
		Physical: sarifPhysical{Artifact: w.artifact(c.Dir, p.File), Region: newRegion(r)},
		Message:  message,
	}
}

// braceEscaper escapes the braces in messages, because SARIF uses them for arguments.
var braceEscaper = strings.NewReplacer("{", "{{", "}", "}}")

func (w *sarifWriter) message(text string) sarifText {
	return sarifText{Text: braceEscaper.Replace(text)}
}

// artifact returns the location of a file, relative to the root if it is inside of it, and as an absolute URI
// otherwise.
func (w *sarifWriter) artifact(dir, file string) sarifArtifact {
	path := filepath.Join(dir, filepath.FromSlash(file))
	if rel, inside := w.root.relative(path); inside {
		switch {
		case rel == ".":
			rel = ""
		case file == "":
			rel += "/"
		}
		return sarifArtifact{URI: (&url.URL{Path: rel}).String(), Base: sourceRoot}
	}

	abs, err := filepath.Abs(path)
	if err != nil {
		abs = path
	}

	return sarifArtifact{URI: fileURI(abs)}
}

// convertFix converts a fix. SARIF supports only text edits, so it returns false for fixes that create, move or recode
// files.
func (w *sarifWriter) convertFix(c checker.Result, f diag.Fix) (sarifFix, bool) {
	if len(f.Edits) == 0 || len(f.Files)+len(f.Moves)+len(f.UTF8) > 0 {
		return sarifFix{}, false
	}

	out := sarifFix{Description: w.message(f.Title.In(w.lang))}
	at := map[string]int{}
	for _, e := range f.Edits {
		_, lines := c.File(e.Place.File)
		if lines == nil {
			return sarifFix{}, false
		}

		i, known := at[e.Place.File]
		if !known {
			i = len(out.Changes)
			at[e.Place.File] = i
			out.Changes = append(out.Changes, sarifChange{Artifact: w.artifact(c.Dir, e.Place.File)})
		}

		replacement := sarifReplacement{Deleted: *newRegion(lines.Range(e.Place.Span))}
		if e.With != "" {
			replacement.Inserted = &sarifContent{e.With}
		}

		out.Changes[i].Replacements = append(out.Changes[i].Replacements, replacement)
	}

	return out, true
}

func newRegion(r source.Range) *sarifRegion {
	return &sarifRegion{r.Start.Line, r.Start.Column, r.End.Line, r.End.Column}
}
