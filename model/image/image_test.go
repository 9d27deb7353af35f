package image

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model"
)

func TestParsePorts(t *testing.T) {
	for text, want := range map[string]string{
		"80":                  "0:80",
		"8080:80":             "8080:80",
		"53:53/udp":           "53:53/udp",
		"0.0.0.0:8080:80":     "0.0.0.0:8080:80",
		"127.0.0.1::80":       "127.0.0.1:0:80",
		"[::1]:8080:80":       "[::1]:8080:80",
		"6005-6015:80":        "6005-6015:80",
		"3000-3001":           "0:3000 0:3001",
		"9090-9091:8080-8081": "9090:8080 9091:8081",
		"":                    "",
		"0":                   "",
		"http":                "",
		"70000:80":            "",
		"9090:8080-8081":      "",
		"90-80:80":            "",
		"1-5000":              "",
		"80:80/icmp":          "",
	} {
		if got, err := ParsePorts(text); strings.Join(got, " ") != want || (err == nil) != (want != "") {
			t.Errorf("%q: %q, %v; want %q", text, got, err, want)
		}
	}
}

func TestParseVolume(t *testing.T) {
	for text, want := range map[string]Volume{
		"/app/node_modules/":   {Target: "/app/node_modules"},
		"data:/var/lib/db":     {Kind: Named, Source: "data", Target: "/var/lib/db"},
		"data:/db:ro,nocopy":   {Kind: Named, Source: "data", Target: "/db", ReadOnly: true, NoCopy: true},
		".:/app:cached":        {Kind: Bind, Source: ".", Target: "/app"},
		"~/my files:/files:ro": {Kind: Bind, Source: "~/my files", Target: "/files", ReadOnly: true},
		"data":                 {},
		"a/b:/app":             {},
		":/app":                {},
		".:app":                {},
		".:/":                  {},
		".:/app:readonly":      {},
		"a:/b:ro:rw":           {},
	} {
		if got, err := ParseVolume(text); got != want || (err == nil) != (want != Volume{}) {
			t.Errorf("%q: %+v, %v; want %+v", text, got, err, want)
		}
	}
}

func TestParseWeb(t *testing.T) {
	for text, want := range map[string]string{
		"8000": "8000 /", "80/": "80 /", "8000/health?deep=1": "8000 /health?deep=1",
		"": "", "0": "", "70000": "", "/health": "", "8000:8000": "", "8000/a b": "", "8000/%zz": "", "8000/a\r\n": "",
	} {
		port, path, err := ParseWeb(text)
		if got := fmt.Sprint(port, " ", path); (err == nil) != (want != "") || (err == nil && got != want) {
			t.Errorf("%q: %q, %v; want %q", text, got, err, want)
		}
	}
}

func TestItems(t *testing.T) {
	for text, want := range map[string][]string{
		"": nil, "a, b ,": {"a", "b"}, `["a,b", "c"]`: {"a,b", "c"}, "[::1]:80:80, 81": {"[::1]:80:80", "81"},
	} {
		if got := Items(text); !slices.Equal(got, want) {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, seed := range []string{"[::1]:9090-9091:8080-8081/udp", "./src:/app:ro,z", `["a", "b"]`} {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, text string) {
		ports, _ := ParsePorts(text)
		for _, item := range ports {
			if _, err := model.ParsePublishedPort(item); err != nil {
				t.Errorf("%q gives %q, which %v", text, item, err)
			}
		}

		if v, err := ParseVolume(text); err == nil &&
			(!path.IsAbs(v.Target) || (v.Source == "") != (v.Kind == Anonymous)) {
			t.Errorf("%q gives %s", text, fmt.Sprint(v))
		}

		if port, path, err := ParseWeb(text); err == nil && (port == 0 || strings.ContainsAny(path, " \r\n")) {
			t.Errorf("%q gives %d and %q", text, port, path)
		}

		Items(text)
	})
}
