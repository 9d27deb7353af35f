//go:build unix

package agentd

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

func TestTempDirIsMadeAgain(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "tmp")
	const mode = fs.ModeDir | fs.ModeSticky | 0o777
	if err := errors.Join(os.Mkdir(dir, 0o700), os.Chmod(dir, mode)); err != nil {
		t.Fatal(err)
	}

	keep := tempDirKeeper([]string{"TMPDIR=" + dir})
	if err := errors.Join(keep(), os.Remove(dir), keep()); err != nil {
		t.Fatal(err)
	}

	if info, err := os.Stat(dir); err != nil || info.Mode() != mode {
		t.Errorf("the folder is %v, %v", info, err)
	}

	if err := errors.Join(os.Remove(dir), os.Symlink(t.TempDir(), dir)); err != nil {
		t.Fatal(err)
	}

	if keep() == nil {
		t.Error("a link in the place of the folder is accepted")
	}

	if err := tempDirKeeper(nil)(); err != nil {
		t.Errorf("without TMPDIR: %v", err)
	}
}
