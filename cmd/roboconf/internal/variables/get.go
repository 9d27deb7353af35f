package variables

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/internal/i18n"
)

// getCommand returns the command "config get", which prints the value of one variable, unless it is a secret.
func getCommand(sc *scope) *cobra.Command {
	asJSON := false
	cmd := &cobra.Command{
		Use:     "get NAME",
		Short:   "Print the value of a variable",
		Long:    "Prints the value that your program gets after the next up or deploy. It never prints a secret.",
		Example: "  roboconf config get MODE -e prod",
		Args:    cli.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			if err := sc.loadToRead(); err != nil {
				return err
			}

			rows, err := sc.readRows()
			if err != nil {
				return err
			}

			row, err := sc.findRow(rows, args[0])
			if err != nil {
				return err
			}

			if asJSON {
				return cli.WriteJSON(sc.streams.Out, row, "  ")
			}

			_, err = fmt.Fprintln(sc.streams.Out, row.Value)
			return err
		},
	}

	cli.JSONFlag(cmd, &asJSON)
	return cmd
}

// findRow returns the row of a variable that has one value, which is not a secret.
func (sc *scope) findRow(rows []variableRow, name string) (variableRow, error) {
	rows = slices.DeleteFunc(rows, func(r variableRow) bool { return r.Name != name })

	switch {
	case len(rows) == 0:
		return variableRow{}, i18n.Errorf("%s is not set; to see all variables, run: %s", name,
			sc.selector().CommandWith("config", "list"))
	case slices.ContainsFunc(rows, func(r variableRow) bool { return r.Secret }):
		return variableRow{}, i18n.Errorf("%s is a secret, so its value is not shown", name)
	}

	found := rows[0]
	for _, r := range rows[1:] {
		if r.Value != found.Value {
			return variableRow{}, i18n.Errorf("%s differs between services; choose one, as in --service %s", name,
				sc.serviceNames(found.Components)[0])
		}

		found.Components = append(found.Components, r.Components...)
	}

	return found, nil
}
