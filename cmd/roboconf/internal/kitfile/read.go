package kitfile

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/klauspost/compress/zstd"

	"github.com/roboconf/workbench/docker/transfer"
	"github.com/roboconf/workbench/internal/codec/tarfile"
	"github.com/roboconf/workbench/internal/i18n"
)

// These errors are the reasons for which a file is refused.
var (
	ErrNoKit   = i18n.Errorf("it is not a kit; roboconf kit make writes one")
	ErrNewer   = i18n.Errorf("a newer roboconf has made it; use the program that is inside the kit")
	ErrCut     = i18n.Errorf("the kit is incomplete; copy it again, and wait for the end of the copy")
	ErrAltered = i18n.Errorf("the kit is damaged, or was altered; copy it again")
)

// maxIndexSize limits the memory that is used for a file that is not verified yet.
const maxIndexSize = 16 << 20

// Kit is an open kit. Until Verify has succeeded, its content may only be used to refuse the file early.
type Kit struct {
	Index

	body    *io.SectionReader
	trailer []byte
	members map[string]*io.SectionReader
	files   []*tar.Header
	decoder *zstd.Decoder
}

// Open reads the table of contents of a kit, which is fast regardless of the size of the kit.
func Open(file io.ReaderAt, size int64) (*Kit, error) {
	in := tar.NewReader(io.NewSectionReader(file, 0, size))
	format := 0
	if head, err := in.Next(); err != nil || head.Name != formatName {
		return nil, ErrNoKit
	}

	_, _ = fmt.Fscan(io.LimitReader(in, tarBlockSize), &format)

	if format > Format { // the checksum catches any other value
		return nil, ErrNewer
	}

	k := &Kit{trailer: make([]byte, 4*tarBlockSize), members: map[string]*io.SectionReader{}}
	size -= int64(len(k.trailer))
	if size < 0 {
		return nil, ErrCut
	}

	if _, err := file.ReadAt(k.trailer, size); err != nil {
		return nil, err
	} else if !bytes.HasPrefix(k.trailer, []byte(sumName)) {
		return nil, ErrCut
	}

	k.body = io.NewSectionReader(file, 0, size)

	if k.readTable() != nil || !k.isComplete() {
		return nil, ErrAltered
	}

	// Without concurrency it starts no goroutine, so it need not be closed.
	// valid options
	k.decoder, _ = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(16<<20))
	return k, nil
}

// readTable records the position of each member, and reads the index. It refuses members that are not plain files or
// links with valid and unique names.
func (k *Kit) readTable() error {
	for head, err := range tarfile.Entries(tar.NewReader(k.body)) {
		if err != nil {
			return err
		}

		plain := head.Typeflag == tar.TypeReg || (head.Typeflag == tar.TypeSymlink && head.Size == 0)
		if !plain || !fs.ValidPath(head.Name) || k.members[head.Name] != nil || head.Size > k.body.Size() {
			return ErrAltered
		}

		at, _ := k.body.Seek(0, io.SeekCurrent) // the arguments are valid
		k.members[head.Name] = io.NewSectionReader(k.body, at, head.Size)

		if strings.HasPrefix(head.Name, Files+"/") {
			k.files = append(k.files, head)
		}
	}

	if k.members[indexName] == nil {
		return ErrAltered
	}

	return json.NewDecoder(io.LimitReader(k.members[indexName], maxIndexSize)).Decode(&k.Index)
}

// IsEntry reports whether a name is valid for a project in a kit. A hidden name is not, because it could become one of
// the user's settings.
func IsEntry(name string) bool {
	return filepath.IsLocal(name) && name[0] != '.' && !strings.ContainsAny(name, `/\`)
}

// StaysInside reports whether a symbolic link leads to a path inside of its project. name is relative to the project.
func StaysInside(name, target string) bool {
	return !path.IsAbs(target) && filepath.IsLocal(path.Join(path.Dir(name), target))
}

// splitMemberName returns the project or course to which a member in Files belongs, and the path of the member inside
// of it.
func splitMemberName(head *tar.Header) (entry, rest string) {
	entry, rest, _ = strings.Cut(strings.TrimPrefix(head.Name, Files+"/"), "/")
	return entry, rest
}

// isComplete reports whether the kit has everything that its index names, and none of its links leaves its project.
func (k *Kit) isComplete() bool {
	entries := map[string]bool{}
	for _, head := range k.files {
		entry, rest := splitMemberName(head)
		entries[entry] = true
		if head.Typeflag == tar.TypeSymlink &&
			(rest == "" || !StaysInside(rest, head.Linkname)) {
			return false
		}
	}

	for _, i := range k.Images {
		for _, b := range transfer.Blobs(i.Manifest) {
			if b.Digest.Validate() != nil || b.Size < 0 || k.members[blobName(b)] == nil {
				return false
			}
		}
	}

	return !slices.ContainsFunc(k.Entries(), func(name string) bool { return !IsEntry(name) || !entries[name] })
}

// Verify reads the whole file, checks its checksum, and returns its fingerprint.
func (k *Kit) Verify(ctx context.Context) (string, error) {
	const chunk = 16 << 20
	h := sha256.New()
	buffer := make([]byte, 256<<10)
	for at := int64(0); at < k.body.Size(); at += chunk {
		if _, err := io.CopyBuffer(h, io.NewSectionReader(k.body, at, chunk), buffer); err != nil || ctx.Err() != nil {
			return "", cmp.Or(err, ctx.Err())
		}
	}

	if !bytes.Equal(k.trailer, trailer(h.Sum(nil))) {
		return "", ErrAltered
	}

	return fingerprint(h.Sum(nil)), nil
}

func (k *Kit) openMember(name string) io.Reader {
	return io.NewSectionReader(k.members[name], 0, k.members[name].Size())
}

// Blob returns the decompressed content of a blob. It is the transfer.Opener for the images of the kit. The reader is
// only valid until the next call.
func (k *Kit) Blob(b transfer.Blob) (io.Reader, error) {
	return k.decoder, k.decoder.Reset(k.openMember(blobName(b)))
}

// Unpack writes the given entries into an empty folder.
func (k *Kit) Unpack(dir string, entries []string) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()

	for _, head := range k.files {
		if entry, rest := splitMemberName(head); slices.Contains(entries, entry) {
			if err := k.unpackMember(root, filepath.Join(entry, rest), head); err != nil {
				return err
			}
		}
	}

	return nil
}

func (k *Kit) unpackMember(root *os.Root, name string, head *tar.Header) error {
	if err := root.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return err
	}

	if head.Typeflag == tar.TypeSymlink {
		return root.Symlink(head.Linkname, name)
	}

	f, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, Permissions(head.FileInfo().Mode()))
	if err != nil {
		return err
	}

	_, err = io.Copy(f, k.openMember(head.Name))
	return cmp.Or(err, f.Close())
}
