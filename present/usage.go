package present

import (
	"fmt"
	"strconv"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/status"
)

// Address returns the address at which HTTP clients reach an application, or "" if no machine publishes a port.
func Address(statuses []status.Status, machines map[string]api.MachineFacts) string {
	var endpoints []string
	for _, s := range statuses {
		if s.Machine && s.State != lifecycle.NotDeployed {
			endpoints = append(endpoints, machines[s.Path].Endpoints...)
		}
	}
	return api.MainEndpoint(endpoints)
}

// NoFigure stands for a measurement that is not known.
const NoFigure = "-"

// FigureCells are measurements, formatted in at most five characters each.
type FigureCells struct{ CPU, Memory, Requests, Errors string }

// Figures formats measurements as the cells of a table.
func Figures(f api.Figures) FigureCells {
	c := FigureCells{NoFigure, NoFigure, NoFigure, NoFigure}
	if l := f.Load; l != nil {
		c.CPU = fmt.Sprintf("%d%%", (l.MilliCPU+5)/10)
		c.Memory = formatScaled(l.Memory, 1024, "KMGTPE")
	}

	if t := f.Traffic; t != nil {
		c.Requests = ShortCount(t.Requests)
		c.Errors = ShortCount(t.Errors)
	}

	return c
}

// ShortCount returns a number in at most four characters, such as 1.2k.
func ShortCount(n int64) string { return formatScaled(n, 1000, "kMGTPE") }

// formatScaled formats a number with a unit prefix. step is the factor between two of the prefixes in units.
func formatScaled(n int64, step float64, units string) string {
	if n < 1000 {
		return strconv.FormatInt(n, 10)
	}

	value := float64(n) / step
	for ; value >= 999.5; value /= step {
		units = units[1:]
	}

	if value < 9.95 {
		return fmt.Sprintf("%.1f%c", value, units[0])
	}

	return fmt.Sprintf("%.0f%c", value, units[0])
}
