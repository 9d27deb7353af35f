package docker

import (
	"context"
	"io"
	"os"

	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/docker/transfer"
	"github.com/roboconf/workbench/internal/i18n"
)

// Outline is what another engine must know of an image before it gets that.
type Outline struct {
	Layers    []string // the digests of their contents, the lowest first
	Processor string
	Borrows   bool // it only works on this host
}

// Outline describes an image, for a platform, which may be "".
func (e *Engine) Outline(ctx context.Context, name, platform string) (Outline, error) {
	i, err := e.inspectImage(ctx, name, platform)
	if err != nil {
		return Outline{}, i18n.Errorf("inspect the image %s: %w", name, shorten(err))
	}
	return Outline{i.RootFS.Layers, i.Architecture, i.Config != nil && i.Config.Labels[LabelRole] == borrower}, nil
}

// Export passes the image that Outline describes to a function. It is in a temporary file meanwhile, because an engine
// names the layers of its archive only at the end.
func (e *Engine) Export(ctx context.Context, name, platform string, use func(transfer.Image) error) error {
	found, err := e.inspectImage(ctx, name, platform)
	if err != nil {
		return i18n.Errorf("inspect the image %s: %w", name, shorten(err))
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
	return e.saved(ctx, []string{name}, "", read, options...)
}

// saved passes the archive of some images to a function.
func (e *Engine) saved(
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

	if os.Remove(file.Name()) != nil { // Windows removes no open file
		defer os.Remove(file.Name())
	}

	defer file.Close()

	saved, err := e.api.ImageSave(ctx, names, options...)
	if err != nil {
		return shorten(err)
	}
	defer saved.Close()

	size, err := io.Copy(file, saved)
	if err != nil {
		return err
	}

	return use(io.NewSectionReader(file, 0, size))
}
