package template

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"testing"
)

// Only the model and what is named leave the folder of an application.
func TestCopyModel(t *testing.T) {
	for _, base := range []string{"", "src/main/model"} {
		files := map[string]string{}
		want := []string{".roboconf/prices/ec2", "cloud/extra.yaml", "pom.xml"}
		for _, name := range []string{
			"descriptor/d", "graph/main.graph", "graph/Web/files/.env", "instances/i",
			"commands/c", "rules.autonomic/r", "probes/p", "scheduler/s",
		} {
			want = append(want, path.Join(base, name))
		}

		want = append(want, path.Join(base, ".gitattributes"), path.Join(base, "packages/.gitattributes"))

		for _, name := range []string{".env", "id_rsa", "graph/.env", "instances/.env", "graphs/g", "dump/data.sql"} {
			files[name] = ""
			files[path.Join(base, name)] = ""
		}

		if base != "" {
			delete(files, "graph/.env") // that folder would be the one of the model
		}

		for _, name := range append([]string{
			".roboconf/targets/production.properties", ".roboconf/.env", "cloud/key",
		}, want...) {
			files[name] = ""
		}

		from := t.TempDir()
		to := t.TempDir()
		write(t, from, files)
		if err := os.Symlink("dump", filepath.Join(from, "latest")); err != nil {
			t.Fatal(err)
		}

		if err := CopyModel(t.Context(), from, to, ".roboconf/prices", "cloud/extra.yaml"); err != nil {
			t.Fatal(err)
		}

		var got []string
		err := fs.WalkDir(os.DirFS(to), ".", func(name string, d fs.DirEntry, err error) error {
			if err == nil && !d.IsDir() {
				got = append(got, name)
			}
			return err
		})

		slices.Sort(got)
		slices.Sort(want)
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("copied %q, %v; want %q", got, err, want)
		}
	}
}

func TestAReplacementWritesOnlyWhatHasChanged(t *testing.T) {
	const same, edited, program = "graph/Server/files/same", "graph/Server/files/edited", "graph/Server/files/program"
	s, _ := shelf(t)
	source := sample(t, "hello", map[string]string{same: "same", edited: "old", program: "true"})
	load := func() map[string]os.FileInfo {
		loaded, err := s.Load(t.Context(), source, Loading{Replace: true})
		if err != nil {
			t.Fatal(err)
		}

		files := map[string]os.FileInfo{}
		for _, name := range []string{same, edited, program} {
			files[name], err = os.Stat(filepath.Join(loaded.Dir, name))
			if err != nil {
				t.Fatal(err)
			}
		}

		return files
	}

	before := load()
	write(t, source, map[string]string{edited: "new"})
	if err := os.Chmod(filepath.Join(source, program), before[program].Mode()^0o111); err != nil {
		t.Fatal(err)
	}

	for name, now := range load() {
		if shared := os.SameFile(before[name], now); shared != (name == same) {
			t.Errorf("%s is shared with the former copy: %t", name, shared)
		}
	}
}
