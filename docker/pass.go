package docker

import (
	"bufio"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/i18n"
)

// PreparedImage is an image that Prepare created or that was loaded.
type PreparedImage struct {
	Tag      string    `json:"tag"`
	Packages []string  `json:"packages"` // requested packages
	Bytes    int64     `json:"bytes"`
	Created  time.Time `json:"created"`
}

// Images returns the images that Prepare created, sorted by tag.
func (e *Engine) Images(ctx context.Context) ([]PreparedImage, error) {
	found, err := e.api.ImageList(ctx, client.ImageListOptions{Filters: client.Filters{}.Add("label", LabelPackages)})
	if err != nil {
		return nil, i18n.Errorf("list the images: %w", err)
	}

	list := []PreparedImage{}
	for _, i := range found.Items {
		if _, ours := i.Labels[LabelPackages]; !ours {
			continue // the engine ignored the filter
		}

		for _, tag := range i.RepoTags {
			if tag == "<none>:<none>" {
				continue // replaced by a newer image with the same tag
			}

			packages := strings.FieldsFunc(i.Labels[LabelPackages], func(r rune) bool { return r == ',' })
			list = append(list, PreparedImage{
				Tag:      tag,
				Packages: packages,
				Bytes:    i.Size,
				Created:  time.Unix(i.Created, 0).UTC(),
			})
		}
	}

	slices.SortFunc(list, func(x, y PreparedImage) int { return strings.Compare(x.Tag, y.Tag) })
	return list, nil
}

// Save writes images as a compressed archive for Load or the docker command, for example to copy them to hosts
// without network.
func (e *Engine) Save(ctx context.Context, to io.Writer, tags []string, progress Progress) error {
	for _, tag := range tags {
		if exists, err := e.Has(ctx, tag); err != nil {
			return err
		} else if !exists {
			return i18n.Errorf("save the image %s: it does not exist; build it with roboconf image build", tag)
		}

		if usesHost, err := e.usesHostPrograms(ctx, tag); err != nil {
			return err
		} else if usesHost {
			return i18n.Errorf("save the image %s: %w, so other hosts cannot use it", tag, errUsesHostPrograms)
		}
	}

	got, err := e.api.ImageSave(ctx, tags)
	if err != nil {
		return i18n.Errorf("save images: %w", err)
	}
	defer got.Close()

	compressor, err := gzip.NewWriterLevel(to, gzip.BestSpeed)
	if err != nil {
		return err
	}

	_, err = io.Copy(compressor, &progressCounter{
		from:     got,
		progress: func(mb int64) { progress.report("saving: %d MB", mb) },
	})
	if err := errors.Join(err, compressor.Close()); err != nil {
		return i18n.Errorf("save images: %w", err)
	}

	return nil
}

// Load loads the images in an archive, compressed or not, and returns their tags.
func (e *Engine) Load(ctx context.Context, from io.Reader, progress Progress) ([]string, error) {
	plain := bufio.NewReader(from)
	if head, err := plain.Peek(2); err == nil && head[0] == 0x1f && head[1] == 0x8b {
		decompressor, err := gzip.NewReader(plain)
		if err != nil {
			return nil, i18n.Errorf("read the archive of images: %w", err)
		}
		plain = bufio.NewReader(decompressor)
	}

	if head, err := plain.Peek(262); err != nil || string(head[257:]) != "ustar" {
		return nil, i18n.Errorf("read the archive of images: it is not an archive of images; create one with roboconf image save")
	}

	got, err := e.api.ImageLoad(ctx, &progressCounter{
		from:     plain,
		progress: func(mb int64) { progress.report("loading: %d MB", mb) },
	}, client.ImageLoadWithQuiet(true))
	if err != nil {
		return nil, i18n.Errorf("load images: %w", err)
	}
	defer got.Close()

	var tags []string
	err = readMessages(got, func(text string) {
		if names, ok := strings.CutPrefix(strings.TrimSpace(text), "Loaded image: "); ok {
			tags = append(tags, strings.Split(names, ",")...) // Podman prints all names in one line
		}
	})
	if err != nil {
		return nil, i18n.Errorf("load images: %w", err)
	}

	return tags, nil
}

// progressCounter wraps a reader or a writer, and reports the amount of data every 50 MB.
type progressCounter struct {
	from     io.Reader
	to       io.Writer
	n        int64
	progress func(mb int64)
}

func (c *progressCounter) Read(p []byte) (int, error) {
	n, err := c.from.Read(p)
	c.count(n)
	return n, err
}

func (c *progressCounter) Write(p []byte) (int, error) {
	n, err := c.to.Write(p)
	c.count(n)
	return n, err
}

func (c *progressCounter) count(n int) {
	const step = 50 << 20
	before := c.n
	c.n += int64(n)
	if c.n/step != before/step {
		c.progress(c.n >> 20)
	}
}
