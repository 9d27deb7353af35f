package file

import (
	"fmt"
	"slices"
	"sort"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/plugin/settings"
)

// instruction is a line of instructions.properties.
type instruction struct {
	position int
	verb     string // download, move, copy or delete
	from, to string
	key      string
	line     int
}

// actions are the operations that a key can begin with.
var actions = []string{"deploy", "start", "update", "stop", "undeploy"}

// parseInstructions returns the instructions of an operation in ascending order of their positions (PL-61). An invalid
// line is an error even if it belongs to another operation, because its meaning is uncertain.
func parseInstructions(entries []settings.Entry, action string) (list []instruction, err error) {
	taken := map[string]int{} // line numbers by operation and position
	for _, e := range entries {
		reject := func(format i18n.Text, args ...any) error {
			return i18n.Errorf("%s, line %d: %s: %v", instructionsFile, e.Line, e.Key, i18n.Textf(format, args...))
		}

		words := strings.Split(strings.ToLower(e.Key), ".")
		if len(words) != 3 {
			return nil, reject("a key consists of an operation, a position and a verb, such as deploy.1.copy")
		}

		position, bad := strconv.Atoi(words[1])
		switch {
		case !slices.Contains(actions, words[0]):
			return nil, reject("%q is not an operation; use one of %s", words[0], strings.Join(actions, ", "))
		case bad != nil || position < 1:
			return nil, reject("the position %q is not a positive number", words[1])
		}

		i := instruction{position: position, verb: words[2], key: e.Key, line: e.Line}
		if reason := i.parseValue(e.Value); reason != "" {
			return nil, reject("%s", reason)
		}

		slot := words[0] + " " + strconv.Itoa(position)
		if other := taken[slot]; other > 0 {
			return nil, reject("line %d has the same position", other)
		}

		taken[slot] = e.Line

		if words[0] == action {
			list = append(list, i)
		}
	}

	sort.Slice(list, func(i, j int) bool { return list[i].position < list[j].position })
	return list, nil
}

// parseValue parses the value of an instruction and stores its paths in i. It returns a description of what is wrong
// with the value, or "" if it is valid.
func (i *instruction) parseValue(value string) string {
	from, to, arrow := strings.Cut(value, "->")
	from = strings.TrimSpace(from)
	to = strings.TrimSpace(to)
	switch i.verb {
	case "delete":
		i.from = strings.TrimSpace(value)
		if i.from == "" {
			return "the file to delete is missing"
		}
		return ""
	case "download":
		if from == "" || (arrow && to == "") {
			return "the value must be ADDRESS or ADDRESS -> FILE"
		}
	case "move", "copy":
		if !arrow || from == "" || to == "" || strings.Contains(to, "->") {
			return "the value must be FILE -> FILE"
		}
	default:
		return fmt.Sprintf("%q is not a verb; use download, move, copy or delete", i.verb)
	}

	i.from = from
	i.to = to
	return ""
}
