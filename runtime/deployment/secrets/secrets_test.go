package secrets

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
)

// A second up cannot ask in the terminal of the first one: it says what is missing.
func TestUpdateNamesMissingSecrets(t *testing.T) {
	t.Parallel()

	s := NewResolver("", trust.Store{}, func(name string) (string, error) {
		if name == "there" {
			return "x", nil
		}
		return "", secret.ErrNone
	})

	if err := s.Check([]string{"there"}); err != nil {
		t.Error(err)
	}

	err := s.Check([]string{"db", "there", "web"})
	if err == nil || !strings.HasSuffix(err.Error(), "\n  roboconf secret set db\n  roboconf secret set web") {
		t.Error(err)
	}
}

func TestSecretsOfTheModelNeedPermission(t *testing.T) {
	t.Parallel()

	trusted := trust.Store{Dir: t.TempDir()}
	lookup := func(name string) (string, error) { return "of " + name, nil }

	places := []model.SecretUse{{Ref: model.SecretRef{Name: "db"}, Path: "/vm/db", Variable: "DB.password"}}
	if err := trusted.Allow("/allowed", Uses(places), time.Now()); err != nil {
		t.Fatal(err)
	}

	for folder, want := range map[string]string{"/allowed": "of db", "/other": ""} {
		r := NewResolver(folder, trusted, lookup)
		if value, err := r.Value(places); value != want || errors.As(err, new(*trust.Needed)) != (want == "") {
			t.Errorf("%s gets %q, %v", folder, value, err)
		}

		all, err := r.Export(places, []string{"${secret:cloud}"})
		if err != nil || string(all["db"]) != want || string(all["cloud"]) != "of cloud" {
			t.Errorf("the backup of %s has %q, %v", folder, all, err)
		}
	}
}

var password = model.SecretRef{Path: "/vm/db", Name: "password"}

func generatedIn(dir string) *Generated {
	return NewGenerated(filepath.Join(dir, "generated"), strings.ToLower)
}

func TestGeneratedSecretIsDrawnOnce(t *testing.T) {
	t.Parallel()

	dir := t.TempDir()
	g := generatedIn(dir)
	values := make([]string, 4)
	var all sync.WaitGroup
	for n := range values {
		all.Go(func() { values[n], _ = g.Value("shop", password) })
	}

	all.Wait()
	other, _ := g.Value("blog", password)

	if err := g.Remove("blog"); err != nil {
		t.Fatal(err)
	}

	later, err := generatedIn(dir).Value("shop", password)
	if err != nil || !slices.Equal(slices.Compact(values), []string{later}) || other == later {
		t.Errorf("%q, later %q, %v; another application had %q", values, later, err, other)
	}
}

func TestDamagedSecretsAreNotReplaced(t *testing.T) {
	t.Parallel()

	g := generatedIn(t.TempDir())
	if err := g.store.Set("shop", "{"); err != nil {
		t.Fatal(err)
	}

	_, drawn := g.Value("shop", password)
	_, undo, imported := g.Import("shop", []api.GeneratedSecret{{Name: "key"}})
	undone := undo()
	if text, _ := g.store.Value("shop"); drawn == nil || imported == nil || undone != nil || text != "{" {
		t.Errorf("%v; %v; %v; the file has %q", drawn, imported, undone, text)
	}
}

func TestImportKeepsTheValuesOfThisHost(t *testing.T) {
	t.Parallel()

	g := generatedIn(t.TempDir())
	own, _ := g.Value("shop", password)
	skipped, undo, err := g.Import("shop", []api.GeneratedSecret{
		{Path: password.Path, Name: password.Name, Value: "other"}, {Path: "/cache", Name: "key", Value: "new"},
	})
	if all, _ := g.List("shop"); err != nil || len(skipped) != 1 || len(all) != 2 || all[1].Value != own {
		t.Errorf("%v, without %v: %v", all, skipped, err)
	}

	err = undo()
	if all, _ := g.List("shop"); err != nil || len(all) != 1 || all[0].Value != own {
		t.Errorf("after undo: %v, %v", all, err)
	}
}
