//go:build unix

package remote

import (
	"os"
	"path/filepath"
	"testing"
)

// A gateway may still answer a request while its client closes the connection.
func TestOutputAfterCloseIsNoError(t *testing.T) {
	dir := t.TempDir()
	const ssh = "#!/bin/sh\nread -r line\nprintf '" + outputMark + "late'\n"
	if err := os.WriteFile(filepath.Join(dir, "ssh"), []byte(ssh), 0o700); err != nil {
		t.Fatal(err)
	}

	t.Setenv("PATH", dir)

	conn, wait, err := (&Connection{new(sshRunner)}).Dial("program")
	if err != nil {
		t.Fatal(err)
	}

	_ = conn.Close() // a pipe never fails to

	if err := wait(); err != nil {
		t.Error(err)
	}
}
