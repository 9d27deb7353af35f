package samples

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/catalogue"
	"github.com/roboconf/workbench/internal/testing/golden"
	"github.com/roboconf/workbench/model/packages"
)

// A sample has the packages of this program, so that add and upgrade accept its copies. TestSamplesHaveNoFinding
// compares their files with the lock file.
func TestSamplesHaveTheBuiltinPackages(t *testing.T) {
	each(t, func(t *testing.T, s Sample) {
		text, err := fs.ReadFile(s.FS, packages.LockFile)
		if errors.Is(err, fs.ErrNotExist) {
			return
		}

		lock, err := packages.ParseLock(string(text))
		if err != nil {
			t.Fatal(err)
		}

		for _, l := range lock {
			switch p := catalogue.Find(l.Name); {
			case p == nil:
				t.Errorf("%s is no built-in package", l.Name)
			case golden.Updating():
				lock = lock.With(p.Locked())
				vendor(t, s.Name, p, lock)
			case p.Locked() != l:
				t.Errorf("%s differs from the built-in package: run go test ./samples -update", l.Name)
			}
		}
	})
}

// vendor writes a package and the lock file into the folder of a sample.
func vendor(t *testing.T, sample string, p *catalogue.Package, lock packages.Lock) {
	t.Helper()
	dir := filepath.Join(sample, packages.Dir, p.Name)
	err := errors.Join(os.RemoveAll(dir), os.CopyFS(dir, p.InstalledFiles()),
		os.WriteFile(filepath.Join(sample, packages.LockFile), []byte(lock.String()), 0o644))
	if err != nil {
		t.Fatal(err)
	}
}
