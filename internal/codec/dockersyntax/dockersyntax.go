// Package dockersyntax reads the instructions of a Dockerfile with BuildKit's parser.
//
// It is the only reader of that format: init, builds and live reload all use it, so they agree with Docker and with
// each other.
package dockersyntax

import (
	"errors"
	"strings"
	"unicode"

	"github.com/moby/buildkit/frontend/dockerfile/command"
	"github.com/moby/buildkit/frontend/dockerfile/parser"
)

// Instruction is one instruction of a Dockerfile, with its continued lines joined.
type Instruction struct {
	Line    int      // the first line, counted from 1
	Keyword string   // in upper case
	Flags   []string // such as --from=build, without quotes
	// Args contains the arguments, still with their quotes and variables; see Expand. The arguments of ENV have the
	// form NAME=VALUE, even in the older syntax. A shell command is split at white space.
	Args []string
	// Text contains the arguments as one string. The items of a JSON array are separated by spaces.
	Text    string
	Array   bool // Args were a JSON array
	Heredoc bool // a here-document follows
	// Escape is the escape character of the file: a backslash, or a backtick after "# escape=`".
	Escape rune
}

// Error describes a line that BuildKit cannot read.
type Error struct {
	Line int
	Err  error
}

func (e *Error) Error() string { return e.Err.Error() }

// Unwrap returns the error of the parser.
func (e *Error) Unwrap() error { return e.Err }

// maxSkipped limits how many faulty instructions Parse skips, because it parses the text again after each of them.
const maxSkipped = 20

// skipMark turns a keyword into an unknown one, whose arguments the parser ignores.
const skipMark = "_"

// Parse returns the instructions of a Dockerfile.
//
// If BuildKit cannot read the file, Parse returns an *Error for the first such line, together with the instructions
// that it can still find. Another builder may accept the file: the classic one has no here-documents, so it runs
// "RUN echo $((1 <<4))". The arguments of a faulty instruction are only split at white space.
func Parse(text string) ([]Instruction, error) {
	lines := strings.Split(sanitizeText(text), "\n")
	skipped := map[int]bool{}
	var firstErr error

	for range maxSkipped {
		result, err := parser.Parse(strings.NewReader(strings.Join(lines, "\n")))
		line := errorLine(err)
		if err != nil && firstErr == nil && hasInstruction(lines) {
			firstErr = &Error{Line: max(line, 1), Err: err}
		}

		if result != nil {
			return convertInstructions(result, skipped), firstErr
		}

		if line < 1 || line > len(lines) || !isInstruction(lines[line-1]) {
			break
		}
		lines[line-1] = skipMark + strings.TrimLeftFunc(lines[line-1], unicode.IsSpace)
		skipped[line] = true
	}

	return nil, firstErr
}

// sanitizeText removes a byte order mark, and replaces the bytes about which BuildKit's lexer would print a warning.
func sanitizeText(text string) string {
	const replacement = string(unicode.ReplacementChar)
	text = strings.ToValidUTF8(strings.TrimPrefix(text, "\ufeff"), replacement)
	return strings.ReplaceAll(text, "\x00", replacement)
}

// errorLine returns the line at which an error of the parser begins, or 0 if the error has no location.
func errorLine(err error) int {
	located, ok := errors.AsType[*parser.LocationError](err)
	if !ok || len(located.Locations) == 0 || len(located.Locations[0]) == 0 {
		return 0
	}
	return located.Locations[0][0].Start.Line
}

func isInstruction(line string) bool {
	line = strings.TrimSpace(line)
	return line != "" && !strings.HasPrefix(line, "#")
}

func hasInstruction(lines []string) bool {
	for _, line := range lines {
		if isInstruction(line) {
			return true
		}
	}
	return false
}

// convertInstructions converts the result of the parser. skipped contains the lines that were prefixed with skipMark.
func convertInstructions(result *parser.Result, skipped map[int]bool) []Instruction {
	var list []Instruction
	for _, node := range result.AST.Children {
		keyword := node.Value
		if skipped[node.StartLine] {
			keyword = strings.TrimPrefix(keyword, skipMark)
		}

		if keyword == "" {
			continue
		}

		i := Instruction{
			Line:    node.StartLine,
			Keyword: strings.ToUpper(keyword),
			Flags:   node.Flags,
			Array:   node.Attributes["json"],
			Heredoc: len(node.Heredocs) > 0,
			Escape:  result.EscapeToken,
		}

		i.Args, i.Text = nodeArguments(node)
		list = append(list, i)
	}

	return list
}

// nodeArguments returns the values of Instruction.Args and Instruction.Text for a node of the parser.
func nodeArguments(node *parser.Node) (args []string, text string) {
	var values []string
	for next := node.Next; next != nil; next = next.Next {
		values = append(values, next.Value)
	}

	keyword := strings.ToLower(node.Value)
	_, known := command.Commands[keyword]
	switch {
	case node.Attributes["json"]:
		args = values
	case keyword == command.Env || keyword == command.Label:
		for ; len(values) >= 3; values = values[3:] { // name, value and separator
			args = append(args, values[0]+"="+values[1])
		}
	case keyword == command.Run || keyword == command.Cmd || keyword == command.Entrypoint:
		text = strings.Join(values, " ")
		return strings.Fields(text), text
	case keyword == command.Onbuild || !known:
		words := strings.Fields(node.Original)
		args = words[min(1+len(node.Flags), len(words)):]
	default:
		args = values
	}
	return args, strings.Join(args, " ")
}

// Known reports whether Docker has an instruction with this keyword. A custom frontend may add others.
func (i Instruction) Known() bool {
	_, known := command.Commands[strings.ToLower(i.Keyword)]
	return known
}

// Flag returns the value of a flag such as --from=VALUE, or "" if the instruction does not have that flag.
func (i Instruction) Flag(name string) string {
	for _, flag := range i.Flags {
		if value, found := strings.CutPrefix(flag, "--"+name+"="); found {
			return value
		}
	}
	return ""
}

// Frontend returns the image that the directive "# syntax=" names, or "" if there is no such directive.
func Frontend(text string) string {
	image, _, _, _ := parser.DetectSyntax([]byte(text))
	return image
}
