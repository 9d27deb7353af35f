package tree

import (
	"bytes"
	"cmp"
	"io"
	"io/fs"
	"os"
	"strconv"

	"github.com/roboconf/workbench/runtime/plugin/program"
)

type owner struct{ uid, gid int }

// lookUpOwner resolves USER[:GROUP]. A number without a group is used for the group too (Dockerfile reference, COPY
// --chown).
func lookUpOwner(name string) (owner, error) {
	if _, err := strconv.Atoi(name); err == nil {
		name += ":" + name
	}
	a, err := program.LookUp(os.DirFS("/"), name)
	return owner{int(a.UID), int(a.GID)}, err
}

// node is a regular file, a link or an empty folder that can be written once.
type node struct {
	mode    fs.FileMode // 0 for a regular file with the mode of the one that it replaces
	owner   *owner      // nil for the owner of the file that it replaces
	target  string
	content io.Reader
	size    int64
}

// withNode calls a function with the node that is at a path now.
func withNode(name string, do func(node) error) error {
	info, err := os.Lstat(name)
	if err != nil {
		return err
	}

	n := node{mode: info.Mode(), owner: new(ownerOf(info)), size: info.Size()}
	if n.mode.IsRegular() {
		f, err := os.Open(name)
		if err != nil {
			return err
		}
		defer f.Close()
		n.content = f
	} else if !n.mode.IsDir() {
		n.target, err = os.Readlink(name)
		if err != nil {
			return err
		}
	}

	return do(n)
}

// inheritFrom sets the mode and the owner that the node leaves open, using the file that it replaces. old may be nil.
func (n *node) inheritFrom(old fs.FileInfo) {
	if old != nil {
		n.owner = cmp.Or(n.owner, new(ownerOf(old)))
		if old.Mode().IsRegular() {
			n.mode = cmp.Or(n.mode, old.Mode())
		}
	}
	n.mode = cmp.Or(n.mode, 0o644)
}

// write creates the node under a name that nothing else uses.
func (n node) write(name string) error {
	err := os.RemoveAll(name) // a crash may have left it
	switch {
	case err != nil:
	case n.mode.IsDir():
		err = os.Mkdir(name, 0o700)
	case n.mode.IsRegular():
		err = n.writeContent(name)
	default:
		err = os.Symlink(n.target, name)
	}

	if err == nil && n.owner != nil {
		err = os.Lchown(name, n.owner.uid, n.owner.gid)
	}
	if err == nil && n.mode.Type() != fs.ModeSymlink {
		err = os.Chmod(name, n.mode) // after the owner, whose change clears the set-user-ID bit (chown(2))
	}

	return err
}

func (n node) writeContent(name string) error {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}

	_, err = io.CopyN(f, n.content, n.size)
	return cmp.Or(err, f.Close())
}

// equals compares n with a node from withNode, ignoring their owners. It consumes the content of n. If the nodes
// differ, it restores that content, so that n can still be written as long as old is open.
func (n *node) equals(old node) bool {
	switch {
	case !n.mode.IsRegular():
		return n.mode.Type() == old.mode.Type() && n.target == old.target
	case n.mode != old.mode || n.size != old.size:
		return false
	}

	size := min(n.size, 32<<10)
	ours := make([]byte, size)
	theirs := make([]byte, size)
	file := old.content.(io.ReaderAt)
	for at := int64(0); at < n.size; at += size {
		got, err := io.ReadFull(n.content, ours[:min(size, n.size-at)])
		has, _ := file.ReadAt(theirs, at) // a short read counts as a difference too
		if err != nil || !bytes.Equal(ours[:got], theirs[:has]) {
			n.content = io.MultiReader(io.NewSectionReader(file, 0, at), bytes.NewReader(ours[:got]), n.content)
			return false
		}
	}

	return true
}
