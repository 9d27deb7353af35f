package openfiles

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
)

const childVariable = "OPENFILES_TEST_CHILD"

// TestMain prints the limit that a program gets after Raise, if the test binary runs as a child of the test.
func TestMain(m *testing.M) {
	if os.Getenv(childVariable) == "" {
		os.Exit(m.Run())
	}

	Raise()

	out, err := exec.Command("sh", "-c", "ulimit -S -n").Output()
	if err != nil {
		os.Exit(1)
	}

	fmt.Print(string(out))
}

func TestProgramsGetEnoughOpenFiles(t *testing.T) {
	var own syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &own); err != nil {
		t.Fatal(err)
	}

	high := min(own.Max, 2*Wanted)
	low := min(own.Max, 4096)

	for name, c := range map[string]struct {
		soft, hard uint64
		keep       string
		want       uint64
	}{
		"a low limit":         {soft: 256, hard: high, want: min(Wanted, high)},
		"a low hard limit":    {soft: 256, hard: low, want: low},
		"a high limit":        {soft: high, hard: high, want: high},
		"the user has set it": {soft: 256, hard: high, keep: "true", want: 256},
	} {
		script := fmt.Sprintf(`ulimit -S -n %d && ulimit -H -n %d && exec "$0"`, c.soft, c.hard)
		child := exec.CommandContext(t.Context(), "sh", "-c", script, os.Args[0])
		child.Env = append(os.Environ(), childVariable+"=1", KeepVariable+"="+c.keep)

		out, err := child.CombinedOutput()
		if got := strings.TrimSpace(string(out)); err != nil || got != fmt.Sprint(c.want) {
			t.Errorf("%s: the limit is %s (%v), want %d", name, got, err, c.want)
		}
	}
}
