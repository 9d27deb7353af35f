package deployment

import (
	"strings"
	"testing"
)

func TestExcerptKeepsTheError(t *testing.T) {
	for output, want := range map[string]string{
		"a|b":         "a|b",
		"a|1|2|3|4|5": "1|2|3|4|5",
		"throw new Error('x')|Error: x|  at y|1|2|3|4|5": "Error: x|…|1|2|3|4|5",
		"panic: x|goroutine 1|1|2|3|4|5":                 "panic: x|…|1|2|3|4|5",
		"KeyError: x|0|1|2|3|4|ValueError: y":            "1|2|3|4|ValueError: y",
	} {
		if got := strings.Join(outputExcerpt(strings.Split(output, "|")), "|"); got != want {
			t.Errorf("%s: %s, want %s", output, got, want)
		}
	}
}
