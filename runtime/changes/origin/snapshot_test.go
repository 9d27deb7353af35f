package origin

import (
	"os"
	"path/filepath"
	"testing"
)

func TestKeyWithAnOrdinaryNameIsNotKept(t *testing.T) {
	const name = "account.json"
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, name),
		[]byte(`{"k": "-----BEGIN PRIVATE KEY-----"}`), 0o600); err != nil {
		t.Fatal(err)
	}

	if e := takeSnapshot(dir, []string{name}).Files[name]; e.ID == "" || e.Content != nil {
		t.Errorf("%+v", e)
	}
}
