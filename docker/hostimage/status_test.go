package hostimage

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// hostWith returns the host of tiny with another status of its package base or tool, as dpkg has written it to a file.
func hostWith(t *testing.T, file, name, status string) *Host {
	t.Helper()

	root := tiny(t)

	dir := filepath.Join(root, "var/lib/dpkg")
	text, err := os.ReadFile(filepath.Join(dir, "status"))
	changed := regexp.MustCompile(`(?s)(Package: `+name+`\n.*?Status: )[^\n]*`).ReplaceAll(text, []byte("${1}"+status))
	err = errors.Join(err, os.Mkdir(filepath.Join(dir, "updates"), 0o755),
		os.WriteFile(filepath.Join(dir, file), changed, 0o644))
	if err != nil {
		t.Fatal(err)
	}

	h, err := Open(root)
	if err != nil {
		t.Fatal(err)
	}

	return h
}

func TestPackagesWithTriggersAreInstalled(t *testing.T) {
	for _, status := range []string{
		"install ok triggers-pending\nTriggers-Pending: ldconfig",
		"install ok triggers-awaited\nConfig-Version: 1\nTriggers-Awaited: doc",
	} {
		h := hostWith(t, "status", "base", status)
		packages, _ := h.Closure()
		var b bytes.Buffer
		if _, err := h.Write(t.Context(), &b, packages, Options{}); err != nil {
			t.Fatal(err)
		}

		_, content := unpack(t, &b)
		const want = "Package: base\nEssential: yes\nStatus: install ok installed\nArchitecture: amd64\n"
		if got := content["var/lib/dpkg/status"]; !h.Installed("base") || !strings.HasPrefix(got, want) {
			t.Errorf("%q: the image has the packages %q:\n%s", status, packages, got)
		}
	}
}

func TestHalfInstalledPackagesAreRefused(t *testing.T) {
	for _, c := range []struct{ file, name, status, want string }{
		{"status", "base", "install ok half-configured", "base is half-configured"}, // essential
		{"status", "tool", "install ok unpacked", "tool is unpacked"},               // a dependency
		{"updates/0001", "tool", "install reinstreq half-installed", "tool is half-installed"},
		{"updates/tmp.i", "tool", "install ok unpacked", ""},
		{"status", "doc", "install ok unpacked", ""}, // not needed
	} {
		h := hostWith(t, c.file, c.name, c.status)
		packages, _ := h.Closure()
		_, err := h.Write(t.Context(), io.Discard, packages, Options{})
		if (c.want == "" && err != nil) ||
			(c.want != "" && (!errors.Is(err, ErrUnfinished) || !strings.Contains(err.Error(), c.want))) {
			t.Errorf("%s in %s is %s: %v", c.name, c.file, c.status, err)
		}
	}
}
