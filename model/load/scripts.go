package load

import (
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/model/source"
)

// The folders of commands, rules, probes and jobs.
const (
	commandsDir = "commands"
	rulesDir    = "rules.autonomic"
	probesDir   = "probes"
	jobsDir     = "scheduler"
)

// scriptLanguage is the language of commands, rules, probes or jobs. All files of its folder are read, whether another
// file refers to them or not.
type scriptLanguage struct {
	dir, ext string
	// wrongExtCode is the code for a file with another extension. It is "" if the rules of the language report such a
	// file.
	wrongExtCode diag.Code
	// unreadableCode is the code for a file that cannot be read.
	unreadableCode diag.Code
}

var scriptLanguages = []scriptLanguage{
	{commandsDir, ".commands", diag.ProjInvalidCommandExt, diag.PIOError},
	{rulesDir, ".drl", diag.ProjInvalidRuleExt, diag.RuleIOError},
	{probesDir, "", "", diag.PIOError},
	{jobsDir, ".properties", diag.XJobInvalidExt, diag.PIOError},
}

// readScripts reads the files of commands, rules, probes, jobs (MOD-15, MOD-16, PRB-1, SCH-1). Other packages parse
// them.
func (l *loader) readScripts() {
	for _, lang := range scriptLanguages {
		folder := l.folder.path(lang.dir) + "/"
		for _, name := range l.Scripts {
			if !strings.HasPrefix(name, folder) {
				continue
			}

			err := l.readText(name)
			switch {
			case lang.wrongExtCode != "" && !strings.HasSuffix(name, lang.ext): // in exactly this letter case (MOD-12)
				l.report(diag.Problem{Code: lang.wrongExtCode, Place: l.FirstLine(name)})
			case err != nil:
				l.report(diag.Problem{
					Code:    lang.unreadableCode,
					Place:   source.Place{File: name},
					Details: []diag.Detail{{Kind: diag.KindException, Text: err.Error()}},
				})
			default:
				l.App.Scripts = append(l.App.Scripts, model.Script{
					Name: lang.dir + "/" + name[len(folder):],
					Text: l.Files[name].Text,
				})
			}
		}
	}
}

// readRollout reads the rollout file of an application, if it has one.
func (l *loader) readRollout() {
	name := l.folder.path(model.RolloutFile)
	if l.Recipe || !l.Has(name) {
		return
	}

	if err := l.readText(name); err != nil {
		l.report(diag.Problem{
			Code:    diag.PIOError,
			Place:   source.Place{File: name},
			Details: []diag.Detail{{Kind: diag.KindException, Text: err.Error()}},
		})
		return
	}

	rollout.Use(l.App, model.RolloutFile, l.Files[name].Text)
}

// readText adds a file without a syntax tree, or reuses it from the previous result.
func (l *loader) readText(name string) error {
	if l.Files[name] != nil {
		return nil // This is a graph or instances file in the wrong folder.
	}

	text, form, err := l.folder.readWithForm(name)
	if err != nil {
		return err
	}

	if l.prev != nil {
		if old := l.prev.Files[name]; old != nil && old.Text == text && old.Form == form && old.Tree == nil {
			l.Files[name] = old
			return nil
		}
	}

	l.Files[name] = &File{Name: name, Text: text, Form: form, Lines: source.NewLines(text)}
	return nil
}
