package server

import (
	"archive/tar"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/codec/tarfile"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// uploadLife is how long files that a client sent are kept after their last use.
const uploadLife = time.Hour

// uploads are the files that clients sent for one application. Each list of files is a folder, and each content that is
// in none yet a file; both have their digest as their name.
type uploads struct {
	dir    string
	source string // the folder of the application
	copy   bool   // that folder is a copy, which applied files replace; the folder of a user is never changed
}

// uploadsOf returns the uploads for the application in a folder. Those of a copy go with it, others with the
// deployment.
func (p Program) uploadsOf(source string, find func() (deployment.Handle, error)) (uploads, error) {
	resolved, _ := filepath.EvalSymlinks(p.Copies) // records have folders without links
	below := func(dir string) bool { return dir != "" && strings.HasPrefix(source, dir+string(filepath.Separator)) }
	if below(p.Copies) || below(resolved) {
		return uploads{source + "%draft", source, true}, nil // no escaped name ends like that
	}

	f, err := find()
	return uploads{dir: filepath.Join(f.Dir, "uploads"), source: f.Source, copy: f.Uploaded()}, err
}

var isDigest = regexp.MustCompile(`^[0-9a-f]{64}$`).MatchString

// folder returns the folder of the files with a digest; "" for "".
func (u uploads) folder(digest string) (string, error) {
	if digest == "" {
		return "", nil
	}

	dir := filepath.Join(u.dir, "files-"+digest)
	now := time.Now()
	if !isDigest(digest) || os.Chtimes(dir, now, now) != nil {
		return "", api.ErrNoFiles.With("digest", digest)
	}

	return dir, nil
}

// add makes the folder for a list of files, unless contents are missing.
func (u uploads) add(list api.FileList) (api.Upload, error) {
	if len(list.Files) > template.MaxPushedEntries {
		return api.Upload{}, api.ErrBadRequest.Errorf("take the files: there are more than %d",
			template.MaxPushedEntries)
	}

	upload := api.Upload{Digest: digestOf(list)}
	if _, absent := u.folder(upload.Digest); absent == nil {
		return upload, nil
	}

	known := u.contents()
	for _, f := range list.Files {
		if !fs.ValidPath(f.Path) || !filepath.IsLocal(f.Path) || (f.SHA256 != "" && !isDigest(f.SHA256)) {
			return api.Upload{}, api.ErrBadRequest.Errorf("take the file %q: its path or its digest is wrong", f.Path)
		}

		if f.SHA256 != "" && known[f.SHA256] == "" {
			upload.Missing = append(upload.Missing, f.SHA256)
		}
	}

	if upload.Missing != nil {
		slices.Sort(upload.Missing)
		return api.Upload{Missing: slices.Compact(upload.Missing)}, nil
	}

	defer u.sweep()

	dir := filepath.Join(u.dir, "files-"+upload.Digest)
	if err := u.write(dir, func(to string) error { return copyFiles(to, list, known) }); err != nil {
		if _, absent := u.folder(upload.Digest); absent != nil { // otherwise another client was faster
			return api.Upload{}, i18n.Errorf("take the files: %w", err)
		}
	}

	return upload, nil
}

// derive returns a folder with the files that fill writes. Equal files get the same one, because a plan depends on it.
func (u uploads) derive(fill func(dir string) error) (string, error) {
	temporary, err := os.MkdirTemp(u.dir, "new-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(temporary)

	if err := fill(temporary); err != nil {
		return "", err
	}

	list, err := api.ListFiles(os.DirFS(temporary))
	if err != nil {
		return "", err
	}

	digest := digestOf(list)
	_ = os.Rename(temporary, filepath.Join(u.dir, "files-"+digest)) // it may be there already
	return u.folder(digest)
}

func digestOf(list api.FileList) string {
	text, _ := json.Marshal(list) // it has only texts and booleans
	return fmt.Sprintf("%x", sha256.Sum256(text))
}

// contents returns a file for each content that the host has, by digest.
func (u uploads) contents() map[string]string {
	known := map[string]string{}
	own, _ := api.ListFiles(os.DirFS(u.source)) // what cannot be read is sent
	for _, f := range own.Files {
		known[f.SHA256] = filepath.Join(u.source, f.Path)
	}

	entries, _ := os.ReadDir(u.dir) // there may be none
	for _, e := range entries {
		known[e.Name()] = filepath.Join(u.dir, e.Name())
	}

	return known
}

// write makes a folder at once, so that a crash leaves a whole one or none.
func (u uploads) write(dir string, fill func(dir string) error) error {
	return u.stage(fill, func(temporary string) error { return os.Rename(temporary, dir) })
}

// stage fills a temporary folder, which install then moves to its place.
func (u uploads) stage(fill, install func(temporary string) error) error {
	if err := os.MkdirAll(u.dir, 0o700); err != nil {
		return err
	}

	temporary, err := os.MkdirTemp(u.dir, "new-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(temporary)

	if err := fill(temporary); err != nil {
		return err
	}

	return install(temporary)
}

func copyFiles(dir string, list api.FileList, contents map[string]string) error {
	left := int64(template.MaxPushed) // a list can name one content many times
	for _, f := range list.Files {
		name := filepath.Join(dir, f.Path)
		mode := fs.FileMode(0o600)

		if f.SHA256 == "" {
			if err := os.MkdirAll(name, 0o700); err != nil {
				return err
			}
			continue
		}

		if f.Executable {
			mode = 0o700
		}

		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			return err
		}

		digest, size, err := copyContent(name, mode, contents[f.SHA256], left)
		left -= size
		switch {
		case left < 0:
			return api.ErrBadRequest.Errorf("they have more than %d MiB", template.MaxPushed>>20)
		case err != nil:
			return err
		case digest != f.SHA256:
			return i18n.Errorf("%s changed meanwhile; try again", f.Path)
		}
	}

	return nil
}

// copyContent copies a file, or one byte more than limit of it, and returns the digest and size of the copy.
func copyContent(name string, mode fs.FileMode, original string, limit int64) (digest string, size int64, err error) {
	in, err := os.Open(original)
	if err != nil {
		return "", 0, err
	}
	defer in.Close()

	out, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, mode)
	if err != nil {
		return "", 0, err
	}

	sum := sha256.New()
	size, err = io.Copy(io.MultiWriter(out, sum), io.LimitReader(in, limit+1))
	return fmt.Sprintf("%x", sum.Sum(nil)), size, errors.Join(err, out.Close())
}

// sweep removes what was not used for uploadLife.
func (u uploads) sweep() {
	entries, _ := os.ReadDir(u.dir) // the next upload tries again, as for the errors below
	for _, e := range entries {
		if info, err := e.Info(); err == nil && time.Since(info.ModTime()) > uploadLife {
			_ = os.RemoveAll(filepath.Join(u.dir, e.Name()))
		}
	}
}

// receive stores the contents in an archive.
func (u uploads) receive(body io.Reader) error {
	if err := os.MkdirAll(u.dir, 0o700); err != nil {
		return err
	}

	left := int64(template.MaxPushed)
	archive := tar.NewReader(body)
	for header, err := range tarfile.Entries(archive) {
		if err == nil && header.Size > left {
			err = i18n.Errorf("they have more than %d MiB", template.MaxPushed>>20)
		}
		if err == nil {
			err = u.keep(archive)
		}

		if _, ofDisk := errors.AsType[*fs.PathError](err); ofDisk {
			return err
		} else if err != nil {
			return api.ErrBadRequest.Errorf("take the contents of files: %w", err)
		}

		left -= header.Size
	}

	return nil
}

// keep stores one content under its digest.
func (u uploads) keep(content io.Reader) error {
	file, err := atomicfile.Create(u.dir, 0o600)
	if err != nil {
		return err
	}
	defer file.Discard()

	sum := sha256.New()
	if _, err := io.Copy(io.MultiWriter(file, sum), content); err != nil {
		return err
	}

	return file.Commit(filepath.Join(u.dir, fmt.Sprintf("%x", sum.Sum(nil))))
}

// promote replaces a copy of the application with the files in a folder. What its commands wrote stays.
func (u uploads) promote(files string) error {
	if !u.copy || files == "" {
		return nil
	}

	copyApplied := func(dir string) error { return os.CopyFS(dir, os.DirFS(files)) }
	if err := u.stage(copyApplied, u.replaceSource); err != nil {
		return i18n.Errorf("replace the files of the application: %w", err)
	}

	return nil
}

// replaceSource moves a folder to the place of the source, with the output of commands. After an error, the source is
// as it was.
func (u uploads) replaceSource(next string) error {
	output := filepath.Join(u.source, template.Output)
	movedOutput := filepath.Join(next, template.Output)
	hasMoved := os.Rename(output, movedOutput) == nil // there may be none

	err := atomicfile.ReplaceDir(u.source, next)
	if err != nil && hasMoved {
		return errors.Join(err, os.Rename(movedOutput, output))
	}

	return err
}

// uploadRoutes adds the routes by which files arrive. added learns of each complete upload.
func uploadRoutes(r router, find func() (uploads, error), added func(u uploads, digest string) error) {
	reply(r, api.PostFiles, func(_ context.Context, list api.FileList) (upload api.Upload, err error) {
		u, err := find()
		if err == nil {
			upload, err = u.add(list)
		}
		if err == nil && upload.Digest != "" {
			err = added(u, upload.Digest)
		}

		return upload, err
	})

	accept(r, api.PostContents, func(_ context.Context, q api.Contents) error {
		u, err := find()
		if err != nil {
			return err
		}
		return u.receive(q.Content)
	})
}
