package variables

import (
	"cmp"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/runtime/build"
	"github.com/roboconf/workbench/runtime/deployment"
)

const secretMask = "********"

// variableRow is a value of a variable, with the components that get it.
type variableRow struct {
	Name       string   `json:"name"`
	Value      string   `json:"value"`
	Secret     bool     `json:"secret"`
	Origin     string   `json:"origin"`
	Components []string `json:"components"`
}

// listCommand returns the command "config list", which prints each variable with its origin, and masks secrets. If the
// variables have mistakes, it still prints them, and then fails.
func listCommand(sc *scope) *cobra.Command {
	asJSON := false
	cmd := &cobra.Command{
		Use:   "list",
		Short: "Show each variable with its origin",
		Long: "Shows the variables that the next up or push gives to processes. Secrets, and\n" +
			"values that look like one, are masked.\n" +
			"Without --at, it shows the deployment that status shows, or else the lab. --site . always means the lab.",
		Example: "  roboconf config list --at prod",
		Args:    cli.ExactArgs(0),
		RunE: func(*cobra.Command, []string) error {
			if err := sc.chooseToRead(); err != nil {
				return err
			}

			if err := sc.load(); err != nil {
				return err
			}

			written, err := sc.readVariables()
			if err != nil {
				return err
			}

			list, mistakes := sc.listVariables(written)

			if asJSON {
				return cmp.Or(cli.WriteJSON(sc.streams.Out, groupIntoRows(list), "  "), mistakes)
			}

			return cmp.Or(sc.printRows(groupIntoRows(list)), mistakes)
		},
	}

	cmd.Flags().BoolVar(&asJSON, "json", false, "print JSON")
	return cmd
}

// listVariables returns the variables that the components of the scope get. See build.List.
func (sc *scope) listVariables(written config.Variables) ([]build.Variable, error) {
	source := trust.Folder(sc.dir)
	g := sc.template.App.Graph
	list, err := build.List(build.Request{
		Template:    sc.template,
		Source:      source,
		Project:     deployment.ProjectOf(source),
		Environment: sc.environment,
		Shell:       os.LookupEnv,
		Variables:   written,
	})

	return slices.DeleteFunc(list, func(v build.Variable) bool {
		return sc.component != "" && !slices.Contains(g.Supers(g.Component(v.Component)), g.Component(sc.component))
	}), err
}

// groupIntoRows merges the variables that differ only in their component, and masks secrets. It sorts list in place.
func groupIntoRows(list []build.Variable) []variableRow {
	slices.SortFunc(list, func(a, b build.Variable) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Component, b.Component))
	})

	type rowKey struct{ name, value, origin string }
	rows := []variableRow{}
	indexes := map[rowKey]int{}
	for _, v := range list {
		if v.Secret {
			v.Value = secretMask
		}

		key := rowKey{v.Name, v.Value, v.Origin}
		at, exists := indexes[key]
		if !exists {
			at = len(rows)
			indexes[key] = at
			rows = append(rows, variableRow{Name: v.Name, Value: v.Value, Secret: v.Secret, Origin: v.Origin})
		}

		rows[at].Components = append(rows[at].Components, v.Component)
	}
	return rows
}

func (sc *scope) printRows(rows []variableRow) error {
	if len(rows) == 0 {
		sc.streams.Print("no variable is set; to set one: %s", sc.selector().CommandWith("config set", "NAME=VALUE"))
		return nil
	}

	var cells [][]string
	for _, r := range rows {
		cells = append(cells, []string{r.Name, formatCell(r.Value), strings.Join(r.Components, ", "), r.Origin})
	}

	return sc.streams.Styles().Table(sc.streams.Out,
		sc.streams.Texts("NAME", "VALUE", "COMPONENTS", "ORIGIN"), cells, nil)
}

// formatCell returns a value on one line for a table. It quotes the value if necessary, and shortens a long one.
func formatCell(value string) string {
	const widest = 60
	hidden := func(r rune) bool { return !strconv.IsPrint(r) }
	if value == "" || value != strings.TrimSpace(value) || strings.ContainsFunc(value, hidden) {
		value = strconv.Quote(value)
	}

	if runes := []rune(value); len(runes) > widest {
		return string(runes[:widest-1]) + "…"
	}

	return value
}
