package compose

import (
	"os"
	"path/filepath"
	"testing"
)

func TestSampleInASubfolder(t *testing.T) {
	dir := t.TempDir()
	sample := filepath.Join(dir, "backend", ".env.example")
	if err := os.Mkdir(filepath.Dir(sample), 0o700); err != nil {
		t.Fatal(err)
	}

	if got := findNestedEnvSample(filepath.Join(dir, ".env")); got != "" {
		t.Errorf("without a sample, got %q", got)
	}

	if err := os.WriteFile(sample, nil, 0o600); err != nil {
		t.Fatal(err)
	}

	if got := findNestedEnvSample(filepath.Join(dir, ".env")); got != sample {
		t.Errorf("got %q, want %q", got, sample)
	}
}
