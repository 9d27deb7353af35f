package transfer

import (
	"archive/tar"
	"bytes"
	"cmp"
	"encoding/json"
	"io"
	"path"
	"slices"

	"github.com/klauspost/compress/zstd"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/roboconf/workbench/internal/codec/tarfile"
	"github.com/roboconf/workbench/internal/i18n"
)

// Stream is an image that is being received.
type Stream struct {
	in       *tar.Reader
	manifest ocispec.Manifest
	blobs    []ocispec.Descriptor // the blobs that follow the manifest
}

// Receive reads the manifest at the start of a stream that Image.Send has written. shared is the number of leading
// layers that the receiver already has.
func Receive(from io.Reader, shared int) (s Stream, err error) {
	// Without concurrency, the decoder starts no goroutine, so it does not need to be closed.
	decompressor, err := zstd.NewReader(from, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(16<<20))
	if err == nil {
		s.in = tar.NewReader(decompressor)
		_, err = s.in.Next()
	}

	if err == nil {
		err = json.NewDecoder(io.LimitReader(s.in, maxJSONSize)).Decode(&s.manifest)
	}

	if err = cmp.Or(err, validateManifest(s.manifest)); err != nil {
		return s, i18n.Errorf("%w: %w", ErrIncomplete, err)
	}

	s.blobs = missingBlobs(s.manifest, shared)
	return s, nil
}

// Size returns the size of the blobs that follow the manifest.
func (s Stream) Size() int64 { return totalSize(s.blobs) }

// WriteArchive writes an archive for docker load that gives the image a name. Docker's classic store reads
// savedManifestFile, and the containerd store reads the OCI layout. Both skip the layers that they already have. These
// lists come last, so that an engine loads nothing from a truncated stream.
func (s Stream) WriteArchive(to io.Writer, name string) error {
	out := tar.NewWriter(to)
	for _, d := range s.blobs {
		if head, err := s.in.Next(); err != nil || head.Name != blobPath(d) {
			return ErrIncomplete
		}

		if err := writeFile(out, blobPath(d), d.Size, s.in); err != nil { // the engine checks its digest
			return err
		}
	}

	return finishArchive(out, []string{name}, []Manifest{s.manifest})
}

// validateManifest checks the digests of a manifest, because they become paths.
func validateManifest(m ocispec.Manifest) error {
	for _, d := range append([]ocispec.Descriptor{m.Config}, m.Layers...) {
		if err := d.Digest.Validate(); err != nil || d.Size < 0 {
			return cmp.Or(err, ErrIncomplete)
		}
	}
	return nil
}

// missingBlobs returns the blobs that a stream carries: the configuration, and the layers after the first shared ones,
// without duplicates.
func missingBlobs(m ocispec.Manifest, shared int) []ocispec.Descriptor {
	list := []ocispec.Descriptor{m.Config}
	for n, d := range m.Layers {
		isSameBlob := func(other ocispec.Descriptor) bool { return other.Digest == d.Digest }
		if n >= shared && !slices.ContainsFunc(list, isSameBlob) {
			list = append(list, d)
		}
	}

	return list
}

func totalSize(blobs []ocispec.Descriptor) (sum int64) {
	for _, d := range blobs {
		sum += d.Size
	}
	return sum
}

// blobPath returns the path of a blob in an OCI layout.
func blobPath(d ocispec.Descriptor) string {
	return path.Join(ocispec.ImageBlobsDir, d.Digest.Algorithm().String(), d.Digest.Encoded())
}

func writeJSON[T any](out *tar.Writer, name string, value T) error {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return writeFile(out, name, int64(len(text)), bytes.NewReader(text))
}

func writeFile(out *tar.Writer, name string, size int64, content io.Reader) error {
	return tarfile.Add(out, &tar.Header{Name: name, Size: size, Mode: 0o644}, content)
}
