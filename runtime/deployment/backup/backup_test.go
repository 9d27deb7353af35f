package backup

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

func TestEveryTruncationIsRefused(t *testing.T) {
	var out bytes.Buffer
	if err := Write(&out, Manifest{Application: "shop"}, fstest.MapFS{
		"files/shop/run": {Data: []byte("true")},
	}); err != nil {
		t.Fatal(err)
	}

	file := append(out.Bytes(), 0)
	for n := range len(file) + 1 {
		if _, err := Verify(bytes.NewReader(file[:n])); (err == nil) != (n == out.Len()) {
			t.Errorf("%d of %d bytes: %v", n, out.Len(), err)
		}
	}
}

func zip(t testing.TB, plain []byte) io.Reader {
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	if _, err := w.Write(plain); errors.Join(err, w.Close()) != nil {
		t.Fatal("compress:", err)
	}

	return &out
}

// crafted returns a tar archive with a manifest and empty entries.
func crafted(t testing.TB, manifest string, entries ...tar.Header) []byte {
	var out bytes.Buffer
	w := tar.NewWriter(&out)

	err := w.WriteHeader(&tar.Header{Name: manifestName, Size: int64(len(manifest))})
	_, failed := io.WriteString(w, manifest)
	for _, h := range entries {
		err = errors.Join(err, w.WriteHeader(&h))
	}

	if err = errors.Join(err, failed); err != nil {
		t.Fatal(err)
	}

	return out.Bytes()
}

func wrongArchives(t testing.TB) map[string][]byte {
	const valid = `{"format": 1, "application": "shop"}`
	return map[string][]byte{
		"it is no backup":     bytes.Repeat([]byte("text"), 200),
		"no backup of a":      crafted(t, `{"format": 1, "application": ".."}`),
		"has the format 2":    crafted(t, `{"format": 2, "application": []}`),
		`"../out" is no path`: crafted(t, valid, tar.Header{Name: "../out"}),
		"neither a file":      crafted(t, valid, tar.Header{Name: "up", Typeflag: tar.TypeSymlink, Linkname: ".."}),
		"exists":              crafted(t, valid, tar.Header{Name: "a"}, tar.Header{Name: "a"}),
		"at most":             crafted(t, valid, tar.Header{Name: "a", Size: maxBytes}),
		"checksums are wrong": crafted(t, valid, tar.Header{Name: sumsName}),
	}
}

// unpack holds that nothing is written beside the folder.
func unpack(t *testing.T, plain []byte) error {
	dir := t.TempDir()
	_, err := Unpack(zip(t, plain), dir)
	if tally, _ := os.ReadDir(filepath.Dir(dir)); len(tally) != 1 {
		t.Errorf("beside the folder: %v", tally)
	}

	return err
}

func TestWrongArchivesAreRefused(t *testing.T) {
	for want, plain := range wrongArchives(t) {
		t.Run("", func(t *testing.T) {
			if err := unpack(t, plain); !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("got %v, want %s", err, want)
			}
		})
	}
}

func FuzzUnpack(f *testing.F) {
	for _, plain := range wrongArchives(f) {
		f.Add(plain)
	}

	f.Fuzz(func(t *testing.T, plain []byte) {
		if unpack(t, plain) != nil {
			return
		}

		if _, err := Verify(zip(t, plain)); err != nil {
			t.Errorf("it is unpacked, but not valid: %v", err)
		}
	})
}
