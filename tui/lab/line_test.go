package lab

import (
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

func TestLineOf(t *testing.T) {
	for _, tt := range []struct {
		text, path, want string
		bad              bool
	}{
		{
			`time=2026-01-02T03:04:05.000Z level=INFO msg=pretend app=Lamp instance=/app1/tomcat operation=start run=1`,
			"/app1/tomcat",
			"pretend  operation=start  run=1",
			false,
		},
		{
			`time=2026-01-02T03:04:05.000Z level=WARN msg="the broker is \"away\"" error="dial: no"`,
			"/app1",
			`the broker is "away"  error="dial: no"`,
			true,
		},
		{`time=2026-01-02T03:04:05.000Z level=INFO msg=heard instance=/back/mysql`, "/app1", "heard", false},
		{"panic: runtime error", "/app1", "panic: runtime error", false},
		{"time=soon, they say", "/app1", "time=soon, they say", false},
		{"", "/app1", "", false},
	} {
		l := parseAgentLine("/app1", tt.text)
		if l.Path != tt.path || l.Text != tt.want || l.Bad != tt.bad {
			t.Errorf("%s: %+v", tt.text, l)
		}
		if strings.HasPrefix(tt.text, "time=2") && !l.Time.Equal(time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)) {
			t.Errorf("%s: said at %v", tt.text, l.Time)
		}
	}
}

func TestAPercentageGrowsInOneEntry(t *testing.T) {
	for text, want := range map[string]string{
		"installing packages: 21 %":         "installing packages",
		"keeping roboconf/machine:x: 40 MB": "keeping roboconf/machine:x",
		"pulling a:1: 3 of 40 MB":           "pulling a:1",
		"pulling 3 layers":                  "pulling 3 layers",
		"100%":                              "",
		"":                                  "",
	} {
		if got := stageOf(i18n.Raw(text)); got.String() != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}
