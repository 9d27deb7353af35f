package progress

import (
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/theme"
)

func plainLayout(isASCII bool) Layout {
	return Layout{
		NameWidth: 6,
		ASCII:     isASCII,
		Translate: i18n.Text.String,
		Paint:     func(_ theme.Role, text string) string { return text },
	}
}

func TestLine(t *testing.T) {
	tests := []struct {
		row         Row
		want, ascii string // ascii is only the sign
	}{
		{Row{"web", Waiting, "waiting", 0}, "  · web     waiting", "."},
		{Row{"web", Working, "updating", 0}, "  ⠋ web     updating", "|"},
		{Row{"web", Working, "updating", 11 * FrameInterval}, "  ⠙ web     updating        1.1s", `\`},
		{Row{"worker", Done, "running", 12 * time.Second}, "  ✔ worker  running          12s", "+"},
		{Row{"数据", Done, "running", 65 * time.Second}, "  ✔ 数据    running        1m05s", "+"},
		{Row{"postgresql", Done, "running", time.Second}, "  ✔ postgresql  running     1.0s", "+"},
		{Row{"web", Failed, "exited with code 1", time.Second}, "  ✘ web     exited with code 1  1.0s", "x"},
		{Row{"web", Skipped, "not updated", 0}, "  - web     not updated", "-"},
		{Row{"web", Attention, "stopped", 0}, "  ! web     stopped", "!"},
	}

	for _, test := range tests {
		if got := plainLayout(false).Line(test.row, 0); got != test.want {
			t.Errorf("got %q, want %q", got, test.want)
		}

		want := "  " + test.ascii + string([]rune(test.want)[3:])
		if got := plainLayout(true).Line(test.row, 0); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// A line that wraps could not be erased.
func TestLineLeavesTheLastColumnEmpty(t *testing.T) {
	row := Row{"数据库", Working, "[2/3] RUN pip install -r requirements.txt", 3 * time.Second}
	whole := plainLayout(false).Line(row, 0)

	for width := 5; width <= 80; width++ {
		line := plainLayout(false).Line(row, width)
		if cell.Width(line) >= width || (line == whole) != (cell.Width(whole) < width) {
			t.Errorf("%d columns: got %q", width, line)
		}
	}
}

func TestFormatDuration(t *testing.T) {
	for d, want := range map[time.Duration]string{
		time.Millisecond:         " 0.0s",
		9949 * time.Millisecond:  " 9.9s",
		9950 * time.Millisecond:  "  10s",
		59999 * time.Millisecond: "  59s",
		time.Minute:              "1m00s",
		75 * time.Minute:         "75m00s",
	} {
		if got := formatDuration(d); got != want {
			t.Errorf("%s: got %q, want %q", d, got, want)
		}
	}
}
