package command

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/diag"
)

// Circles returns the instructions that close a cycle of scripts that execute each other (DEV-30). Run already reports
// a script that executes itself.
func Circles(results []*Result) (found []diag.Problem) {
	next := make(map[string][]string)
	for _, r := range results {
		for in := range r.executions() {
			if name := in.Command.Text; !slices.Contains(next[r.File.Command], name) {
				next[r.File.Command] = append(next[r.File.Command], name)
			}
		}
	}

	for _, r := range results {
		for in := range r.executions() {
			name := in.Command.Text
			if name == r.File.Command {
				continue
			}

			if way := findCycle(next, []string{r.File.Command, name}, make(map[string]bool)); way != nil {
				at := runner{Result: &Result{File: r.File}, line: logicalLine{first: in.Line}}
				found = append(found, *at.report(diag.CmdNastyLoopingCommand, in.Command,
					detail(diag.KindName, name), detail(diag.KindCycle, strings.Join(way, " -> "))))
			}
		}
	}

	return found
}

// findCycle follows the executions from the last script of a chain, and returns the chain up to the first script that
// repeats. It returns nil if there is no cycle. done holds the scripts that are known to have no cycle.
func findCycle(next map[string][]string, chain []string, done map[string]bool) []string {
	last := chain[len(chain)-1]
	for _, name := range next[last] {
		if slices.Contains(chain, name) {
			return append(slices.Clone(chain), name)
		}

		if !done[name] {
			if round := findCycle(next, append(slices.Clone(chain), name), done); round != nil {
				return round
			}
		}
	}

	done[last] = true
	return nil
}
