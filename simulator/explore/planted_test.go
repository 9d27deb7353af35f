package explore

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/model"
)

// planted is an application with a mistake, and its sound twin. See testdata/planted/README.md.
type planted struct {
	kind         Kind
	wrong, sound *model.Application
}

func readArchive(t *testing.T, file string) (header string, own, mended files) {
	t.Helper()

	a, err := txtar.ParseFile(file)
	if err != nil {
		t.Fatal(err)
	}

	own = files{}
	mended = files{}
	for _, f := range a.Files {
		if name, ok := strings.CutPrefix(f.Name, "mended/"); ok {
			mended[name] = string(f.Data)
		} else {
			own[name] = string(f.Data)
		}
	}

	return string(a.Comment), own, mended
}

func readPlanted(t *testing.T, file string) planted {
	header, own, mended := readArchive(t, file)
	value := func(key string) string {
		return regexp.MustCompile(`(?m)^` + key + `: *(\S+)`).FindStringSubmatch(header)[1]
	}
	_, base, _ := readArchive(t, "testdata/planted/base/"+value("base")+".txtar")

	return planted{Kind(value("kind")), appOf(base, own), appOf(base, own, mended)}
}

// Each mistake is found with a short story, which passes without it. No directed story fails in the twins.
func TestPlanted(t *testing.T) {
	all, _ := filepath.Glob("testdata/planted/*.txtar")
	if len(all) < 20 {
		t.Fatalf("%d applications", len(all))
	}

	for _, file := range seed.Sample(all, 10) {
		t.Run(filepath.Base(file), func(t *testing.T) {
			t.Parallel()
			p := readPlanted(t, file)
			expectFinding(t, Options{Stories: 100, Kinds: []Kind{p.kind}}, p.wrong, p.sound)
			expectNothing(t, p.sound, 0)
		})
	}
}
