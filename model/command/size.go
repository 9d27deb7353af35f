package command

import (
	"strconv"

	"github.com/roboconf/workbench/model/diag"
)

// MaxInstructions limits the instructions of one run, including repetitions and the instructions of the commands that
// it executes.
const MaxInstructions = 100_000

// Oversized returns for each script the instruction with which its run would have more than MaxInstructions.
func Oversized(results []*Result) (found []diag.Problem) {
	s := sizes{results: map[string]*Result{}, known: map[*Result]int{}}
	for _, r := range results {
		s.results[r.File.Command] = r
	}

	for _, r := range results {
		if _, in := s.count(r); in != nil {
			at := runner{Result: &Result{File: r.File}, line: line{first: in.Line}}
			limit := detail(diag.KindExpected, strconv.Itoa(MaxInstructions))
			found = append(found, *at.report(diag.XCmdTooManyInstructions, Part{}, limit))
		}
	}

	return found
}

// sizes counts the instructions of each command once.
type sizes struct {
	results map[string]*Result
	known   map[*Result]int
}

// count adds up the instructions of a script until they pass the limit. It also returns the instruction that passes the
// limit, or nil if none does.
func (s sizes) count(r *Result) (sum int, excess *Instruction) {
	for _, in := range r.Instructions {
		sum++
		if called := s.results[in.Command.Text]; called != nil && !in.Disabled {
			if _, counted := s.known[called]; !counted {
				s.known[called] = 0 // This ends a cycle, which Circles reports.
				s.known[called], _ = s.count(called)
			}
			sum += s.known[called]
		}

		if sum > MaxInstructions {
			return sum, in
		}
	}

	return sum, nil
}
