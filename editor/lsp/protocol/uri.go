package protocol

import (
	"fmt"
	"net/url"
	"path/filepath"
	"strings"
)

// URI is the address of a document, as a client writes it.
type URI string

// FileURI returns the URI of an absolute path. It escapes all characters but the unreserved ones of RFC 3986, as
// vscode-uri does, because some clients compare URIs as text.
func FileURI(path string) URI {
	path = filepath.ToSlash(path)
	if !strings.HasPrefix(path, "/") {
		path = "/" + path // the path starts with a drive letter
	}

	var b strings.Builder
	b.WriteString("file://")
	for _, c := range []byte(path) {
		switch {
		case 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z', '0' <= c && c <= '9', strings.IndexByte("/-._~", c) >= 0:
			b.WriteByte(c)
		default:
			fmt.Fprintf(&b, "%%%02X", c)
		}
	}

	return URI(b.String())
}

// Path returns the absolute, cleaned path of a file. It returns an error if the URI does not refer to a file.
func (u URI) Path() (string, error) {
	parsed, err := url.Parse(string(u))
	if err != nil {
		return "", fmt.Errorf("read the URI %q: %w", u, err)
	}
	if parsed.Scheme != "file" {
		return "", fmt.Errorf("read the URI %q: it names no file", u)
	}

	path := parsed.Path
	if parsed.Host != "" && parsed.Host != "localhost" {
		path = "//" + parsed.Host + path
	}

	if isDrive(path) {
		path = strings.ToUpper(path[1:2]) + path[2:]
	} else if !strings.HasPrefix(path, "/") {
		return "", fmt.Errorf("read the URI %q: its path is not absolute", u)
	}

	return filepath.Clean(filepath.FromSlash(path)), nil
}

// isDrive reports whether a path starts with a drive letter, as in /c:/folder.
func isDrive(path string) bool {
	return len(path) >= 3 && path[0] == '/' && path[2] == ':' && (path[1]|0x20) >= 'a' && (path[1]|0x20) <= 'z' &&
		(len(path) == 3 || path[3] == '/')
}
