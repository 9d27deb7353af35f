package status

import (
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/runtime/operation"
)

// Preview returns the instructions that a command would execute, with the values of their variables. The Commands of
// the context are ignored.
func Preview(files []model.Script, name string, c command.Context) (list []Outcome, err error) {
	if name == operation.TestAlarm {
		return []Outcome{{Line: 1, Text: "send a test to the receivers of alarms"}}, nil
	}

	c.Commands = nil
	c.Scripts = map[string]*command.File{}
	for _, s := range files {
		if name, ok := strings.CutSuffix(path.Base(s.Name), ".commands"); ok {
			c.Commands = append(c.Commands, name)
			c.Scripts[name] = command.Parse(s.Name, name, s.Text)
		}
	}

	slices.Sort(c.Commands)

	result, err := Evaluate(name, c)
	if err != nil {
		return nil, err
	}

	f := c.Scripts[name]
	for _, w := range result.Doubtful {
		if !command.Writable(w.File) {
			return nil, i18n.Errorf("line %d: write %s: %w",
				LineOf(f, w.By.Line.Start), w.File, command.ErrForbiddenFile)
		}
	}

	for _, in := range result.Instructions {
		list = append(list, Outcome{Line: LineOf(f, in.Line.Start), Text: in.Text, Skipped: in.Disabled})
	}

	return list, nil
}

// Evaluate computes the variables of the named command in c.Scripts. It returns an error if that command cannot run.
func Evaluate(name string, c command.Context) (result *command.Result, err error) {
	f := c.Scripts[name]
	if f == nil {
		return result, i18n.Errorf("there is no command %s", name)
	}

	result = command.Run(f, c)
	if len(result.Ungiven) > 0 {
		return result, i18n.Errorf("a parameter is missing: add %s=VALUE", result.Ungiven[0])
	}

	for _, p := range result.Problems {
		if diag.Lookup(p.Code).Level == diag.Severe {
			return result, i18n.Errorf("line %d: %s", LineOf(f, p.Place.Span.Start), diag.Translatable(p.Message))
		}
	}

	return result, nil
}

// LineOf returns the number of the line that contains an offset, starting at 1.
func LineOf(f *command.File, offset int) int { return 1 + strings.Count(f.Text()[:offset], "\n") }
