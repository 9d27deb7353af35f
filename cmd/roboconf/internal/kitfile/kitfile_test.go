package kitfile

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/roboconf/workbench/docker/transfer"
)

var layer = transfer.Blob{Digest: digest.FromString("layer"), Size: 5}

// example returns a kit with a project that has a link.
func example(t testing.TB, project, target string) []byte {
	var out bytes.Buffer
	file := filepath.Join(t.TempDir(), "f")

	w, err := NewWriter(&out)
	err = errors.Join(err, os.WriteFile(file, []byte("text"), 0o600),
		w.AddFile(Files+"/"+project+"/a/run", file, 0o700),
		w.AddLink(Files+"/"+project+"/link", target), w.AddBlob(layer, strings.NewReader("layer"), t.TempDir()))

	images := []Image{{Manifest: transfer.Manifest{Config: layer}}}
	_, closing := w.Close(Index{Projects: []string{project}, Images: images})
	if err = errors.Join(err, closing); err != nil {
		t.Fatal(err)
	}

	return out.Bytes()
}

func verified(t *testing.T, file []byte) (*Kit, error) {
	k, err := Open(bytes.NewReader(file), int64(len(file)))
	if err == nil {
		_, err = k.Verify(t.Context())
	}
	return k, err
}

func TestAKitReturnsWhatItGot(t *testing.T) {
	k, err := verified(t, example(t, "p", "a/run"))
	if err != nil {
		t.Fatal(err)
	}

	dir := t.TempDir()
	err = k.Unpack(dir, k.Entries())

	text, _ := os.ReadFile(filepath.Join(dir, "p/link"))
	blob, _ := k.Blob(layer)
	if content, _ := io.ReadAll(blob); err != nil || string(text) != "text" || string(content) != "layer" {
		t.Errorf("%v, %q, %q", err, text, content)
	}
}

func TestEachCutAndEachChangeIsRefused(t *testing.T) {
	good := example(t, "p", "a")
	for at := 0; at < len(good); at += 8 {
		if _, err := verified(t, good[:at]); err == nil || (at >= tarBlockSize && !errors.Is(err, ErrCut)) {
			t.Fatalf("cut at %d: %v", at, err)
		}

		changed := bytes.Clone(good)
		changed[at] ^= 1
		if _, err := verified(t, changed); err == nil {
			t.Fatalf("byte %d is not checked", at)
		}
	}
}

func TestRefusalsHaveTheirReason(t *testing.T) {
	newer := example(t, "p", "a")
	newer[tarBlockSize]++
	for want, files := range map[error][][]byte{
		ErrNoKit: {nil, bytes.Repeat([]byte("text"), 1000)}, ErrNewer: {newer},
		ErrAltered: {example(t, "..", "a"), example(t, ".hidden", "a"), example(t, "p", "../a"), example(t, "p", "/a")},
	} {
		for n, file := range files {
			if _, err := verified(t, file); !errors.Is(err, want) {
				t.Errorf("%d: got %v, want %v", n, err, want)
			}
		}
	}
}

func FuzzOpen(f *testing.F) {
	f.Add(example(f, "p", "a"))

	f.Fuzz(func(t *testing.T, file []byte) {
		k, _ := verified(t, file) // anybody can compute a sum, so the rest must cope too
		if k == nil {
			return
		}

		_ = k.Unpack(t.TempDir(), k.Entries())

		for _, i := range k.Images {
			_ = transfer.WriteAll(io.Discard, []string{i.Name}, []transfer.Manifest{i.Manifest}, k.Blob)
		}
	})
}
