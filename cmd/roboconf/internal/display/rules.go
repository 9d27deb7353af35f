package display

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/status"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/tui/widget"
)

func clock(t time.Time) string { return t.Local().Format("15:04:05") }

func Rules(s cli.Streams, of appdir.Selector, a manager.Automation, running bool, now time.Time) error {
	if !running {
		fmt.Fprintln(s.Out, "the manager is not running, so no rule and no job runs: "+of.Apply()+" starts it")
	}
	if len(a.Rules) == 0 {
		fmt.Fprintln(s.Out, "there are no rules; see docs/reference/rules.md")
	}
	if a.Frozen {
		fmt.Fprintln(s.Out, "all rules are frozen; "+of.CommandWith("do", "thaw rules")+" lets them run again")
	}
	writeAlarms(s.Out, of, a.Alarms)
	err := errors.Join(
		writeColumns(s, "RULE EVENT COMMANDS SEEN RAN RESULT NEXT", ruleRows(a.Rules, now)),
		writeColumns(s, "JOB TIMES COMMAND RAN RESULT NEXT", jobRows(a.Jobs)),
		writeColumns(s, "PROBE COMPONENT MEASURES VALUE MIN MAX INSTANCES AGE HISTORY STATE", probeRows(a.Probes, now)),
	)
	for _, r := range a.Rules {
		if !r.Accepted && !r.Last.IsZero() {
			fmt.Fprintln(s.Out, of.Complete(observerHint(r)))
		}
	}
	for _, r := range a.Runs {
		text := "waits for its turn"
		if !r.Started.IsZero() {
			text = "runs for " + Ago(r.Started) + ": " + r.Line
		}
		if text += "; to end it: " + of.CommandWith("do", shellword.Join("cancel", r.ID)); !running {
			text = "waits for the manager"
		}
		fmt.Fprintf(s.Out, "%s, by %s, %s\n", r.Command, strings.TrimSpace(r.Origin+" "+r.By), text)
	}
	return err
}

// writeColumns writes a table without the columns that are empty in all rows. heads are separated by blanks.
func writeColumns(s cli.Streams, heads string, rows [][]string) error {
	var head []string
	shown := make([][]string, len(rows))
	for column, name := range strings.Fields(heads) {
		if slices.ContainsFunc(rows, func(row []string) bool { return row[column] != "" }) {
			head = append(head, name)
			for i, row := range rows {
				shown[i] = append(shown[i], cmp.Or(row[column], "-"))
			}
		}
	}
	return s.Styles().Table(s.Out, head, shown, func(row, column int) theme.Role {
		if head[column] == "RESULT" && shown[row][column] == string(manager.CommandFailed) {
			return theme.StateProblem
		}
		return theme.Text
	})
}

func ruleRows(rules []manager.RuleStatus, now time.Time) (rows [][]string) {
	for _, r := range rules {
		when, then := r.When(), strings.Join(r.Commands, ", ")
		if r.Scale != nil {
			when, then = r.Scale.Reading(), r.Scale.Size()
		}
		next := cmp.Or(strings.Join(r.Next(now, clock), "; "), "-")
		result := string(r.Result.Ending)
		if r.Observed {
			result = "dry run"
		}
		rows = append(rows, []string{r.Name, when, then, Ago(r.Event), Ago(r.Last), result, next})
	}
	return rows
}

func jobRows(jobs []manager.JobStatus) (rows [][]string) {
	for _, j := range jobs {
		next := "-"
		if j.Suspended {
			next = "suspended"
		} else if !j.Next.IsZero() {
			next = j.Next.Local().Format(time.DateTime)
		}
		rows = append(rows, []string{j.Name, j.Times, j.Command, Ago(j.Last), string(j.Result.Ending), next})
	}
	return rows
}

func probeRows(probes []manager.ProbeStatus, now time.Time) (rows [][]string) {
	const chartWidth = 15
	glyphs := theme.Choose(os.Getenv, true).Glyphs()
	for _, p := range probes {
		var quantity, least, most string
		if p.Event != "" {
			quantity = p.Quantity
		}
		if n := p.Numbers; n != nil && n.Count > 1 {
			least, most = status.Figure(n.Min), status.Figure(n.Max)
		}
		means, _ := p.Series(chartWidth, now)
		chart, _, _ := widget.Chart(glyphs, means, 1)
		rows = append(rows, []string{
			p.Name(), p.Component, quantity, fmt.Sprintf("%.30s", cmp.Or(p.Value(), "-")), least, most,
			strconv.Itoa(p.Instances), Ago(p.At), chart[0], strings.Join(p.Notes(), "; "),
		})
	}
	return rows
}
