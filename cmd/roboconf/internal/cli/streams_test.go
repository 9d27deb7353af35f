package cli

import (
	"os"
	"path/filepath"
	"testing"
)

func TestColorsAreForTerminalsOfPeopleWhoWantThem(t *testing.T) {
	terminal, err := os.Open(os.DevNull) // a device of characters, as a terminal is
	if err != nil {
		t.Fatal(err)
	}
	defer terminal.Close()

	file, err := os.Create(filepath.Join(t.TempDir(), "out"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()

	for _, c := range []struct {
		name string
		f    *os.File
		env  map[string]string
		want bool
	}{
		{"a terminal", terminal, nil, true},
		{"a file", file, nil, false},
		{"NO_COLOR", terminal, map[string]string{"NO_COLOR": "1"}, false},
		{"dumb", terminal, map[string]string{"TERM": "dumb"}, false},
	} {
		if got := supportsColor(c.f, func(name string) string { return c.env[name] }); got != c.want {
			t.Errorf("%s: %v", c.name, got)
		}
	}
}
