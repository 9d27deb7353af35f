//go:build e2e

package docker_test

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/docker/hostimage"
	"github.com/roboconf/workbench/e2e"
)

// The host itself, if it is a Debian: all essential packages are copied.
func TestThisHost(t *testing.T) {
	t.Parallel()

	e2e.Debian.Require(t)

	h, err := hostimage.Open("/")
	if err != nil {
		t.Fatal(err)
	}

	packages, _ := h.Closure("bash")
	var b bytes.Buffer
	sum, err := h.Write(t.Context(), &b, packages, hostimage.Options{})
	if err != nil {
		t.Fatal(err)
	}

	var names []string
	for archive := tar.NewReader(&b); ; {
		entry, err := archive.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}

		name := strings.TrimSuffix(entry.Name, "/")
		if slices.Contains(names, name) {
			t.Fatalf("%s is there twice", name)
		}

		names = append(names, name)
	}

	for _, name := range []string{"usr/bin/bash", "usr/bin/dash", "usr/bin/sed", "usr/bin/awk", "etc/passwd"} {
		if !slices.Contains(names, name) {
			t.Errorf("%s is not in it", name)
		}
	}

	t.Logf("%d packages, %d files, %d MB, %d skipped", sum.Packages, sum.Files, sum.Bytes>>20, len(sum.Skipped))
}

func BenchmarkWrite(b *testing.B) {
	e2e.Debian.Require(b)

	h, err := hostimage.Open("/")
	if err != nil {
		b.Fatal(err)
	}

	packages, _ := h.Closure(hostimage.Minimal...)
	for b.Loop() {
		sum, err := h.Write(b.Context(), io.Discard, packages, hostimage.Options{})
		if err != nil {
			b.Fatal(err)
		}
		b.SetBytes(sum.Bytes)
	}
}
