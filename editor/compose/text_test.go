package compose

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model/textfile"
)

// Compose files in the encodings and line ends of Windows and old Macs result in the same application.
func TestFilesAsTheyAreSaved(t *testing.T) {
	clean := map[string]string{
		"compose.yaml": "# Café à l’étage\nname: shop\ninclude: [sub/compose.yaml]\nservices:\n  web:\n" +
			"    image: example/web:${TAG}\n    env_file: web.env\n    environment: {COLOUR: été}\n    scale: ${TAG}\n",
		".env":             "# été\nTAG=2\n",
		"sub/compose.yaml": "# été\nservices:\n  cache:\n    image: example/cache:1\n",
	}

	want := convert(t, clean, nil)
	if !strings.Contains(want["graph/Web/recipe.properties"], "env.COLOUR = été") || len(want) < 5 {
		t.Fatalf("the clean files are misread: %v", slices.Sorted(maps.Keys(want)))
	}

	for name, save := range map[string]func(string) []byte{
		"CRLF":              func(s string) []byte { return []byte(strings.ReplaceAll(s, "\n", "\r\n")) },
		"a byte-order mark": func(s string) []byte { return []byte("\uFEFF" + s) },
		"UTF-16":            as(textfile.Form{Encoding: textfile.UTF16LE}),
		"UTF-16 of others":  as(textfile.Form{Encoding: textfile.UTF16BE}),
		"Windows-1252":      as(textfile.Form{Encoding: textfile.Windows1252}),
		"an old Mac":        as(textfile.Form{OldMac: true}),
		"U+2028":            as(textfile.Form{Separator: '\u2028'}),
		"mixed line ends":   func(s string) []byte { return []byte(strings.Replace(s, "\n", "\r", 1)) },
	} {
		for file := range clean {
			t.Run(name+" "+file, func(t *testing.T) {
				if file == "sub/compose.yaml" && name == "Windows-1252" {
					_, err := ReadFrom(t.Context(), Source{
						Files: []string{
							filepath.Join(write(t, clean, map[string][]byte{file: save(clean[file])}), "compose.yaml"),
						},
					}, "")

					if err == nil ||
						!strings.Contains(err.Error(), filepath.FromSlash(file)+" is not saved as UTF-8; save it so") {
						t.Errorf("got %v", err)
					}

					return
				}

				if got := convert(t, clean, map[string][]byte{file: save(clean[file])}); !maps.Equal(got, want) {
					t.Errorf("another application: %v", got)
				}
			})
		}
	}

	for _, file := range []string{"compose.yaml", ".env", "sub/compose.yaml"} {
		dir := write(t, clean, map[string][]byte{file: []byte(clean[file] + "# \xCF\xF0\xE8\xE2\xE5\xF2\n")})
		_, err := ReadFrom(t.Context(), Source{Files: []string{filepath.Join(dir, "compose.yaml")}}, "")
		if err == nil || !strings.Contains(err.Error(), filepath.FromSlash(file)) ||
			!strings.Contains(err.Error(), "UTF-8") {
			t.Errorf("%s in an unknown encoding: %v", file, err)
		}
	}
}

// Endless expansion and very deep nesting are rejected at once, with the reason.
func TestWhatNestsTooDeepIsRefused(t *testing.T) {
	nested := func(n int, open, inner, end string) string {
		return strings.Repeat(open, n) + inner + strings.Repeat(end, n)
	}
	bomb := "x-a: &a0 [x, x, x, x, x, x, x, x, x]\n"
	for i := range 9 {
		bomb += fmt.Sprintf("x-%d: &a%d [%s]\n", i, i+1, strings.Repeat(fmt.Sprintf("*a%d, ", i), 9))
	}

	for text, want := range map[string]string{
		"services: {web: {image: '" + nested(50_000, "${A:-", "x", "}") +
			"'}}": "defaults in defaults, 50000 deep, and at most 50 are read",
		"services: {web: {image: x, x-y: " + nested(50_000, "[", "", "]") + "}}": "exceeded max depth of 10000",
		bomb + "services: {web: {image: x}}\n":                                   "excessive aliasing",
		"x-a: &a {b: *a}\nservices: {web: {image: x}}\n":                         "cycle",
	} {
		if _, err := read(t, text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %.300v, want %s", err, want)
		}
	}

	if _, err := read(t, "services: {web: {image: '"+nested(50, "${A:-", "x", "}")+"'}}"); err != nil {
		t.Errorf("50 defaults: %v", err)
	}
}

func as(form textfile.Form) func(string) []byte {
	return func(text string) []byte {
		data, _ := form.Encode(text)
		return data
	}
}

func write(t *testing.T, texts map[string]string, changed map[string][]byte) (dir string) {
	t.Helper()

	dir = t.TempDir()
	for name, text := range texts {
		data, other := changed[name]
		if !other {
			data = []byte(text)
		}

		file := filepath.Join(dir, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			t.Fatal(err)
		}

		if err := os.WriteFile(file, data, 0o600); err != nil {
			t.Fatal(err)
		}
	}

	return dir
}

func convert(t *testing.T, texts map[string]string, changed map[string][]byte) map[string]string {
	t.Helper()

	app, err := ReadFrom(t.Context(), Source{
		Files: []string{filepath.Join(write(t, texts, changed), "compose.yaml")},
	}, "")
	if err != nil {
		t.Fatal(err)
	}

	files := map[string]string{}
	for _, f := range app.Files {
		files[f.Name] = f.Text
	}

	return files
}
