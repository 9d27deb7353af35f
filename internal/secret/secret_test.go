package secret

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

func store(t *testing.T) Store {
	t.Helper()

	home := t.TempDir()
	s, err := Own(func(name string) string { return map[string]string{"HOME": home}[name] })
	if err != nil {
		t.Fatal(err)
	}

	return s
}

func TestSecretsAreKept(t *testing.T) { // MG-55
	s := store(t)
	if names, err := s.Names(); err != nil || len(names) != 0 {
		t.Errorf("before the first one: %v, %v", names, err)
	}

	if _, err := s.Value("aws"); !errors.Is(err, ErrNone) {
		t.Errorf("one that is not there: %v", err)
	}

	const value = "hunter2 \n\x00é"
	var work sync.WaitGroup
	for _, name := range []string{"smtp", "aws", "a.b-c_d"} { // created at the same time, they must use the same key
		work.Go(func() {
			if err := s.Set(name, value+name); err != nil {
				t.Error(err)
			}
		})
	}

	work.Wait()
	if names, err := s.Names(); err != nil || !slices.Equal(names, []string{"a.b-c_d", "aws", "smtp"}) {
		t.Errorf("%v, %v", names, err)
	}

	for _, name := range []string{"smtp", "aws", "a.b-c_d"} {
		if got, err := s.Value(name); err != nil || got != value+name {
			t.Errorf("%s is %q, %v", name, got, err)
		}
	}

	if err := errors.Join(s.Set("aws", "another"), s.Remove("smtp")); err != nil {
		t.Fatal(err)
	}

	if got, err := s.Value("aws"); err != nil || got != "another" {
		t.Errorf("changed: %q, %v", got, err)
	}

	if err := s.Remove("smtp"); !errors.Is(err, ErrNone) {
		t.Errorf("removed twice: %v", err)
	}

	for _, name := range []string{"", ".hidden", "a/b", "../x", "a b", strings.Repeat("x", 65)} {
		if s.Set(name, "x") == nil || s.Remove(name) == nil {
			t.Errorf("%q is a name", name)
		}
	}
}

// The files are useless without the key. A renamed, truncated or changed file is rejected completely.
func TestSecretsAreSealed(t *testing.T) {
	s := store(t)
	if err := errors.Join(s.Set("a", "hunter2"), s.Set("b", "other")); err != nil {
		t.Fatal(err)
	}

	file := filepath.Join(s.Dir, "a")
	other := filepath.Join(s.Dir, "b")

	sealed, err := os.ReadFile(file)
	if err != nil || strings.Contains(string(sealed), "hunter2") {
		t.Fatalf("%q, %v", sealed, err)
	}

	for _, name := range []string{file, s.Key} {
		if info, err := os.Stat(name); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("%s is %v, %v", name, info.Mode(), err)
		}
	}

	sealed[len(sealed)-1] ^= 1
	for what, data := range map[string][]byte{"changed": sealed, "cut": sealed[:5], "empty": nil} {
		if err := os.WriteFile(file, data, 0o600); err != nil {
			t.Fatal(err)
		}

		if got, err := s.Value("a"); err == nil || got != "" {
			t.Errorf("%s: %q", what, got)
		}
	}

	if err := os.Rename(other, file); err != nil {
		t.Fatal(err)
	}

	if got, err := s.Value("a"); err == nil {
		t.Errorf("under another name: %q", got)
	}

	if err := os.Remove(s.Key); err != nil {
		t.Fatal(err)
	}

	if _, err := s.Value("a"); err == nil || !strings.Contains(err.Error(), "is missing") {
		t.Errorf("without its key: %v", err)
	}
}

func TestReferences(t *testing.T) { // TG-160, TG-161
	file := filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(file, []byte("s3cret\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	t.Setenv("ROBOCONF_TEST_SECRET", "env")

	find := func(name string) (string, error) { return "<" + name + ">", nil }
	got, found, err := Resolve("a ${env:ROBOCONF_TEST_SECRET} ${file:"+
		file+"} ${secret:x} ${exec:printf 'two words\n'} ${other}", find)
	if err != nil || got != "a env s3cret <x> two words ${other}" ||
		!slices.Equal(found, []string{"env", "s3cret", "<x>", "two words"}) {
		t.Errorf("%q, %v", got, err)
	}

	if err := os.Chmod(file, 0o644); err != nil {
		t.Fatal(err)
	}

	for _, text := range []string{
		"${file:" + file + "}", "${env:ROBOCONF_NOT_SET}", "${file:/nowhere}",
		"${exec:printf %s%s hunt er2 | tee /dev/stderr; exit 3}",
	} {
		if got, _, err := Resolve("${secret:x} "+text, find); err == nil ||
			got != "" || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s is resolved as %q, %v", text, got, err)
		}
	}

	if _, _, err := Resolve("${secret:x}", nil); err == nil ||
		!strings.Contains(err.Error(), "are not available here") {
		t.Errorf("without a store: %v", err)
	}
}

// Files of earlier versions have no header; those of later ones are refused by name.
func TestFormats(t *testing.T) {
	s := store(t)
	if err := s.Set("aws", "hunter2"); err != nil {
		t.Fatal(err)
	}

	file := filepath.Join(s.Dir, "aws")
	text, err := os.ReadFile(file)
	if err != nil || !strings.HasPrefix(string(text), fileHeader) {
		t.Fatalf("%q, %v", text, err)
	}

	sealed := strings.TrimPrefix(string(text), fileHeader)
	if err := os.WriteFile(file, []byte(sealed), 0o600); err != nil {
		t.Fatal(err)
	}

	if got, err := s.Value("aws"); err != nil || got != "hunter2" {
		t.Errorf("without a header: %q, %v", got, err)
	}

	if err := os.WriteFile(file, []byte(headerPrefix+"2\n"+sealed), 0o600); err != nil {
		t.Fatal(err)
	}

	if _, err := s.Value("aws"); err == nil || !strings.Contains(err.Error(), `its format is "2"`) {
		t.Errorf("a newer one: %v", err)
	}
}
