package dockerfile

import (
	"archive/tar"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moby/patternmatcher"
	"github.com/moby/patternmatcher/ignorefile"

	"github.com/roboconf/workbench/internal/codec/tarfile"
	"github.com/roboconf/workbench/internal/i18n"
)

// IgnoreSuffix is appended to the name of a Dockerfile to get the name of its own ignore file.
const IgnoreSuffix = ".dockerignore"

// Context is a build context: a folder together with a Dockerfile. The Dockerfile may be outside of the folder.
type Context struct {
	Dir    string
	Text   string // the content of the Dockerfile
	Ignore string // the content of the ignore file
	// Extended is set if Text or Ignore differ from the files of the user.
	Extended bool

	matcher *patternmatcher.PatternMatcher
}

// Open reads a Dockerfile and its ignore file. If the Dockerfile has no ignore file of its own, Open reads the ignore
// file of the context (Docker's manual, "Build context"). The paths in hidden are ignored too, if they are below dir.
// All paths must be absolute.
func Open(dir, file string, hidden ...string) (*Context, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}

	ignore, err := os.ReadFile(file + IgnoreSuffix)
	if errors.Is(err, fs.ErrNotExist) {
		ignore, err = os.ReadFile(filepath.Join(dir, IgnoreSuffix))
	}

	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}

	c := &Context{Dir: dir, Text: string(text), Ignore: string(ignore)}
	for _, name := range hidden {
		if below, err := filepath.Rel(dir, name); err == nil && below != "." && filepath.IsLocal(below) {
			literal := strings.NewReplacer("[", `\[`, "*", `\*`, "?", `\?`).Replace(filepath.ToSlash(below))
			c.Ignore = c.Ignore + "\n/" + literal + "\n"
			c.Extended = true
		}
	}

	patterns, err := ignorefile.ReadAll(strings.NewReader(c.Ignore))
	if err == nil {
		c.matcher, err = patternmatcher.New(patterns)
	}

	if err != nil {
		return nil, i18n.Errorf("read the %s of %s: %w", IgnoreSuffix, dir, err)
	}

	return c, nil
}

// Whole returns a context that sends everything except .git to the builder. Its ignore file needs that one line,
// because builders fall back to the ignore file of the folder when they get an empty one.
func Whole(dir, text string) *Context {
	matcher, _ := patternmatcher.New([]string{".git"}) // the pattern is valid
	return &Context{Dir: dir, Text: text, Ignore: ".git\n", Extended: true, matcher: matcher}
}

// Ignores reports whether a path of the context is withheld from the builder.
func (c *Context) Ignores(name string) bool {
	ignored, _ := c.matcher.MatchesOrParentMatches(name) // Open has checked the patterns
	return ignored
}

// MayKeepBelow reports whether a line with ! may bring back a part of an ignored folder.
func (c *Context) MayKeepBelow(dir string) bool {
	return slices.ContainsFunc(c.matcher.Patterns(), func(p *patternmatcher.Pattern) bool {
		return p.Exclusion() && (strings.Contains(p.String(), "**") || overlaps(filepath.ToSlash(p.String()), dir))
	})
}

// Walk calls visit for the path start and for everything below it, except for ignored paths.
func (c *Context) Walk(start string, visit func(name string, d fs.DirEntry) error) error {
	return fs.WalkDir(os.DirFS(c.Dir), start, func(name string, d fs.DirEntry, err error) error {
		switch {
		case name == ".":
			return err
		case !c.Ignores(name) && err != nil:
			return err
		case !c.Ignores(name):
			return visit(name, d)
		case d != nil && d.IsDir() && !c.MayKeepBelow(name):
			return fs.SkipDir
		}

		return nil
	})
}

// ArchivedName is the name of the Dockerfile in an Archive.
const ArchivedName = ".roboconf.Dockerfile"

// Archive writes the context as a tar archive for the API of an engine. The engine removes the Dockerfile and the
// ignore file from the context if the ignore file lists them (removeDockerfile in builder/remotecontext of moby), so
// neither ends up in the image.
func (c *Context) Archive(to io.Writer) error {
	archive := tar.NewWriter(to)
	err := c.Walk(".", func(name string, d fs.DirEntry) error {
		if name == IgnoreSuffix || d.Type()&^(fs.ModeDir|fs.ModeSymlink) != 0 {
			return nil
		}
		return c.addToArchive(archive, name, d)
	})
	if err != nil {
		return err
	}

	if err := tarfile.AddBytes(archive, tar.Header{Name: ArchivedName, Mode: 0o644}, []byte(c.Text)); err != nil {
		return err
	}

	ignored := IgnoreSuffix + "\n" + ArchivedName + "\n"
	if err := tarfile.AddBytes(archive, tar.Header{Name: IgnoreSuffix, Mode: 0o644}, []byte(ignored)); err != nil {
		return err
	}

	return archive.Close()
}

// addToArchive writes one file, folder or symbolic link of the context to the archive, with root as its owner.
func (c *Context) addToArchive(archive *tar.Writer, name string, d fs.DirEntry) error {
	file := filepath.Join(c.Dir, name)

	info, err := d.Info()
	if err != nil {
		return err
	}

	link, _ := os.Readlink(file) // The result is "" unless the file is a link.
	header, err := tar.FileInfoHeader(info, link)
	if err != nil {
		return err
	}

	header.Name = name
	header.Uid = 0
	header.Gid = 0
	header.Uname = ""
	header.Gname = ""

	if err := archive.WriteHeader(header); err != nil || !info.Mode().IsRegular() {
		return err
	}

	content, err := os.Open(file)
	if err != nil {
		return err
	}
	defer content.Close()

	_, err = io.CopyN(archive, content, header.Size)
	return err
}
