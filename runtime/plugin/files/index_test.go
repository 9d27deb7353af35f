package files

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/runtime/message"
)

func TestReplaceKeepsWhatRecipesWrote(t *testing.T) {
	version := func(text string, names ...string) (list []message.File) {
		for _, name := range names {
			digest := fmt.Sprintf("%x", sha256.Sum256([]byte(text)))
			list = append(list, message.File{Name: name, SHA256: digest, Size: 1, Mode: "0644", Data: []byte(text)})
		}
		return list
	}

	for _, indexed := range []bool{true, false} { // agents of earlier releases wrote no index
		dir := filepath.Join(t.TempDir(), "app")
		if err := Write(dir, version("1", "files/a", "scripts/start.sh"), 0, nil); err != nil {
			t.Fatal(err)
		}

		if !indexed {
			_ = os.Remove(indexPath(dir))
		}

		_ = os.WriteFile(filepath.Join(dir, "files/own"), nil, 0o600)
		before, _ := os.Stat(filepath.Join(dir, "files/a"))

		err := Replace(dir, version("2", "files/a", "templates/b"), 0, nil)
		names, _ := fs.Glob(os.DirFS(dir), "*/*")
		text, _ := os.ReadFile(filepath.Join(dir, "files/a"))
		if got := fmt.Sprint(err, names, string(text)); got != "<nil> [files/a files/own templates/b]2" {
			t.Fatal(got)
		}

		if after, _ := os.Stat(filepath.Join(dir, "files/a")); after.ModTime().Unix() <= before.ModTime().Unix() {
			t.Error("the new file has the second of the old one")
		}
	}
}
