package operation

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/codec/phrase"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// Kinds are the kinds of arguments in operations, faults and scenarios.
var Kinds = phrase.Standard.With(phrase.Kinds{
	"state": phrase.Of("a state is needed here, like started or not-deployed", ParseState, StateWord),
	"operation": phrase.Of("a recipe is needed here: initialize, deploy, start, update, stop or undeploy",
		func(text string) (lifecycle.Operation, bool) {
			op, err := lifecycle.ParseOperation(text)
			return op, err == nil
		}, lifecycle.Operation.String),
	"templateid": {
		Placeholder: "TEMPLATE",
		Expected:    "a template is needed here, like Shop - 1.0",
		Blanks:      true,
		Read: func(v reflect.Value, text string) bool {
			id := TemplateID{Name: text}
			if i := strings.LastIndex(text, " - "); i > 0 {
				id = TemplateID{Name: text[:i], Version: text[i+3:]}
			}

			v.Set(reflect.ValueOf(id))
			return true
		},
		Write: func(v reflect.Value) string { return v.Interface().(TemplateID).String() },
	},
	"names": {
		Placeholder: "NAME, NAME",
		Expected:    "names of applications are needed here, separated by commas",
		Blanks:      true,
		Read: func(v reflect.Value, text string) bool {
			names := strings.Split(text, ",")
			for i, n := range names {
				names[i] = strings.TrimSpace(n)
				if names[i] == "" {
					return false
				}
			}

			v.Set(reflect.ValueOf(names))
			return true
		},
		Write: func(v reflect.Value) string { return strings.Join(v.Interface().([]string), ", ") },
	},
	"parameters": {
		Placeholder: "NAME=VALUE, NAME=VALUE",
		Expected:    "parameters are needed here, like path=/vm, count=2",
		Blanks:      true,
		Read: func(v reflect.Value, text string) bool {
			given := command.ParseParameters(text)
			v.Set(reflect.ValueOf(given))
			return given != nil
		},
		Write: func(v reflect.Value) string { return formatParameters(v.Interface().(map[string]string)) },
	},
	"element": {
		Placeholder: "ELEMENT",
		Expected:    "write the path of an instance, @COMPONENT, or default",
		Blanks:      true,
		Read: func(v reflect.Value, text string) bool {
			v.SetString(strings.TrimPrefix(text, "default"))
			return text == "default" || strings.HasPrefix(text, "/") || strings.HasPrefix(text, "@")
		},
		Write: func(v reflect.Value) string {
			if v.String() == "" {
				return "default"
			}
			return v.String()
		},
	},
	"instance": phrase.Several("PATH as COMPONENT", "write PATH as COMPONENT, like /vm/tomcat as Tomcat", true,
		readInstance, func(op Add) string {
			if i := op.Instance; len(i.Children)+len(i.Overrides)+len(i.Data)+len(i.Channels) > 0 {
				return ""
			}
			return writeInstance(op)
		}),
	"contents": phrase.Several("INSTANCE", "", true, nil, writeInstance),
	"target":   phrase.Several("TARGET", "", false, nil, func(op SetTarget) string { return op.ID }),
})

// formatParameters returns the text form of a command's parameters, or "" if that text would be parsed as different
// parameters.
func formatParameters(given map[string]string) string {
	var list []string
	for _, name := range slices.Sorted(maps.Keys(given)) {
		list = append(list, name+"="+given[name])
	}

	text := strings.Join(list, ", ")
	if strings.Contains(text, " with ") || !maps.Equal(command.ParseParameters(text), given) {
		return ""
	}

	return text
}

func writeInstance(op Add) string {
	return op.Parent + "/" + op.Instance.Name + " as " + op.Instance.Component
}

func readInstance(op *Add, text string) bool {
	path := text
	component := ""
	if i := strings.LastIndex(text, " as "); i >= 0 {
		path = strings.TrimSpace(text[:i])
		component = strings.TrimSpace(text[i+4:])
	}

	i := strings.LastIndexByte(path, '/')
	if component == "" || i < 0 || i == len(path)-1 || path[0] != '/' || strings.Contains(path, "//") {
		return false
	}

	*op = Add{Parent: path[:i], Instance: &model.Instance{Name: path[i+1:], Component: component}}
	return true
}

// StateWord returns the name of a state as one word, such as "not-deployed".
func StateWord(s lifecycle.State) string { return strings.ReplaceAll(s.Word(), " ", "-") }

// ParseState parses a name of a state in any letter case (LC-4).
func ParseState(text string) (lifecycle.State, bool) {
	for _, s := range lifecycle.States() {
		if strings.EqualFold(text, s.String()) || strings.EqualFold(text, StateWord(s)) {
			return s, true
		}
	}
	return 0, false
}
