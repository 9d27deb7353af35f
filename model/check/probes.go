package check

import (
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/probe"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/model/source"
)

// The extensions of probe files and of their parameters (PRB-1).
const (
	measuresExt   = ".measures"
	parametersExt = ".measures.properties"
)

// probeFile is a parsed probe file with its parameter file. The field parameters is nil if there is no parameter file.
type probeFile struct {
	*probe.File
	parameters *load.File
	entries    []load.Entry
	// mistakes are the syntax problems of the parameter file.
	mistakes []diag.Problem
}

// probeFiles returns the files directly in probes/ that have the extension ext. Subfolders are not searched (PRB-1).
func (s *checker) probeFiles(ext string) []*load.File {
	return slices.DeleteFunc(s.filesWithExt("probes", ext), func(f *load.File) bool {
		return path.Dir(f.Name) != path.Join(s.result.Base, "probes")
	})
}

// readProbes returns the probes of the application. They are parsed on first use.
func (s *checker) readProbes() []probeFile {
	if s.probes == nil {
		s.probes = s.parseProbes()
	}
	return s.probes
}

// parseProbes parses each probe file with the values of its parameters file, if it has one. Each result also holds the
// findings about that parameters file. It never returns nil.
func (s *checker) parseProbes() []probeFile {
	out := []probeFile{}
	for _, f := range s.probeFiles(measuresExt) {
		m := probeFile{parameters: s.result.Files[trimExt(f.Name, measuresExt)+parametersExt]}
		values := make(map[string]string)
		if m.parameters != nil {
			p, _ := load.ParseProperties(m.parameters.Text) // entries before an error are still valid
			report := properties.NewReport(m.parameters.Name, p.File)
			report.Repeated()
			for _, e := range p.Entries {
				values[e.Key] = e.Value
				if strings.Contains(e.Value, "#") { // quotes are part of the language of probes
					report.Punctuation(e, true)
				}
				report.Suspicious(e)
			}

			m.entries = p.Entries
			m.mistakes = report.Problems
		}

		m.File = probe.Parse(f.Name, f.Text, values)
		out = append(out, m)
	}

	return out
}

// trimExt returns the path of a file without its extension.
func trimExt(file, ext string) string { return file[:len(file)-len(ext)] }

// checkProbeFiles reports the findings of each probe file, and unused parameters.
func checkProbeFiles(s *checker) (found []diag.Problem) {
	for _, m := range s.readProbes() {
		found = append(append(found, m.Problems...), m.mistakes...)
		for _, e := range m.entries {
			if !m.Used[e.Key] {
				found = append(found, diag.Problem{
					Code:    diag.XProbeUnusedParameter,
					Place:   source.Place{File: m.parameters.Name, Span: e.KeySpan},
					Details: []diag.Detail{detail(diag.KindVariable, e.Key)},
				})
			}
		}
	}

	return found
}

// checkProbeExtensions reports other files in the folder of probes.
func checkProbeExtensions(s *checker) (found []diag.Problem) {
	dir := path.Join(s.result.Base, "probes")
	for _, name := range s.result.Scripts {
		if path.Dir(name) == dir && !strings.HasSuffix(name, measuresExt) && !strings.HasSuffix(name, parametersExt) {
			found = append(found, diag.Problem{Code: diag.XProbeInvalidExt, Place: s.result.FirstLine(name)})
		}
	}
	return found
}

// checkProbeComponents reports probe files without a component of the same name.
func checkProbeComponents(s *checker) (found []diag.Problem) {
	if s.result.Holes {
		return nil
	}

	for _, f := range s.probeFiles(measuresExt) {
		name := bareName(f.Name, measuresExt)
		if s.graph.Component(name) == nil && !s.undeclaredNames()[name] {
			found = append(found, diag.Problem{
				Code:    diag.XProbeUnknownComponent,
				Place:   s.result.FirstLine(f.Name),
				On:      name,
				Details: []diag.Detail{detail(diag.KindComponent, name)},
			})
		}
	}

	return found
}

// timedEventExample returns an example of how to write a platform event that takes a time, if event is the name of such
// an event. Otherwise it returns "".
func timedEventExample(event string) string {
	switch rule.BareEvent(event) {
	case rule.BareEvent(rule.UnresolvedFor):
		return rule.UnresolvedFor
	case rule.BareEvent(rule.MachineDeadFor), rule.MachineDead:
		return rule.MachineDeadFor
	}
	return ""
}

// checkEvents reports events that a probe raises but no rule or rollout waits for, and events that are waited for but
// never raised.
func checkEvents(s *checker) (found []diag.Problem) {
	probes := s.readProbes()
	rules := s.readRules()

	var raised []string
	awaited := s.watchedEvents()
	for _, m := range probes {
		for _, section := range m.Sections {
			raised = append(raised, section.Events()...)
		}
	}

	used := map[string]bool{} // The keys are the names of quantities.
	for _, f := range rules {
		for _, r := range f.Readings {
			used[r.Quantity.Text] = true
		}

		for _, e := range f.Awaited {
			awaited[e.Text] = true

			if rule.Raised(e.Text) || slices.Contains(raised, rule.BareEvent(e.Text)) {
				awaited[rule.BareEvent(e.Text)] = true
				continue
			}

			p := problemOnRule(diag.XRuleEventWithoutProbe, f, e.Span, detail(diag.KindValue, e.Text))
			if example := timedEventExample(e.Text); example != "" {
				p.Fixes = []diag.Fix{load.Replacement(diag.Say("Replace %s by %s", e.Text, example), f.Place(e.Span),
					example)}
			} else {
				load.Suggest(&p, e.Text, near.Among(slices.Concat(raised, rule.PlatformEvents), nil), f.Place(e.Span))
			}

			found = append(found, p)
		}
	}

	for _, m := range probes {
		for _, section := range m.Sections {
			if section.Gauge || used[section.Check().Quantity()] {
				continue
			}

			if !slices.ContainsFunc(section.Events(), func(e string) bool { return awaited[e] }) {
				found = append(found, diag.Problem{
					Code:    diag.XProbeEventWithoutRule,
					Place:   m.Place(section.Event.Span),
					Details: []diag.Detail{detail(diag.KindValue, section.Event.Text)},
				})
			}
		}
	}

	return found
}
