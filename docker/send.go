package docker

import (
	"context"
	"io"
	"os"

	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/docker/transfer"
	"github.com/roboconf/workbench/internal/i18n"
)

// Outline holds what another engine must know about an image before it receives the image.
type Outline struct {
	Layers    []string // the digests of their contents, the lowest first
	Processor string
	Borrows   bool // the image only works on this host
}

// Outline describes an image for the given platform, which may be empty.
func (e *Engine) Outline(ctx context.Context, name, platform string) (Outline, error) {
	i, err := e.inspectImage(ctx, name, platform)
	if err != nil {
		return Outline{}, i18n.Errorf("inspect the image %s: %w", name, shortenError(err))
	}
	usesHostPrograms := i.Config != nil && i.Config.Labels[LabelRole] == roleBorrower

	return Outline{i.RootFS.Layers, i.Architecture, usesHostPrograms}, nil
}

// Export calls use with the image that Outline describes. The image is stored in a temporary file during the call,
// because an engine names the layers of its archive only at the end.
func (e *Engine) Export(ctx context.Context, name, platform string, use func(transfer.Image) error) error {
	found, err := e.inspectImage(ctx, name, platform)
	if err != nil {
		return i18n.Errorf("inspect the image %s: %w", name, shortenError(err))
	}

	var options []client.ImageSaveOption
	if found.selector != nil {
		options = append(options, client.ImageSaveWithPlatforms(*found.selector))
	}

	read := func(archive *io.SectionReader) error {
		i, err := transfer.Read(archive)
		if err != nil {
			return err
		}
		return use(i)
	}
	return e.withSavedImages(ctx, []string{name}, "", read, options...)
}

// withSavedImages saves images to a temporary file in dir, and calls use with that archive.
func (e *Engine) withSavedImages(
	ctx context.Context,
	names []string,
	dir string,
	use func(*io.SectionReader) error,
	options ...client.ImageSaveOption,
) error {
	file, err := os.CreateTemp(dir, "roboconf-image-")
	if err != nil {
		return err
	}

	if os.Remove(file.Name()) != nil { // Windows cannot remove an open file
		defer os.Remove(file.Name())
	}

	defer file.Close()

	saved, err := e.api.ImageSave(ctx, names, options...)
	if err != nil {
		return shortenError(err)
	}
	defer saved.Close()

	size, err := io.Copy(file, saved)
	if err != nil {
		return err
	}

	return use(io.NewSectionReader(file, 0, size))
}
