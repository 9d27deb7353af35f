package outputlog

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
)

// pausedReader streams a log that gets many lines while its reader pauses at the first one. It returns how many the
// reader got, and how many it was told to have missed.
func pausedReader(t *testing.T, limit int64, count int) (got, skipped uint64) {
	t.Helper()

	b, err := Open(filepath.Join(t.TempDir(), "log"), limit)
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()

	b.Add(piece("first", "/a", "line", 0))
	complete := errors.New("complete")
	err = b.Stream(t.Context(), Cursor{}, func(l api.LogLine) error {
		got++
		if got == 1 {
			for n := range count / 100 {
				b.Add(piece(fmt.Sprint(n), "/a", strings.Repeat("line\n", 100), 0))
			}
			b.Sync()
		}

		skipped += l.Skipped
		if l.Seq != got+skipped {
			t.Fatalf("line %d follows %d lines and %d skipped ones", l.Seq, got-1, skipped)
		}

		if l.Seq > uint64(count) {
			return complete
		}

		return nil
	})
	if !errors.Is(err, complete) {
		t.Fatal(err)
	}

	return got, skipped
}

func TestReaderThatPausesLosesNothing(t *testing.T) {
	if got, skipped := pausedReader(t, 0, 3*queueSize/100*100); skipped != 0 {
		t.Errorf("%d lines, %d skipped", got, skipped)
	}
}

func TestDroppedLinesAreCounted(t *testing.T) {
	if got, skipped := pausedReader(t, 50_000, 3*queueSize/100*100); skipped == 0 {
		t.Errorf("%d lines, none skipped", got)
	}
}

func TestNumbersContinueInTheNextProcess(t *testing.T) {
	file := filepath.Join(t.TempDir(), "log")
	unnumbered := `{"path":"/a","text":"one"}` + "\n" + `{"path":"/a","text":"two"}` + "\n"
	if err := os.WriteFile(file, []byte(unnumbered), 0o600); err != nil {
		t.Fatal(err)
	}

	for _, text := range []string{"three", "four"} {
		b, err := Open(file, 0)
		if err != nil {
			t.Fatal(err)
		}
		b.Add(piece(text, "/a", text, 0))
		b.Close()
	}

	var got []api.LogLine
	c := Cursor{After: 1}
	err := c.Read(file, func(l api.LogLine) error {
		got = append(got, l)
		return nil
	})

	if err != nil || texts(got) != "/a:two /a:three /a:four " || c.After != 4 {
		t.Errorf("%q up to %d, %v", texts(got), c.After, err)
	}
}
