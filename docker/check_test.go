package docker

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/docker/hostimage"
)

// systemWith returns a file system with some programs.
func systemWith(t *testing.T, programs []string) []byte {
	t.Helper()

	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, name := range programs {
		err := w.WriteHeader(&tar.Header{Name: "./usr/bin/" + name, Size: int64(len(name))})
		if err == nil {
			_, err = io.WriteString(w, name)
		}

		if err != nil {
			t.Fatal(err)
		}
	}

	if err := w.Close(); err != nil {
		t.Fatal(err)
	}

	return b.Bytes()
}

// An engine gets the end of an archive only if the image has all essential programs.
func TestArchivesAreChecked(t *testing.T) {
	copied := func(archive []byte) ([]byte, error) {
		var out bytes.Buffer
		err := withEssentialCheck(func(to io.Writer) error {
			_, err := to.Write(archive)
			return err
		})(&out)
		return out.Bytes(), err
	}

	whole := systemWith(t, hostimage.Essential)
	if got, err := copied(whole); err != nil || !bytes.Equal(got, whole) {
		t.Errorf("a complete one: %d of %d bytes, %v", len(got), len(whole), err)
	}

	broken := systemWith(t,
		slices.DeleteFunc(slices.Clone(hostimage.Essential), func(p string) bool { return p == "ldconfig" }))
	got, err := copied(broken)
	if !errors.Is(err, hostimage.ErrIncomplete) ||
		!strings.HasSuffix(err.Error(), ": ldconfig") || len(got) > len(broken)-1024 {
		t.Errorf("without ldconfig: %d of %d bytes, %v", len(got), len(broken), err)
	}
}

// An image of this host's packages replaces the whole chain of images.
func TestPackagesOfAllLayers(t *testing.T) {
	got := MachineImage("", []string{"jq"}).With([]string{"bash", "vim"}).allPackages()
	if want := slices.Sorted(slices.Values(append([]string{"jq", "vim"}, hostimage.Minimal...))); !slices.Equal(got,
		want) {
		t.Errorf("%q, want %q", got, want)
	}
}
