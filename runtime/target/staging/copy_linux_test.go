package staging

import (
	"bytes"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/target"
)

func script(args ...string) *exec.Cmd {
	return exec.Command("bash", append([]string{"-c", CopyScript, "bash"}, args...)...)
}

func shell(t *testing.T, dir, text string) string {
	t.Helper()

	cmd := exec.Command("bash", "-euc", text)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", text, err, out)
	}

	return string(out)
}

const describeTree = `find . -printf '%y %m %n %l %p\n' | sort; find . -type f -print0 | sort -z | xargs -0 sha256sum`

func TestTheLastPassMakesAnExactCopy(t *testing.T) {
	t.Parallel()

	from, to, lists := t.TempDir(), filepath.Join(t.TempDir(), "to"), t.TempDir()
	shell(t, from, `mkdir -m 750 dir gone; echo 1 >dir/kept; echo 2 >$'new\nline'; echo 3 >gone/file; echo 4 >changed
		ln dir/kept hard; ln -s nowhere soft; chmod 711 .`)
	if out, err := script("copy", string(Running), from, to, lists).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	before := shell(t, to, "stat -c '%i %z' dir/kept")
	shell(t, from, `rm -r gone; echo 5 >gone; echo 6 >changed; echo 7 >dir/added`)
	if out, err := script("copy", string(Verified), from, to, lists).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	if got, want := shell(t, to, describeTree), shell(t, from, describeTree); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if shell(t, to, "stat -c '%i %z' dir/kept") != before {
		t.Error("a file that has not changed was copied again")
	}
}

// record returns what the sender writes for a new receiver. between runs after the sender has listed the files.
func record(t *testing.T, mode Mode, from, wanted string, between func()) ([]byte, error) {
	t.Helper()

	cmd := script("send", string(mode), from)
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr, cmd.Start()); err != nil {
		t.Fatal(err)
	}

	first := make([]byte, 1)
	if _, err := io.ReadFull(out, first); err != nil {
		t.Fatal(err)
	}

	between()
	if _, err := io.WriteString(in, wanted); err != nil {
		t.Fatal(err)
	}

	rest, _ := io.ReadAll(out) // Wait reports a failure.
	return append(first, rest...), cmd.Wait()
}

func TestACopyThatIsCutOffFails(t *testing.T) {
	t.Parallel()

	from := t.TempDir()
	shell(t, from, "echo 1 >a; echo 2 >b")
	stream, err := record(t, Paused, from, "8\n./a\x00./b\x00", func() {})
	if err != nil {
		t.Fatal(err)
	}

	betweenFiles := bytes.LastIndex(stream, []byte("./PaxHeaders"))
	for length, succeeds := range map[int]bool{len(stream): true, betweenFiles: false, 10: false, 0: false} {
		receiver := script("receive", string(Paused), t.TempDir(), t.TempDir())
		receiver.Stdin = bytes.NewReader(stream[:length])
		if err := receiver.Run(); (err == nil) != succeeds {
			t.Errorf("with %d of %d bytes: %v", length, len(stream), err)
		}
	}
}

func TestAWriteDuringAVerifiedCopyFails(t *testing.T) {
	t.Parallel()

	from := t.TempDir()
	stream, err := record(t, Verified, from, "0\n", func() {
		if err := os.WriteFile(filepath.Join(from, "late"), nil, 0o600); err != nil {
			t.Error(err)
		}
	})

	if err == nil || bytes.HasSuffix(stream, []byte("complete\n")) {
		t.Errorf("the sender has ended with %v", err)
	}
}

// Backups of earlier releases have these names.
func TestPartsKeepTheirNames(t *testing.T) {
	volume := target.BackupPart{NamedVolume: target.NamedVolume{Path: "/db", Name: "data"}, Folder: "/srv"}
	want := target.Key{App: "/db", Scope: "data"}.Name(63)
	if got := PartDir(volume); got != want || !strings.HasPrefix(got, "db-data-") {
		t.Errorf("got %s, want %s", got, want)
	}
}
