//go:build unix

package protocol

import (
	"path/filepath"
	"testing"
)

func TestURIsInvert(t *testing.T) {
	for _, path := range []string{"/", "/a/b c", "/é/%41#?", "/a+b", "/a:b"} {
		got, err := FileURI(path).Path()
		if err != nil || got != path {
			t.Errorf("%s is %s, which is %s %v", path, FileURI(path), got, err)
		}
	}
}

func TestURIsOfClients(t *testing.T) {
	for uri, want := range map[URI]string{
		"file:///a/b":          "/a/b",
		"file://localhost/a":   "/a",
		"file:///a%20b":        "/a b",
		"file:///a/../b/":      "/b",
		"file:///c%3A/Users/x": "C:/Users/x",
		"file:///C:/Users/x":   "C:/Users/x",
		"untitled:Untitled-1":  "",
		"file:relative":        "",
		"%":                    "",
		"":                     "",
	} {
		got, err := uri.Path()
		if got != want || (err == nil) != (want != "") {
			t.Errorf("%s is %q %v, want %q", uri, got, err, want)
		}
	}

	if got := FileURI(filepath.FromSlash("/x y/é/c++@home")); got != "file:///x%20y/%C3%A9/c%2B%2B%40home" {
		t.Error(got)
	}
}
