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
	"github.com/roboconf/workbench/internal/i18n"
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
	onlySecrets := false
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List the variables and where they come from",
		Long: "Lists the variables that your services get after the next up or deploy. Secrets, and values that " +
			"look like secrets, are masked.\n" +
			"Without -e, it uses the same deployment as status, or else this computer.",
		Example: "  roboconf config list -e prod",
		Args:    cli.ExactArgs(0),
		RunE: func(*cobra.Command, []string) error {
			if err := sc.loadToRead(); err != nil {
				return err
			}

			rows, mistakes := sc.readRows()
			if rows == nil {
				return mistakes
			}

			rows = slices.DeleteFunc(rows, func(r variableRow) bool { return onlySecrets && !r.Secret })
			if asJSON {
				return cmp.Or(cli.WriteJSON(sc.streams.Out, rows, "  "), mistakes)
			}

			err := sc.printRows(rows, onlySecrets)
			if !onlySecrets && cli.TerminalOf(sc.streams.Out) != nil { // docker compose config prints the services
				sc.streams.Notify("These are the variables. For the services, see: %s", "roboconf inspect")
			}

			return cmp.Or(err, mistakes)
		},
	}

	cmd.Flags().BoolVar(&onlySecrets, "secret", false, "list only the secrets")
	cli.JSONFlag(cmd, &asJSON)

	return cmd
}

// readRows returns the variables of the scope. It returns both rows and an error if the variables have mistakes, and no
// rows if their file cannot be read.
func (sc *scope) readRows() ([]variableRow, error) {
	written, err := sc.readVariables()
	if err != nil {
		return nil, err
	}

	list, mistakes := sc.listVariables(written)
	return groupIntoRows(list), mistakes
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

func (sc *scope) printRows(rows []variableRow, onlySecrets bool) error {
	if len(rows) == 0 && onlySecrets {
		sc.streams.Print("No secret is set. To set one, run: %s", sc.selector().CommandWith("config set", "--secret NAME"))
		return nil
	}

	if len(rows) == 0 {
		sc.streams.Print("No variable is set. To set one, run: %s", sc.selector().CommandWith("config set", "NAME=VALUE"))
		return nil
	}

	// In a pipe, the third column keeps the names of components, because scripts read them.
	heading := i18n.Text("COMPONENTS")
	namesOf := slices.Clone[[]string]
	if cli.TerminalOf(sc.streams.Out) != nil {
		heading, namesOf = "SERVICES", sc.serviceNames
	}

	var cells [][]string
	for _, r := range rows {
		cells = append(cells, []string{r.Name, formatCell(r.Value), strings.Join(namesOf(r.Components), ", "), r.Origin})
	}

	return sc.streams.Styles().Table(sc.streams.Out, sc.streams.Texts("NAME", "VALUE", heading, "ORIGIN"), cells, nil)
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
