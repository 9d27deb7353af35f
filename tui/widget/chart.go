package widget

import (
	"math"
	"strings"

	"github.com/roboconf/workbench/tui/theme"
)

// Chart returns the lines of a bar chart, from the top, with one column for each value. The column of a NaN is empty.
// The axis goes from low to high and includes 0, so that noise does not look like a change.
func Chart(glyphs *theme.Glyphs, values []float64, height int) (lines []string, low, high float64) {
	for _, v := range values {
		if !math.IsNaN(v) {
			low = min(low, v)
			high = max(high, v)
		}
	}

	bars := []rune(" " + glyphs.Bars())
	steps := len(bars) - 1
	for below := height - 1; below >= 0; below-- {
		var line strings.Builder
		for _, v := range values {
			level := 1
			if size := high/2 - low/2; math.IsNaN(v) { // halves cannot overflow
				level = 0
			} else if size > 0 {
				level += int(math.Round((v/2 - low/2) / size * float64(height*steps-1)))
			}
			line.WriteRune(bars[min(max(level-below*steps, 0), steps)])
		}

		lines = append(lines, line.String())
	}

	return lines, low, high
}
