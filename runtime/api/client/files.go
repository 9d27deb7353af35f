package client

import (
	"archive/tar"
	"context"
	"io"
	"io/fs"

	"github.com/roboconf/workbench/internal/codec/tarfile"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
)

// SendFiles uploads the files of an application, and returns the digest that identifies them in the request for a plan.
// It only sends the contents that the server lacks.
func (c *Client) SendFiles(ctx context.Context, fsys fs.FS) (digest string, err error) {
	list, err := api.ListFiles(fsys)
	if err != nil {
		return "", err
	}

	upload, err := Get(ctx, c, api.PostFiles, list)
	if err != nil || len(upload.Missing) == 0 {
		return upload.Digest, err
	}

	in, out := io.Pipe()
	defer in.Close()

	go func() { out.CloseWithError(writeContents(out, fsys, list, upload.Missing)) }()

	if err := Post(ctx, c, api.PostContents, api.Contents{Body: api.Body{Content: in}}); err != nil {
		return "", err
	}

	if upload, err = Get(ctx, c, api.PostFiles, list); err == nil && len(upload.Missing) > 0 {
		err = i18n.Errorf("send the files: they changed meanwhile; try again")
	}

	return upload.Digest, err
}

// writeContents writes a tar archive that has one file for each of the digests.
func writeContents(w io.Writer, fsys fs.FS, list api.FileList, digests []string) error {
	paths := map[string]string{}
	for _, f := range list.Files {
		paths[f.SHA256] = f.Path
	}

	archive := tar.NewWriter(w)
	for _, digest := range digests {
		if err := writeContent(archive, fsys, paths[digest], digest); err != nil {
			return err
		}
	}

	return archive.Close()
}

// writeContent adds the named file to the archive, under its digest.
func writeContent(archive *tar.Writer, fsys fs.FS, name, digest string) error {
	f, err := fsys.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()

	info, err := f.Stat()
	if err != nil {
		return err
	}

	return tarfile.Add(archive, &tar.Header{Name: digest, Size: info.Size()}, f)
}
