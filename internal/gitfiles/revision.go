package gitfiles

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// The errors of FindRevision.
var (
	ErrNoRepository = i18n.Errorf("the folder is not in a git repository")
	ErrNoRevision   = i18n.Errorf("git knows no such commit")
)

// Revision is a commit whose files can be read without a checkout. It must not be used by several goroutines.
type Revision struct {
	Commit, Subject string
	// Folder is the folder in which the revision was looked up. Like all names of a Revision, it has slashes, and is
	// relative to the top of the repository.
	Folder string

	dir      string
	entries  []entry // nil until they are needed
	exported map[string]bool
}

// entry is a file or a symbolic link of a commit.
type entry struct{ mode, id, name string }

// The modes of git-fast-import(1).
const (
	modeExecutable = "100755"
	modeLink       = "120000"
)

// FindRevision resolves a name such as HEAD~1, a branch or a tag in the repository that contains a folder.
func FindRevision(ctx context.Context, dir, name string) (*Revision, error) {
	dir, err := filepath.Abs(dir)
	if err == nil {
		dir, err = filepath.EvalSymlinks(dir)
	}
	if err != nil {
		return nil, err
	}

	if findRepository(dir) == "" {
		return nil, ErrNoRepository
	}

	r := &Revision{dir: dir, exported: map[string]bool{}}
	prefix, err := r.git(ctx, "rev-parse", "--show-prefix")
	if err != nil {
		return nil, err
	}

	r.Folder = path.Clean(strings.TrimSuffix(prefix, "\n"))

	// A suffix cannot be added to every name, such as :/text, so the object is peeled in a second step.
	object, err := r.git(ctx, "rev-parse", "--verify", "--quiet", "--end-of-options", name)
	if err != nil || strings.HasPrefix(object, "^") {
		return nil, errors.Join(ErrNoRevision, ctx.Err())
	}

	commit, err := r.git(ctx, "rev-parse", "--verify", "--quiet", strings.TrimSpace(object)+"^{commit}")
	if err != nil {
		return nil, errors.Join(ErrNoRevision, ctx.Err())
	}

	r.Commit = strings.TrimSpace(commit)
	r.Subject = subjectOf(ctx, dir, r.Commit)

	return r, nil
}

// git runs a command in the repository, and returns its output.
func (r *Revision) git(ctx context.Context, args ...string) (string, error) {
	out, err := gitCommand(ctx, r.dir, args...).Output()
	if failed, ok := errors.AsType[*exec.ExitError](err); ok {
		return "", i18n.Errorf("git %s: %s", args[0], string(bytes.TrimSpace(failed.Stderr)))
	}

	return string(out), err
}

// Names returns the names of all files and links of the revision, without those in submodules.
func (r *Revision) Names(ctx context.Context) (names []string, err error) {
	if err := r.readEntries(ctx); err != nil {
		return nil, err
	}

	for _, e := range r.entries {
		names = append(names, e.name)
	}

	return names, nil
}

func (r *Revision) readEntries(ctx context.Context) error {
	if r.entries != nil {
		return nil
	}

	out, err := r.git(ctx, "ls-tree", "-r", "-z", "--full-tree", r.Commit)
	for line := range strings.SplitSeq(out, "\x00") {
		head, name, _ := strings.Cut(line, "\t")
		if fields := strings.Fields(head); len(fields) == 3 && fields[1] == "blob" { // mode, type, object
			r.entries = append(r.entries, entry{fields[0], fields[2], name})
		}
	}

	return err
}

// Export writes the files below a folder of the revision, at their full names, into an existing folder on the disk. It
// also writes the files of the revision that their links lead to. Files that it has written before are skipped, so the
// destination must be the same in each call.
func (r *Revision) Export(ctx context.Context, folder, to string) error {
	if err := r.readEntries(ctx); err != nil {
		return err
	}

	root, err := os.OpenRoot(to) // no name and no link of the commit leads a write out of it
	if err != nil {
		return err
	}
	defer root.Close()

	for wanted := []string{folder}; len(wanted) > 0; wanted = wanted[1:] {
		targets, err := r.writeEntries(ctx, root, r.takeEntries(wanted[0]))
		if err != nil {
			return err
		}
		wanted = append(wanted, targets...)
	}

	return nil
}

// takeEntries returns the entries at or below a name that have not been exported yet, and marks them as exported.
func (r *Revision) takeEntries(name string) (list []entry) {
	for _, e := range r.entries {
		isInside := name == "." || e.name == name || strings.HasPrefix(e.name, name+"/")
		if isInside && !r.exported[e.name] {
			r.exported[e.name] = true
			list = append(list, e)
		}
	}

	return list
}

// writeEntries writes entries with a single process of git. It returns the names that the links among them lead to.
func (r *Revision) writeEntries(ctx context.Context, root *os.Root, entries []entry) (targets []string, err error) {
	if entries == nil {
		return nil, nil
	}

	var ids strings.Builder
	for _, e := range entries {
		ids.WriteString(e.id + "\n")
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	cmd := gitCommand(ctx, r.dir, "cat-file", "--batch")
	cmd.Stdin = strings.NewReader(ids.String())
	pipe, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return nil, err
	}

	objects := bufio.NewReader(pipe)
	for _, e := range entries {
		target, err := writeEntry(root, e, objects)
		if err != nil {
			cancel()
			_ = cmd.Wait() // it was killed
			return nil, i18n.Errorf("read %s: %w", e.name, err)
		}

		if target != "" && !path.IsAbs(target) {
			targets = append(targets, path.Join(path.Dir(e.name), target))
		}
	}

	return targets, cmd.Wait()
}

// writeEntry writes the next object of git cat-file --batch, which is "ID TYPE SIZE", a line break, the content and
// another line break. It returns the target if the entry is a link.
func writeEntry(root *os.Root, e entry, objects *bufio.Reader) (target string, err error) {
	header, _ := objects.ReadString('\n')
	fields := strings.Fields(header)
	if len(fields) != 3 {
		return "", i18n.Errorf("the repository does not have this file, as after a partial clone")
	}

	size, err := strconv.ParseInt(fields[2], 10, 64)
	if err != nil {
		return "", err
	}

	if err := root.MkdirAll(path.Dir(e.name), 0o755); err != nil {
		return "", err
	}

	if e.mode == modeLink {
		target, err = writeLink(root, e, io.LimitReader(objects, size))
	} else {
		err = writeFile(root, e, io.LimitReader(objects, size))
	}
	if err != nil {
		return "", err
	}

	_, err = objects.Discard(1)
	return target, err
}

func writeLink(root *os.Root, e entry, content io.Reader) (string, error) {
	target, err := io.ReadAll(content)
	if err != nil {
		return "", err
	}

	return string(target), root.Symlink(string(target), e.name)
}

func writeFile(root *os.Root, e entry, content io.Reader) error {
	mode := fs.FileMode(0o644)
	if e.mode == modeExecutable {
		mode = 0o755
	}

	file, err := root.OpenFile(e.name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, mode)
	if err != nil {
		return err
	}

	_, err = io.Copy(file, content)
	return errors.Join(err, file.Close())
}
