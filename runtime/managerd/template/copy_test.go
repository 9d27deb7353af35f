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
		files, want := map[string]string{}, []string{".roboconf/prices/ec2", "cloud/extra.yaml", "pom.xml"}
		for _, name := range []string{"descriptor/d", "graph/main.graph", "graph/Web/files/.env", "instances/i", "commands/c", "rules.autonomic/r", "probes/p", "scheduler/s"} {
			want = append(want, path.Join(base, name))
		}
		for _, name := range []string{".env", "id_rsa", "graph/.env", "instances/.env", "graphs/g", "dump/data.sql"} {
			files[name], files[path.Join(base, name)] = "", ""
		}
		if base != "" {
			delete(files, "graph/.env") // that folder would be the one of the model
		}
		for _, name := range append([]string{".roboconf/targets/production.properties", ".roboconf/.env", "cloud/key"}, want...) {
			files[name] = ""
		}
		from, to := t.TempDir(), t.TempDir()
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
		if slices.Sort(want); err != nil || !slices.Equal(got, want) {
			t.Errorf("copied %q, %v; want %q", got, err, want)
		}
	}
}
