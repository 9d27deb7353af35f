package check

import (
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/textfile"
)

// rolloutFile is the rollout file of the application or of an environment.
type rolloutFile struct {
	*rollout.File
	text *load.File
}

// readRollouts returns the rollout files. They are read on first use.
func (s *checker) readRollouts() []rolloutFile {
	if s.rollouts != nil || s.result.Recipe {
		return s.rollouts
	}

	s.rollouts = []rolloutFile{}
	for _, name := range config.Rollouts(s.fsys, s.result.Base) {
		if f := s.result.Files[name]; f != nil {
			s.rollouts = append(s.rollouts, rolloutFile{rollout.Parse(name, f.Text), f})
		} else if config.IsEnvironmental(name) {
			s.rollouts = append(s.rollouts, s.readEnvironmentRollout(name))
		}
	}

	return s.rollouts
}

// readEnvironmentRollout reads the rollout file of an environment. The loader does not read that file, so this function
// also checks its bytes.
func (s *checker) readEnvironmentRollout(name string) rolloutFile {
	text, form, err := textfile.Read(s.fsys, name)
	f := rolloutFile{
		rollout.Parse(name, text),
		&load.File{Name: name, Text: text, Form: form, Lines: source.NewLines(text)},
	}

	f.Problems = append(f.Problems, checkEncodingAndLineEnds(f.text)...)
	if err != nil {
		at := source.Place{File: name}
		f.Problems = append(f.Problems, problemOnWord(diag.PIOError, "", at, detail(diag.KindException, err.Error())))
	}

	return f
}

// checkRolloutFiles reports the findings of each rollout file.
func checkRolloutFiles(s *checker) (found []diag.Problem) {
	for _, f := range s.readRollouts() {
		problems := f.Problems
		if len(f.Statements) > 0 && s.result.HasGraph && !s.result.Holes && !s.result.Broken {
			problems = append(problems, checkRollout(s, f.Statements)...)
		}

		for _, p := range problems {
			p.Range = f.text.Lines.Range(p.Place.Span)
			for k, r := range p.Related {
				p.Related[k].Range = f.text.Lines.Range(r.Place.Span)
			}
			found = append(found, p)
		}
	}

	return found
}

// watchedEvents returns the events that the rollout files name.
func (s *checker) watchedEvents() map[string]bool {
	events := map[string]bool{}
	for _, f := range s.readRollouts() {
		for _, l := range f.Statements {
			if l.Event != "" {
				events[l.Event] = true
			}
		}
	}

	return events
}

// checkMisplacedRollouts reports files in the top folder or beside the descriptor that look like the rollout file.
func checkMisplacedRollouts(s *checker) (found []diag.Problem) {
	own := path.Join(s.result.Base, model.RolloutFile)
	folders := []string{path.Dir(own), path.Dir(path.Dir(own))}
	for _, name := range s.result.All {
		bare := strings.TrimSuffix(strings.TrimSuffix(name, ".txt"), "s")
		if !strings.EqualFold(path.Ext(bare), rollout.Ext) || name == own || !slices.Contains(folders, path.Dir(name)) {
			continue
		}

		p := problemOnWord(diag.XRolloutFile, "", source.Place{File: name})
		p.Reason = diag.Say("it must be %s or %s", model.RolloutFile, config.RolloutPath("NAME"))

		if !s.result.Has(own) {
			p.Fixes = moveRolloutFix(name, own)
		}

		found = append(found, p)
	}

	return found
}

// checkRolloutEnvironments reports the rollout files of environments that do not exist.
func checkRolloutEnvironments(s *checker) (found []diag.Problem) {
	for _, f := range s.readRollouts() {
		if !config.IsEnvironmental(f.text.Name) {
			continue
		}

		name := bareName(f.text.Name, rollout.Ext)
		known := config.Names(s.fsys, config.Environments)
		if slices.Contains(known, name) {
			continue
		}

		p := problemOnWord(diag.XRolloutFile, "", source.Place{File: f.text.Name})
		p.Reason = diag.Say("there is no environment %s", name)

		similar := near.Names(name, known)
		if known != nil {
			p.Related = exactPlace(p.Place, diag.Suggestion(similar, known))
		}
		if len(similar) == 1 && !slices.Contains(config.Rollouts(s.fsys, ""), config.RolloutPath(similar[0])) {
			p.Fixes = moveRolloutFix(f.text.Name, config.RolloutPath(similar[0]))
		}

		found = append(found, p)
	}

	return found
}

func moveRolloutFix(from, to string) []diag.Fix {
	return []diag.Fix{{Title: diag.Say("Move it to %s", to), Moves: []source.Move{{From: from, To: to}}}}
}
