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

// uploadRetention is how long uploaded files are kept after their last use.
const uploadRetention = time.Hour

// uploadStore keeps the files that clients have uploaded for one application. Each complete list of files is stored as
// a folder, and each content that is not yet in such a folder is stored as a file. Both are named after their digest.
type uploadStore struct {
	dir    string
	source string // the application's folder
	// sourceIsCopy is set if source is a copy, which is replaced by the files that are applied. A user's own folder is
	// never changed.
	sourceIsCopy bool
}

// uploadStoreFor returns the upload store of the application in the folder source. If that folder is below
// Program.Copies, the store is next to it. Otherwise the store is in the deployment's folder.
func (p Program) uploadStoreFor(source string, find func() (deployment.Handle, error)) (uploadStore, error) {
	resolved, _ := filepath.EvalSymlinks(p.Copies) // records store folders with symbolic links resolved
	below := func(dir string) bool { return dir != "" && strings.HasPrefix(source, dir+string(filepath.Separator)) }
	if below(p.Copies) || below(resolved) {
		return uploadStore{source + "%draft", source, true}, nil // no escaped folder name has this suffix
	}

	f, err := find()
	return uploadStore{dir: filepath.Join(f.Dir, "uploads"), source: f.Source, sourceIsCopy: f.Uploaded()}, err
}

var isDigest = regexp.MustCompile(`^[0-9a-f]{64}$`).MatchString

// folderFor returns the folder of the uploaded files with the given digest, and marks the folder as recently used. It
// returns "" for an empty digest.
func (u uploadStore) folderFor(digest string) (string, error) {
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

// addFileList creates the folder for a list of files and returns its digest. If some contents have not been uploaded
// yet, it returns their digests instead.
func (u uploadStore) addFileList(list api.FileList) (api.Upload, error) {
	if len(list.Files) > template.MaxPushedEntries {
		return api.Upload{}, api.ErrBadRequest.Errorf("take the files: there are more than %d",
			template.MaxPushedEntries)
	}

	upload := api.Upload{Digest: digestOf(list)}
	if _, findErr := u.folderFor(upload.Digest); findErr == nil {
		return upload, nil
	}

	known := u.knownContents()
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

	defer u.removeExpired()

	dir := filepath.Join(u.dir, "files-"+upload.Digest)
	if err := u.writeFolder(dir, func(to string) error { return copyFiles(to, list, known) }); err != nil {
		if _, findErr := u.folderFor(upload.Digest); findErr != nil { // otherwise another client was faster
			return api.Upload{}, i18n.Errorf("take the files: %w", err)
		}
	}

	return upload, nil
}

// deriveFolder stores the files that fill writes as a new upload, and returns its folder. Equal files always get the
// same folder, because a plan depends on the folder's path.
func (u uploadStore) deriveFolder(fill func(dir string) error) (string, error) {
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
	_ = os.Rename(temporary, filepath.Join(u.dir, "files-"+digest)) // the folder may already exist
	return u.folderFor(digest)
}

// digestOf returns the SHA-256 digest that identifies a list of files.
func digestOf(list api.FileList) string {
	text, _ := json.Marshal(list) // the list has only strings and booleans
	return fmt.Sprintf("%x", sha256.Sum256(text))
}

// knownContents maps the digest of each content that this host already has to a file with that content.
func (u uploadStore) knownContents() map[string]string {
	known := map[string]string{}
	own, _ := api.ListFiles(os.DirFS(u.source)) // the client sends whatever cannot be read here
	for _, f := range own.Files {
		known[f.SHA256] = filepath.Join(u.source, f.Path)
	}

	entries, _ := os.ReadDir(u.dir) // the folder may not exist
	for _, e := range entries {
		known[e.Name()] = filepath.Join(u.dir, e.Name())
	}

	return known
}

// writeFolder creates dir atomically, so that a crash leaves either the complete folder or none.
func (u uploadStore) writeFolder(dir string, fill func(dir string) error) error {
	return u.stageFolder(fill, func(temporary string) error { return os.Rename(temporary, dir) })
}

// stageFolder creates a temporary folder, calls fill to write its files, and then calls install to move it into place.
func (u uploadStore) stageFolder(fill, install func(temporary string) error) error {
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

// copyFiles creates the listed files in dir, and verifies their digests and total size. contents maps each digest to
// the file to copy.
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

// copyContent copies the file original to name, and returns the digest and the size of the copy. It copies at most
// limit+1 bytes, so that the caller can detect a file that is too large.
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

// removeExpired removes the uploads that have not been used for uploadRetention.
func (u uploadStore) removeExpired() {
	// Errors are ignored here and below, because the next upload tries again.
	entries, _ := os.ReadDir(u.dir)
	for _, e := range entries {
		if info, err := e.Info(); err == nil && time.Since(info.ModTime()) > uploadRetention {
			_ = os.RemoveAll(filepath.Join(u.dir, e.Name()))
		}
	}
}

// receiveArchive stores each file of a tar archive under its digest.
func (u uploadStore) receiveArchive(body io.Reader) error {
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
			err = u.storeContent(archive)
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

// storeContent stores one content under its digest.
func (u uploadStore) storeContent(content io.Reader) error {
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

// installAsSource replaces the application's folder with the given folder of uploaded files, and keeps the output of
// the application's commands. It does nothing if the application's folder is not a copy, or if files is "".
func (u uploadStore) installAsSource(files string) error {
	if !u.sourceIsCopy || files == "" {
		return nil
	}

	copyApplied := func(dir string) error { return os.CopyFS(dir, os.DirFS(files)) }
	if err := u.stageFolder(copyApplied, u.replaceSource); err != nil {
		return i18n.Errorf("replace the files of the application: %w", err)
	}

	return nil
}

// replaceSource replaces the source folder with the folder next, and carries over the output of commands. After an
// error, the source folder is unchanged.
func (u uploadStore) replaceSource(next string) error {
	output := filepath.Join(u.source, template.Output)
	movedOutput := filepath.Join(next, template.Output)
	hasMoved := os.Rename(output, movedOutput) == nil // there may be no output

	err := atomicfile.ReplaceDir(u.source, next)
	if err != nil && hasMoved {
		return errors.Join(err, os.Rename(movedOutput, output))
	}

	return err
}

// addUploadRoutes adds the routes through which clients upload files. onUpload is called for each complete upload.
func addUploadRoutes(r router, find func() (uploadStore, error), onUpload func(u uploadStore, digest string) error) {
	addReply(r, api.PostFiles, func(_ context.Context, list api.FileList) (upload api.Upload, err error) {
		u, err := find()
		if err == nil {
			upload, err = u.addFileList(list)
		}
		if err == nil && upload.Digest != "" {
			err = onUpload(u, upload.Digest)
		}

		return upload, err
	})

	addAction(r, api.PostContents, func(_ context.Context, q api.Contents) error {
		u, err := find()
		if err != nil {
			return err
		}
		return u.receiveArchive(q.Content)
	})
}
