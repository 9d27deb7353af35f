package catalogue

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing/fstest"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/packages"
	"github.com/roboconf/workbench/model/recipe"
)

// git runs the system's git in the folder dir, on a bare repository. Nothing is checked out, so no hook or filter runs.
type git struct{ dir, repository string }

// run runs git with args, passes input on its standard input, and returns its standard output.
func (g git) run(ctx context.Context, input string, args ...string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, "git", args...)

	// If roboconf runs in a hook of the user's repository, these variables would point git at that repository. The
	// allowed protocols exclude the ext transport, which runs commands (git-remote-ext(1)).
	cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool {
		name, _, _ := strings.Cut(v, "=")
		return slices.Contains([]string{"GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE", "GIT_OBJECT_DIRECTORY"}, name)
	})

	cmd.Env = append(cmd.Env, "GIT_ALLOW_PROTOCOL=file:git:http:https:ssh")
	if g.repository != "" {
		cmd.Env = append(cmd.Env, "GIT_DIR="+g.repository)
	}

	var stderr bytes.Buffer
	cmd.Dir = g.dir
	cmd.Stdin = strings.NewReader(input)
	cmd.Stderr = &stderr
	cmd.WaitDelay = time.Second

	out, err := cmd.Output()
	switch {
	case errors.Is(err, exec.ErrNotFound):
		return nil, i18n.Errorf("git is not installed; install it, or add the package from a folder")
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case err != nil && stderr.Len() > 0:
		first, _, _ := strings.Cut(strings.TrimSpace(stderr.String()), "\n")
		return nil, i18n.Errorf("git %s: %s", args[0], strings.TrimPrefix(first, "fatal: "))
	}

	return out, err
}

// fetchGit fetches the tag of ref into a temporary repository, and reads the package from there.
func fetchGit(ctx context.Context, ref Ref, dir string) (*Package, error) {
	repository, err := os.MkdirTemp("", "roboconf-package-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(repository)

	g := git{dir, repository}
	if _, err := g.run(ctx, "", "init", "--quiet", "--bare", "--template="); err != nil {
		return nil, err
	}

	if _, err := g.run(ctx, "", "fetch", "--quiet", "--depth=1",
		"--no-tags", "--", ref.Location, "refs/tags/"+ref.Tag); err != nil {
		return nil, err
	}

	commit, err := g.run(ctx, "", "rev-parse", "FETCH_HEAD^{commit}")
	if err != nil {
		return nil, err
	}

	tree, err := g.run(ctx, "", "ls-tree", "-r", "-z", "--long", "FETCH_HEAD:"+ref.Dir)
	if err != nil {
		return nil, i18n.Errorf("the tag %s has no folder %s", ref.Tag, ref.Dir)
	}

	files, err := g.readBlobs(ctx, string(tree))
	if err != nil {
		return nil, err
	}

	p, err := Read(files)
	if err != nil {
		return nil, err
	}

	if named := tagVersion.FindString(ref.Tag); named != "" && named != p.Version.String() {
		return nil, versionMismatchError{ref.Tag, p.Manifest}
	}

	p.Commit = string(bytes.TrimSpace(commit))
	return p, nil
}

// versionMismatchError is returned for a tag whose version number differs from the version of the package, as happens
// in a repository with several packages.
type versionMismatchError struct {
	tag      string
	manifest packages.Manifest
}

func (e versionMismatchError) Error() string { return e.Words().String() }

// Words returns the error message as a translatable text.
func (e versionMismatchError) Words() i18n.Text {
	return i18n.Textf("the tag %s has version %s of %s", e.tag, e.manifest.Version, e.manifest.Name)
}

// blob is a file of a commit.
type blob struct {
	name, id string
	size     int
	mode     fs.FileMode
}

// parseTree parses the entries "MODE TYPE ID SIZE\tPATH" of git-ls-tree(1).
func parseTree(tree string) (list []blob, err error) {
	total := 0
	for entry := range strings.FieldsFuncSeq(tree, func(r rune) bool { return r == 0 }) {
		info, name, _ := strings.Cut(entry, "\t")
		words := strings.Fields(info)
		switch {
		case len(words) != 4:
			return nil, i18n.Errorf("git lists %q, which is no file", entry)
		case words[0] == "120000":
			return nil, linkError(name)
		case words[0] == "160000":
			return nil, i18n.Errorf("%s is a submodule, whose content the tag does not have", name)
		case !recipe.ValidName(name):
			return nil, nameError(name)
		}

		b := blob{name: name, id: words[2], mode: 0o644}
		if words[0] == "100755" {
			b.mode = 0o755
		}

		b.size, err = strconv.Atoi(words[3])
		total += b.size
		if err != nil || b.size < 0 || b.size > recipe.MaxBytes || total > recipe.MaxBytes ||
			len(list) == recipe.MaxFiles {
			return nil, errTooLarge
		}

		list = append(list, b)
	}

	return list, nil
}

// readBlobs returns the contents of the files in tree, which is the output of git-ls-tree(1). It relies on
// git-cat-file(1) printing a header line before each file and a newline after it.
func (g git) readBlobs(ctx context.Context, tree string) (fstest.MapFS, error) {
	list, err := parseTree(tree)
	if err != nil {
		return nil, err
	}

	var ids strings.Builder
	for _, b := range list {
		ids.WriteString(b.id + "\n")
	}

	out, err := g.run(ctx, ids.String(), "cat-file", "--batch")
	if err != nil {
		return nil, err
	}

	files := fstest.MapFS{}
	for _, b := range list {
		_, out, _ = bytes.Cut(out, []byte("\n"))
		if len(out) <= b.size {
			return nil, i18n.Errorf("git has no content for %s", b.name)
		}
		files[b.name] = &fstest.MapFile{Data: out[:b.size], Mode: b.mode}
		out = out[b.size+1:]
	}

	return files, nil
}

// Latest returns a reference to the newest version in a git repository that is compatible with the version have. It
// returns ref unchanged if there is no newer version, or if the source is not a repository. skipped explains why newer
// tags were ignored.
func Latest(ctx context.Context, ref Ref, dir string, have packages.Version) (_ Ref, skipped []error, err error) {
	if ref.Kind != FromGit {
		return ref, nil, nil
	}

	out, err := git{dir: dir}.run(ctx, "", "ls-remote", "--tags", "--refs", "--", ref.Location)
	if err != nil {
		return ref, nil, i18n.Errorf("list the versions at %s: %w", ref.Location, err)
	}

	var newer []packages.Version
	for line := range strings.Lines(string(out)) {
		_, numbers, _ := strings.Cut(strings.TrimSpace(line), "\trefs/tags/"+ref.tagPrefix())
		if v, err := packages.ParseVersion(numbers); err == nil &&
			numbers == v.String() && v != have && v.Satisfies(have) {
			newer = append(newer, v)
		}
	}

	slices.SortFunc(newer, packages.Version.Compare)
	for _, v := range slices.Backward(newer) {
		_, err := fetchGit(ctx, ref.At(v), dir)
		if _, ok := errors.AsType[versionMismatchError](err); !ok {
			return ref.At(v), skipped, nil // Fetch reports any other error
		}
		skipped = append(skipped, err)
	}

	return ref, skipped, nil
}
