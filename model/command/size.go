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
	s := instructionCounter{results: map[string]*Result{}, countByResult: map[*Result]int{}}
	for _, r := range results {
		s.results[r.File.Command] = r
	}

	for _, r := range results {
		if _, in := s.count(r); in != nil {
			at := runner{Result: &Result{File: r.File}, line: logicalLine{first: in.Line}}
			limit := detail(diag.KindExpected, strconv.Itoa(MaxInstructions))
			found = append(found, *at.report(diag.XCmdTooManyInstructions, Part{}, limit))
		}
	}

	return found
}

// instructionCounter counts the instructions of each command once.
type instructionCounter struct {
	results       map[string]*Result
	countByResult map[*Result]int
}

// count adds up the instructions of a script until they pass the limit. It also returns the instruction that passes the
// limit, or nil if none does.
func (s instructionCounter) count(r *Result) (sum int, excess *Instruction) {
	for _, in := range r.Instructions {
		sum++
		if called := s.results[in.Command.Text]; called != nil && !in.Disabled {
			if _, counted := s.countByResult[called]; !counted {
				s.countByResult[called] = 0 // This ends a cycle, which Circles reports.
				s.countByResult[called], _ = s.count(called)
			}
			sum += s.countByResult[called]
		}

		if sum > MaxInstructions {
			return sum, in
		}
	}

	return sum, nil
}
