package catalogue

import (
	"io/fs"
	"net/url"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/packages"
)

// Kind is the kind of source that a package comes from.
type Kind uint8

// The kinds of sources.
const (
	FromProgram Kind = iota
	FromFolder
	FromGit
)

// Ref names a package at its source.
type Ref struct {
	Kind Kind
	// Location is the name of a built-in package, a folder with slashes, or the address of a git repository.
	Location string
	// Dir is the folder of the package in the repository. It is empty for the root.
	Dir string
	// Tag is the git tag, or the requested version of a built-in package.
	Tag string
}

var (
	builtinRef = regexp.MustCompile(`^([A-Za-z][A-Za-z0-9_-]*)(?:@([^/:]+))?$`)
	// remoteAddress matches the addresses in the section GIT URLS of git-fetch(1): URLs with a scheme, and the short
	// form for SSH.
	remoteAddress = regexp.MustCompile(`^(?:[a-z+]+://|[\w.-]+@[\w.-]+:)`)
	// localRepository matches a local path that refers to a git repository rather than to the folder of a package.
	localRepository = regexp.MustCompile(`\.git(?:@|//)|@(?:[\w-]+/)?v\d+\.\d+\.\d+$`)
	// tagName matches the accepted tag names. It is stricter than git-check-ref-format(1).
	tagName    = regexp.MustCompile(`^\w[\w./+-]*$`)
	tagVersion = regexp.MustCompile(`\d+\.\d+\.\d+$`)
)

// ParseRef parses NAME, FOLDER or REPOSITORY[//FOLDER]@TAG. A bare name always refers to a built-in package.
func ParseRef(text string) (Ref, error) {
	if m := builtinRef.FindStringSubmatch(text); m != nil {
		return Ref{Kind: FromProgram, Location: strings.ToLower(m[1]), Tag: m[2]}, nil
	}

	head := remoteAddress.FindString(text)
	if head == "" && !localRepository.MatchString(text) {
		if text == "" {
			return Ref{}, i18n.Errorf("name a package, such as postgresql")
		}
		return Ref{Kind: FromFolder, Location: filepath.ToSlash(text)}, nil
	}

	return parseGit(text, len(head))
}

// parseGit parses a reference to a git repository. head is the length of the scheme or host at the start of text.
func parseGit(text string, head int) (Ref, error) {
	if u, err := url.Parse(text); err == nil && u.User != nil {
		if _, ok := u.User.Password(); ok {
			return Ref{}, i18n.Errorf("the address has a password, which %s would keep; "+
				"let a credential helper of git provide it", packages.LockFile)
		}
	}

	r := Ref{Kind: FromGit}
	start := head
	if strings.HasSuffix(text[:head], "://") { // an @ before the path follows the name of a user
		start += max(strings.IndexByte(text[head:], '/'), 0)
	}

	at := strings.LastIndexByte(text[start:], '@')
	if at < 0 {
		return Ref{}, i18n.Errorf("%s names no tag; write it at the end, as in %[1]s@v1.2.0", text)
	}

	r.Tag = text[start+at+1:]
	path, dir, _ := strings.Cut(text[start:start+at], "//")
	r.Location = text[:start] + path
	r.Dir = strings.TrimSuffix(dir, "/")
	switch {
	case !tagName.MatchString(r.Tag) || strings.Contains(r.Tag, ".."):
		return Ref{}, i18n.Errorf("%q is not the name of a tag, such as v1.2.0", r.Tag)
	case r.Dir != "" && (!fs.ValidPath(r.Dir) || r.Dir == "."):
		return Ref{}, i18n.Errorf("%q is not a folder inside the repository", r.Dir)
	case strings.HasPrefix(r.Location, "-") || r.Location == "":
		return Ref{}, i18n.Errorf("%q is not the address of a repository", r.Location)
	}

	return r, nil
}

// String returns the text that ParseRef reads.
func (r Ref) String() string {
	text := r.Location
	if r.Kind == FromFolder && builtinRef.MatchString(text) {
		text = "./" + text
	}

	if r.Dir != "" {
		text += "//" + r.Dir
	}
	if r.Tag != "" {
		text += "@" + r.Tag
	}

	return text
}

// At returns a reference to version v in the same repository. The new tag keeps the prefix of the current tag.
func (r Ref) At(v packages.Version) Ref {
	if r.Kind == FromGit {
		r.Tag = r.tagPrefix() + v.String()
	}
	return r
}

// tagPrefix returns the part of the tag before the version number, or "v" if the tag does not end with a version.
func (r Ref) tagPrefix() string {
	if !tagVersion.MatchString(r.Tag) {
		return "v"
	}
	return tagVersion.ReplaceAllString(r.Tag, "")
}

// RefOf returns the reference of a locked package.
func RefOf(l packages.Locked) (Ref, error) {
	if l.Source == packages.Builtin {
		return Ref{Kind: FromProgram, Location: l.Name}, nil
	}
	return ParseRef(l.Source)
}

// Remote reports whether the reference has the address of a repository, not a path.
func (r Ref) Remote() bool { return r.Kind == FromGit && remoteAddress.MatchString(r.Location) }

// From returns the reference with its relative path rewritten so that it starts at dir instead of the working
// directory. Built-in, remote and absolute references are returned unchanged.
func (r Ref) From(dir string) Ref {
	if r.Kind == FromProgram || r.Remote() || filepath.IsAbs(r.Location) {
		return r
	}

	from, err1 := filepath.Abs(dir)
	to, err2 := filepath.Abs(filepath.FromSlash(r.Location))
	if relative, err := filepath.Rel(from, to); err == nil && err1 == nil && err2 == nil {
		r.Location = filepath.ToSlash(relative)
	}

	return r
}
