package course

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/model/syntax"
)

var (
	codePattern = regexp.MustCompile("(?s)```\n(.*?)```|`([^`]+)`")
	// instanceProperty matches the properties of instances that the lessons quote.
	instanceProperty = regexp.MustCompile(`^(name|count|for):`)
	pythonMenuLine   = regexp.MustCompile(`^"[^"]+": \d+,$`)
)

// mistakesIn parses a piece of code of a lesson. It returns false if the code is in none of the known languages, as a
// name or a key is.
func mistakesIn(code string) (mistakes string, known bool) {
	begins := func(pattern string) bool { return regexp.MustCompile(`^(` + pattern + `)`).MatchString(code) }

	var problems []diag.Problem
	switch {
	case strings.Contains(code, "{"):
		return syntaxMistakes(code), true
	case strings.HasSuffix(code, ";") && instanceProperty.MatchString(code):
		return syntaxMistakes("instance of VM {\n" + code + "\n}\n"), true
	case strings.HasSuffix(code, ";"):
		return syntaxMistakes("VM {\n" + code + "\n}\n"), true
	case begins(`rule "|scale `):
		problems = rule.Parse("rules.autonomic/lesson.drl", code).Problems
	case begins(`define `):
		problems = command.Parse("commands/lesson.commands", "lesson", code).Problems
	case begins(`at least |surge |canary `):
		problems = rollout.Parse("application.rollout", code).Problems
	default:
		return "", pythonMenuLine.MatchString(code)
	}

	if diag.Has(problems, diag.Severe) || diag.Has(problems, diag.Warning) {
		return fmt.Sprint(problems), true
	}

	return "", true
}

func syntaxMistakes(code string) string {
	if errs := syntax.Parse(code).Errors(); len(errs) > 0 {
		return fmt.Sprint(errs)
	}
	return ""
}

// A student can type the code of a task or a hint exactly as it is shown.
func TestCodeInLessonsParses(t *testing.T) {
	for _, wrong := range []string{"instance of TYPE { name: ...; }", "scale Server", "at least two", "installer target;"} {
		if mistakes, _ := mistakesIn(wrong); mistakes == "" {
			t.Errorf("the test accepts %q", wrong)
		}
	}

	each(t, func(t *testing.T, e *Exercise) {
		for _, text := range e.Texts {
			all := strings.Join(append(text.Hints[:], text.Body, text.After), "\n")
			for _, match := range codePattern.FindAllStringSubmatch(all, -1) {
				block, inline := match[1], match[2]
				code := strings.TrimSpace(block + inline)

				if mistakes, known := mistakesIn(code); mistakes != "" {
					t.Errorf("%q does not parse: %s", code, mistakes)
				} else if block != "" && !known {
					t.Errorf("no parser has checked the block %q", code)
				}
			}
		}
	})
}
