// Package transfer moves an image between engines without the layers that the receiver has.
//
// The stream is a tar archive in zstd: an OCI manifest, then the blobs that the receiver lacks. It has no names of
// images, so a sender cannot replace one of others.
package transfer

import (
	"archive/tar"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"path"

	"github.com/klauspost/compress/zstd"
	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/roboconf/workbench/internal/i18n"

	_ "crypto/sha256" // for digest
)

// savedFile lists the images in an archive of docker save, as savedImage (moby, image/tarexport).
const savedFile = "manifest.json"

type savedImage struct {
	Config   string
	RepoTags []string
	Layers   []string
}

// longestJSON limits a manifest or a configuration.
const longestJSON = 8 << 20

// Image is the image in an archive of docker save.
type Image struct {
	manifest ocispec.Manifest
	blobs    map[digest.Digest]*io.SectionReader
}

// Shared returns how many of the first layers of an image another one has too. An engine stores a layer with those
// below it, so an equal one at another place is of no use.
func Shared(layers, other []string) (n int) {
	for n < min(len(layers), len(other)) && layers[n] == other[n] {
		n++
	}
	return n
}

// Read reads an archive of docker save, which must stay open.
func Read(archive *io.SectionReader) (Image, error) {
	files, saved, err := readList(archive)
	if err != nil || len(saved) == 0 {
		return Image{}, cmp.Or(err, ErrIncomplete)
	}
	return saved[0].read(files)
}

func readList(archive *io.SectionReader) (files map[string]*io.SectionReader, saved []savedImage, err error) {
	if files, err = index(archive); err == nil {
		_, err = readJSON(files[savedFile], &saved)
	}
	return files, saved, err
}

func (saved savedImage) read(files map[string]*io.SectionReader) (Image, error) {
	i := Image{blobs: map[digest.Digest]*io.SectionReader{}}

	var config ocispec.Image
	text, err := readJSON(files[saved.Config], &config)
	if err != nil || len(config.RootFS.DiffIDs) != len(saved.Layers) {
		return i, cmp.Or(err, ErrIncomplete)
	}

	i.manifest.SchemaVersion = 2
	i.manifest.MediaType = ocispec.MediaTypeImageManifest

	i.manifest.Config = describe(ocispec.MediaTypeImageConfig, text)
	i.blobs[i.manifest.Config.Digest] = files[saved.Config]
	for n, name := range saved.Layers {
		blob := files[name]
		if blob == nil { // the store of containerd can leave one out, and report success
			return i, ErrIncomplete
		}

		layer := ocispec.Descriptor{MediaType: mediaTypeOf(blob), Digest: config.RootFS.DiffIDs[n], Size: blob.Size()}
		if layer.MediaType != ocispec.MediaTypeImageLayer { // only an OCI layout has such, under their digests
			layer.Digest = digest.NewDigestFromEncoded(digest.SHA256, path.Base(name))
		}

		i.manifest.Layers = append(i.manifest.Layers, layer)
		i.blobs[layer.Digest] = blob
	}

	return i, validate(i.manifest)
}

// index returns the files of an archive by name. Before version 25, Docker saves a repeated layer as a link.
func index(archive *io.SectionReader) (map[string]*io.SectionReader, error) {
	files := map[string]*io.SectionReader{}
	links := map[string]string{}
	for in := tar.NewReader(archive); ; {
		head, err := in.Next()
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, err
		}

		at, _ := archive.Seek(0, io.SeekCurrent) // the arguments are valid
		if name := path.Clean(head.Name); head.Typeflag == tar.TypeSymlink {
			links[name] = path.Join(path.Dir(name), head.Linkname)
		} else {
			files[name] = io.NewSectionReader(archive, at, head.Size)
		}
	}

	for name, to := range links {
		files[name] = files[to]
	}

	return files, nil
}

func readJSON[T any](file *io.SectionReader, to *T) ([]byte, error) {
	if file == nil {
		return nil, ErrIncomplete
	}
	text, err := io.ReadAll(io.NewSectionReader(file, 0, longestJSON))
	return text, cmp.Or(err, json.Unmarshal(text, to))
}

// mediaTypeOf recognises the compression of a layer (RFC 1952, RFC 8878).
func mediaTypeOf(layer io.ReaderAt) string {
	head := make([]byte, 4)
	_, _ = layer.ReadAt(head, 0) // a shorter one has none
	switch {
	case bytes.HasPrefix(head, []byte{0x1f, 0x8b}):
		return ocispec.MediaTypeImageLayerGzip
	case bytes.Equal(head, []byte{0x28, 0xb5, 0x2f, 0xfd}):
		return ocispec.MediaTypeImageLayerZstd
	}

	return ocispec.MediaTypeImageLayer
}

func describe(mediaType string, content []byte) ocispec.Descriptor {
	return ocispec.Descriptor{MediaType: mediaType, Digest: digest.FromBytes(content), Size: int64(len(content))}
}

// Size returns the size of the blobs that Send writes, before their compression.
func (i Image) Size(shared int) int64 { return sizeOf(lacking(i.manifest, shared)) }

// Send writes the stream for a receiver that has a number of the first layers. progress gets a copy of the blobs.
func (i Image) Send(to io.Writer, shared int, progress io.Writer) error {
	small, _ := zstd.NewWriter(to, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1)) // valid
	out := tar.NewWriter(small)
	if err := writeJSON(out, "manifest", i.manifest); err != nil {
		return err
	}

	for _, d := range lacking(i.manifest, shared) {
		blob := io.NewSectionReader(i.blobs[d.Digest], 0, d.Size)
		if err := writeFile(out, pathOf(d), d.Size, io.TeeReader(blob, progress)); err != nil {
			return err
		}
	}

	return cmp.Or(out.Close(), small.Close())
}

// ErrIncomplete reports an archive or a stream that lacks a part of its image.
var ErrIncomplete = i18n.Errorf("the image is incomplete")
