package files

import (
	"archive/tar"
	"bufio"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/codec/tarfile"
	"github.com/roboconf/workbench/runtime/message"
)

// These constants limit the contents of the packs of a request. A pack is a tar archive, and its members are the files
// in it.
const (
	maxMembers    = 200_000
	maxMemberSize = 8 << 20
	maxLinkSize   = 4096
)

// expandPacks reads the packs in a list of files. packed maps the digest of each pack to its members, which have
// neither digests nor contents. plain holds the other files of the list, except files whose name also occurs in a pack.
func expandPacks(list []message.File, open Opener) (plain []message.File, packed map[string][]message.File, err error) {
	packed = map[string][]message.File{}
	seen := map[string]bool{}
	for _, f := range list {
		if f.Mode != message.ModePack {
			plain = append(plain, f)
			continue
		}

		err := readPack(f, open, false, func(member message.File) error {
			packed[f.SHA256] = append(packed[f.SHA256], member)
			if len(seen) > 2*maxMembers {
				return refusalf("more than %d files", maxMembers)
			}
			return reserveName(seen, member.Name)
		})
		if err != nil {
			return nil, nil, fmt.Errorf("read the pack with %s: %w", f.Name, err)
		}
	}

	plain = slices.DeleteFunc(plain, func(f message.File) bool { return seen[f.Name] })
	for _, f := range plain {
		if err := reserveName(seen, f.Name); err != nil {
			return nil, nil, err
		}
	}

	return plain, packed, nil
}

// readPack calls visit for each member of a pack. If withContents is set, the members have Data and SHA256, and the
// digest of the pack is verified at its end.
func readPack(pack message.File, open Opener, withContents bool, visit func(message.File) error) error {
	from, err := openContent(pack, open)
	if err != nil {
		return err
	}
	defer from.Close()

	// Without a wrapper around the reader, package tar skips contents by seeking.
	sum := sha256.New()
	in := io.Reader(from)
	if withContents {
		in = bufio.NewReaderSize(io.TeeReader(from, sum), 64<<10)
	}

	archive := tar.NewReader(in)
	for header, err := range tarfile.Entries(archive) {
		if err != nil {
			return err
		}

		f, err := parseMember(header)
		if err == nil && withContents {
			if f.Data == nil {
				f.Data = make([]byte, f.Size)
				_, err = io.ReadFull(archive, f.Data)
			}
			own := sha256.Sum256(f.Data)
			f.SHA256 = hex.EncodeToString(own[:])
		}

		if err == nil {
			err = visit(f)
		}

		if err != nil {
			return err
		}
	}

	if withContents && hex.EncodeToString(sum.Sum(nil)) != pack.SHA256 {
		return ErrDigest
	}

	return nil
}

// parseMember returns the member of a pack that a tar header describes. It must be a link or a regular file of limited
// size, with a valid name in files/.
func parseMember(h *tar.Header) (message.File, error) {
	f := message.File{Name: h.Name, Size: h.Size, Mode: message.ModeOf(fs.FileMode(h.Mode))}
	if h.Typeflag == tar.TypeSymlink {
		f.Mode = message.ModeLink
		f.Data = []byte(h.Linkname)
		f.Size = int64(len(h.Linkname))
	} else if h.Typeflag != tar.TypeReg || h.Size < 0 || h.Size > maxMemberSize {
		return f, refusalf("%.80q is neither a link nor a file of at most %d bytes", h.Name, maxMemberSize)
	}

	if !strings.HasPrefix(f.Name, publicFolder) {
		return f, refusalf("%.80q is not in %s", f.Name, publicFolder)
	}

	return f, errors.Join(CheckName(f.Name), checkMode(f))
}

// writeLink creates a link, unless it already exists. The target of the link must be inside files/.
func writeLink(root *os.Root, f message.File, open Opener) error {
	from, err := openContent(f, open)
	if err != nil {
		return err
	}
	defer from.Close()

	text, err := io.ReadAll(io.LimitReader(from, maxLinkSize))
	if sum := sha256.Sum256(text); err != nil || hex.EncodeToString(sum[:]) != f.SHA256 {
		return cmp.Or(err, ErrDigest)
	}

	target := string(text)
	if path.IsAbs(target) || !strings.HasPrefix(path.Join(path.Dir(f.Name), target)+"/", publicFolder) {
		return refusalf("the link leads to %.80q, outside of %s", target, publicFolder)
	}

	if now, err := root.Readlink(f.Name); err == nil && now == target {
		return nil
	}

	if err := cmp.Or(root.MkdirAll(path.Dir(f.Name), 0o755), root.RemoveAll(tempName)); err != nil {
		return err
	}

	if err := root.Symlink(target, tempName); err != nil {
		return err
	}

	return root.Rename(tempName, f.Name)
}
