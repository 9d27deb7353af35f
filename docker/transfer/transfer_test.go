package transfer

import (
	"archive/tar"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
)

func section(b []byte) *io.SectionReader {
	return io.NewSectionReader(bytes.NewReader(b), 0, int64(len(b)))
}

// save returns an archive as Docker 20.10 writes it. The file of the layer "lost" is missing.
func save(t testing.TB, layers ...string) []byte {
	var archive bytes.Buffer

	var config ocispec.Image
	var err error
	out := tar.NewWriter(&archive)
	saved := savedImage{Config: "1.json", RepoTags: []string{"of/others:1"}}
	for n, layer := range layers {
		name := fmt.Sprint(n, "/layer.tar")
		if first := slices.Index(layers, layer); first < n {
			link := tar.Header{Name: name, Typeflag: tar.TypeSymlink, Linkname: "../" + saved.Layers[first]}
			err = cmp.Or(err, out.WriteHeader(&link))
		} else if layer != "lost" {
			err = cmp.Or(err, writeFile(out, name, int64(len(layer)), strings.NewReader(layer)))
		}

		saved.Layers = append(saved.Layers, name)
		config.RootFS.DiffIDs = append(config.RootFS.DiffIDs, digest.FromString(layer))
	}

	err = cmp.Or(err, writeJSON(out, saved.Config, config),
		writeJSON(out, savedManifestFile, []savedImage{saved}), out.Close())
	if err != nil {
		t.Fatal(err)
	}

	return archive.Bytes()
}

func send(t testing.TB, shared int, layers ...string) []byte {
	var stream bytes.Buffer
	i, err := Read(section(save(t, layers...)))
	if err == nil {
		err = i.Send(&stream, shared, io.Discard)
	}

	if err != nil {
		t.Fatal(err)
	}

	return stream.Bytes()
}

func receive(stream []byte, shared int) (string, error) {
	var archive strings.Builder
	s, err := Receive(bytes.NewReader(stream), shared)
	if err == nil {
		err = s.WriteArchive(&archive, "ours:1")
	}

	return archive.String(), err
}

func TestOnlyMissingLayersAreSent(t *testing.T) {
	layers := []string{"BASE", "EMPTY", "CODE", "EMPTY", "CODE"}
	shared := Shared(layers, []string{"BASE", "EMPTY", "OLD", "EMPTY"})
	archive, err := receive(send(t, shared, layers...), shared)
	if err != nil || shared != 2 {
		t.Fatal(shared, err)
	}

	for text, want := range map[string]int{
		"BASE": 0, "EMPTY": 1, "CODE": 1, "of/others": 0, "ours:1": 2,
		digest.FromString("BASE").Encoded(): 3, // in the configuration and both manifests
	} {
		if got := strings.Count(archive, text); got != want {
			t.Errorf("the archive has %s %d times, not %d", text, got, want)
		}
	}
}

func TestCutStreamNamesNoImage(t *testing.T) {
	stream := send(t, 0, "BASE", "CODE")
	for cut := range len(stream) {
		archive, err := receive(stream[:cut], 0)
		if named := strings.Contains(archive, "ours:1"); named != (err == nil) ||
			(named && !strings.Contains(archive, "CODE")) {
			t.Fatalf("cut at %d: named %t, %v", cut, named, err)
		}
	}
}

func TestArchiveWithoutALayerIsRefused(t *testing.T) {
	if _, err := Read(section(save(t, "BASE", "lost"))); !errors.Is(err, ErrIncomplete) {
		t.Fatal(err)
	}
}

func FuzzTransfer(f *testing.F) {
	f.Add(save(f, "A", "A"))
	f.Add(send(f, 0, "A"))

	f.Fuzz(func(t *testing.T, input []byte) {
		_, _ = receive(input, 0)
		var stream bytes.Buffer
		if i, err := Read(section(input)); err == nil && i.Send(&stream, 0, io.Discard) == nil {
			if _, err := receive(stream.Bytes(), 0); err != nil {
				t.Fatal(err)
			}
		}
	})
}
