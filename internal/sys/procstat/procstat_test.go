package procstat

import (
	"errors"
	"io/fs"
	"os"
	"runtime"
	"testing"
	"time"
)

// afterName has the fields 3 to 52 of a process.
const afterName = " S 1 8 9 0 -1 4194560 0 0 0 0 150 50 30 10 20 0 3 0 4711 1000 256 18446744073709551615" +
	" 0 0 0 0 0 0 2 0 16385 0 0 0 17 0 0 0 0 0 0 0 0 0 0 0 0 0 768\n"

func TestParseAcceptsAnyName(t *testing.T) {
	for _, name := range []string{"sh", "", "a b", "a ) b) (c", ") Z 1 2 3", "a\nb"} {
		want := Stat{
			PID: 7, Parent: 1, Group: 8, Session: 9, Name: name, State: 'S', StartTime: "4711", Threads: 3,
			ResidentPages: 256, CPUTime: 2 * time.Second, ChildCPUTime: 400 * time.Millisecond,
			BlockedSignals: 2, CaughtSignals: 16385, ExitStatus: 768,
		}
		if got, err := parse(7, "7 ("+name+")"+afterName); err != nil || got != want {
			t.Errorf("got %+v, %v\nwant %+v", got, err, want)
		}
	}
}

func TestParseDeadProcessWithFewFields(t *testing.T) {
	got, err := parse(7, "7 (x) X 0 -1 -1 0 -1 0 0 0 0 0 0 0 0 0 20 0 0 0 4711")
	if want := (Stat{PID: 7, Name: "x", State: 'X', StartTime: "4711"}); err != nil || got != want {
		t.Errorf("got %+v, %v\nwant %+v", got, err, want)
	}

	if !got.HasExited() {
		t.Error("a dead process has not exited")
	}
}

func TestParseRefusesOtherTexts(t *testing.T) {
	for _, text := range []string{"", "7 (x", "7 (x) Z 1", "7 x)" + afterName, "7 )x(" + afterName} {
		if got, err := parse(7, text); !errors.Is(err, errFormat) {
			t.Errorf("%q: got %+v, %v, want %v", text, got, err, errFormat)
		}
	}
}

func TestRead(t *testing.T) {
	if _, err := Read(-1); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a missing process: got %v, want %v", err, fs.ErrNotExist)
	}

	if runtime.GOOS != "linux" {
		return
	}

	got, err := Read(os.Getpid())
	if err != nil {
		t.Fatal(err)
	}

	if got.PID != os.Getpid() || got.Parent != os.Getppid() || got.HasExited() {
		t.Errorf("got %+v, want the running process %d with the parent %d", got, os.Getpid(), os.Getppid())
	}
}

func FuzzParse(f *testing.F) {
	f.Add("7 (sh)" + afterName)
	f.Add("7 (a ) b) (c) S 1 7 7 0 -1 4194560 0 0 0 0 0 0 0 0 20 0 1 0 4711 0 0")
	f.Add("7 (x")

	f.Fuzz(func(t *testing.T, text string) {
		got, err := parse(7, text)
		if err == nil && (got.StartTime == "" || got.Session < 0) {
			t.Errorf("got %+v, want a start time and no negative session", got)
		}
	})
}
