package transfer

import (
	"archive/tar"
	"cmp"
	"encoding/json"
	"io"
	"slices"
	"strings"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
)

type (
	// Manifest lists the blobs of an image.
	Manifest = ocispec.Manifest
	// Blob describes a layer or a configuration.
	Blob = ocispec.Descriptor
	// Opener returns the content of a blob, which is valid until the next call.
	Opener func(Blob) (io.Reader, error)
)

// Manifest returns the manifest of the image.
func (i Image) Manifest() Manifest { return i.manifest }

// Open returns the content of a blob that is listed in the image's manifest.
func (i Image) Open(b Blob) io.Reader { return io.NewSectionReader(i.blobs[b.Digest], 0, b.Size) }

// Blobs returns the blobs of the given images, without duplicates.
func Blobs(manifests ...Manifest) (list []Blob) {
	seen := map[string]bool{}
	for _, m := range manifests {
		for _, b := range append([]Blob{m.Config}, m.Layers...) {
			if !seen[b.Digest.String()] {
				list = append(list, b)
				seen[b.Digest.String()] = true
			}
		}
	}

	return list
}

// ReadAll is like Read, but returns the images with the given tags, in that order.
func ReadAll(archive *io.SectionReader, tags []string) (list []Image, err error) {
	files, saved, err := readSavedManifest(archive)
	if err != nil {
		return nil, err
	}

	for _, tag := range tags {
		at := slices.IndexFunc(saved, func(s savedImage) bool { // Podman puts a host before the name
			return slices.ContainsFunc(s.RepoTags, func(name string) bool { return strings.HasSuffix(name, tag) })
		})
		if at < 0 {
			return nil, ErrIncomplete
		}

		i, err := saved[at].toImage(files)
		if err != nil {
			return nil, err
		}

		list = append(list, i)
	}

	return list, nil
}

// WriteAll is like Stream.WriteArchive for several images.
func WriteAll(to io.Writer, names []string, manifests []Manifest, open Opener) error {
	out := tar.NewWriter(to)
	for _, b := range Blobs(manifests...) {
		content, err := open(b)
		if err = cmp.Or(err, b.Digest.Validate()); err == nil {
			err = writeFile(out, blobPath(b), b.Size, content)
		}

		if err != nil {
			return err
		}
	}

	return finishArchive(out, names, manifests)
}

// finishArchive writes the manifests and the lists of images, and closes the archive.
func finishArchive(out *tar.Writer, names []string, manifests []Manifest) error {
	var list []savedImage
	index := ocispec.Index{MediaType: ocispec.MediaTypeImageIndex}
	index.SchemaVersion = 2
	for n, m := range manifests {
		saved := savedImage{Config: blobPath(m.Config), RepoTags: names[n : n+1]}
		for _, d := range m.Layers {
			saved.Layers = append(saved.Layers, blobPath(d))
		}

		text, _ := json.Marshal(m) // the manifest was decoded from JSON
		manifest := newDescriptor(ocispec.MediaTypeImageManifest, text)
		manifest.Annotations = map[string]string{"io.containerd.image.name": names[n]}
		if err := writeJSON(out, blobPath(manifest), m); err != nil {
			return err
		}

		list = append(list, saved)
		index.Manifests = append(index.Manifests, manifest)
	}

	return cmp.Or(
		writeJSON(out, ocispec.ImageIndexFile, index),
		writeJSON(out, ocispec.ImageLayoutFile, ocispec.ImageLayout{Version: ocispec.ImageLayoutVersion}),
		writeJSON(out, savedManifestFile, list),
		out.Close(),
	)
}
