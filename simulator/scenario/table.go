package scenario

import (
	"cmp"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/roboconf/workbench/internal/codec/phrase"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/operation"
)

// stepTable returns the phrase table of the steps that are neither operations nor faults.
var stepTable = sync.OnceValue(func() *phrase.Table {
	return phrase.New(operation.Kinds.With(phrase.Kinds{"measured": loadTargetKind, "float64": numberKind}),
		phrase.Form{
			Text:  "load {Of:measured} {Name:word} {Value} [over {Over}]",
			Value: Load{},
			Does:  "set what probes measure, such as sessions; all at once, or evenly over a time",
		},
		phrase.Form{
			Text:  "load {Of:measured} {Name:word} {Value} shared by {Shared:word} [over {Over}]",
			Value: Load{},
			Does:  "the same, divided by the number of started instances of a component",
		},
		phrase.Form{
			Text:  "load {Of:measured} {Name:word} reads {Text:word}",
			Value: Load{},
			Does:  "let probes measure a text",
		},
		phrase.Form{
			Text:  "load {Of:measured} {Name:word} fails",
			Value: Load{Fails: true},
			Does:  "let the checks fail, so that there is no value",
		},
		phrase.Form{
			Text:  "load {Of:measured} {Name:word} {Value} until restarted",
			Value: Load{Curable: true},
			Does:  "a value of one instance that ends with its next start, as that of a server that hangs",
		},
		phrase.Form{
			Text:  "load {Of:measured} {Name:word} reads {Text:word} until restarted",
			Value: Load{Curable: true},
			Does:  "the same for a text",
		},
		phrase.Form{
			Text:  "push {Component:text}",
			Value: Push{},
			Does:  "begin to roll out another recipe of a component",
		},
		phrase.Form{Text: "run {For}", Value: Run{}, Does: "let time pass"},
		phrase.Form{
			Text:  "settle [{Limit}]",
			Value: Settle{},
			Does:  "let time pass until only heartbeats are left; an error when that takes longer",
		},
		phrase.Form{Text: "expect {Path} {State}", Value: Expect{}, Does: "check the real state of an instance"},
		phrase.Form{Text: "expect {Path} gone", Value: ExpectGone{}, Does: "check that an instance does not exist"},
		phrase.Form{
			Text:  "expect {Op} {Path} {Times}",
			Value: ExpectRuns{},
			Does:  "check how often a recipe ran since the last step that changed something",
		},
		phrase.Form{
			Text:  "expect imports {Path} {Prefix:word} {Count}",
			Value: ExpectImports{},
			Does:  "check the number of imports of a prefix",
		},
		phrase.Form{
			Text:  "expect quiet",
			Value: ExpectQuiet{},
			Does:  "check that no recipe ran and no state changed since then",
		},
		phrase.Form{
			Text:  "expect at least {Count} {Component:text}",
			Value: ExpectAtLeast{},
			Does:  "check the number of started instances of a component",
		},
		phrase.Form{
			Text:  "expect steady {For}",
			Value: ExpectSteady{},
			Does:  "let time pass, and check that rules do not undo each other's work, nor repair without end",
		},
		phrase.Form{
			Text:  "expect bounded {For}",
			Value: ExpectBounded{},
			Does:  "let time pass, and check that rules and jobs do not add instances without a limit",
		},
		phrase.Form{
			Text:  "expect recovered {For}",
			Value: ExpectRecovered{},
			Does:  "let time pass, and check that each instance that should work does, or is replaced",
		},
		phrase.Form{
			Text:  "expect invariants",
			Value: ExpectInvariants{},
			Does:  "check that no rule or job has broken an invariant of the rollout file so far",
		},
		phrase.Form{
			Text:  "expect data [of {Component:text}]",
			Value: ExpectData{},
			Does:  "check that automation has destroyed no data so far: of one component, or of all that seem to keep some",
		},
		phrase.Form{
			Text:  "expect at most {Count} {Component:text}",
			Value: ExpectAtMost{},
			Does:  "check the number of instances of a component, in any state",
		},
		phrase.Form{
			Text:  "expect commands",
			Value: ExpectCommands{},
			Does:  "check that no command of a rule or a job has failed so far, except at a limit",
		},
		phrase.Form{
			Text:  "expect effects",
			Value: ExpectEffects{},
			Does:  "check that what rules and jobs added has served, what they deleted is gone, and no job ran in vain",
		},
		phrase.Form{
			Text:  "expect rule {Name:text}",
			Value: ExpectRule{},
			Does:  "check that a rule has run",
		},
		phrase.Form{
			Text:  "expect no repair",
			Value: ExpectNoRepair{},
			Does:  "check that no rule has restarted or replaced an instance so far",
		},
		phrase.Form{
			Text:  "expect schedules",
			Value: ExpectSchedules{},
			Does:  "check that each job has a next time, and that no mistake in a schedule makes it run too often or too rarely",
		},
		phrase.Form{
			Text:  "expect released",
			Value: ExpectRollout{},
			Does:  "let time pass while a rollout runs, and check that it is done",
		},
		phrase.Form{
			Text:  "expect aborted",
			Value: ExpectRollout{Aborted: true},
			Does:  "the same, and check that it is aborted",
		},
		phrase.Form{
			Text:  "expect refused",
			Value: ExpectRefused{},
			Does:  "check that something was refused since then",
		},
	)
})

// loadTargetKind is the kind of argument that names an instance, or all instances of a component.
var loadTargetKind = phrase.Kind{
	Placeholder: "PATH|@COMPONENT",
	Expected:    "write the path of an instance, or @COMPONENT for all of its instances",
	Blanks:      true,
	Read: func(v reflect.Value, text string) bool {
		v.SetString(text)
		return len(text) > 1 && (text[0] == '/' || text[0] == '@')
	},
	Write: reflect.Value.String,
}

var numberKind = phrase.Of("a number is needed here, like 300 or 0.75", func(text string) (float64, bool) {
	n, err := strconv.ParseFloat(text, 64)
	return n, err == nil && !math.IsNaN(n) && !math.IsInf(n, 0)
}, func(n float64) string { return strconv.FormatFloat(n, 'f', -1, 64) })

// formatStep returns the scenario line of a step, or the name of its type if the table has no form for it.
func formatStep(s Step) string {
	text, known := stepTable().Write(s)
	if !known {
		return fmt.Sprintf("%T", s)
	}
	return text
}

// Describe returns an operation, a fault, a load or a push as a text that can be translated.
func Describe(s Step) i18n.Text {
	switch s := s.(type) {
	case Do:
		return operation.Text(s.Op)
	case Break:
		return fault.Words(s.Fault)
	case Load, Push:
		return cmp.Or(stepTable().Text(s), i18n.Raw(s.String()))
	}

	return i18n.Raw(s.String())
}

// Formats returns the format strings that Describe uses for loads and pushes.
func Formats() []i18n.Text { return stepTable().Formats(Load{}, Push{}) }

// readStep parses a line, without its comment, into a step.
func readStep(text string) (Step, error) {
	verb, _, _ := strings.Cut(strings.ReplaceAll(strings.TrimSpace(text), "\t", " "), " ")
	var verbs []string
	var mistake error // from the last table with the verb, because "pause" is both an operation and a fault
	for _, t := range []*phrase.Table{operation.Table(), fault.Table(), stepTable()} {
		if !slices.Contains(t.Verbs(), verb) {
			verbs = append(verbs, t.Verbs()...)
			continue
		}

		v, err := t.Read(text)
		switch v := v.(type) {
		case manager.Op:
			return Do{v}, nil
		case fault.Fault:
			return Break{v}, nil
		case Step:
			return v, nil
		}

		mistake = err
	}

	if mistake != nil {
		return nil, mistake
	}

	verbs = slices.Compact(slices.Sorted(slices.Values(verbs)))
	return nil, &phrase.Mistake{
		Offset:  strings.Index(text, verb),
		Message: i18n.Textf("%q is not a step: write %s", verb, strings.Join(verbs, ", ")),
	}
}
