package cloud

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"
)

// Script is a program that cloud-init runs as root at the first boot of a machine.
type Script struct {
	Name string // the name of its file: letters, digits and hyphens
	Text string // it begins with #!
}

// Multipart returns user data for cloud-init that contain the user's file extra, unless that is "", and the scripts.
// The same arguments always give the same text.
//
// cloud-init finds the kind of the user's file by its first line (its documentation, "User-data formats", MIME
// multi-part archive). Near the end of the boot it runs all scripts in the order of their names, also after one has
// failed (cloudinit/subp.py, runparts). A script of the user is called part-001 there, and the user's commands runcmd.
// Nothing is merged with the user's cloud-config, so its lists cannot replace the scripts.
func Multipart(extra string, scripts ...Script) string {
	var parts []string
	if extra != "" {
		parts = append(parts, mimePart("text/plain", "", extra))
	}

	for _, s := range scripts {
		name := fmt.Sprintf("Content-Disposition: attachment; filename=%q\n", s.Name)
		parts = append(parts, mimePart("text/x-shellscript", name, s.Text))
	}

	sum := sha256.Sum256([]byte(strings.Join(parts, ""))) // no part contains its own digest
	boundary := fmt.Sprintf("roboconf-%x", sum[:8])
	head := "Content-Type: multipart/mixed; boundary=" + boundary + "\nMIME-Version: 1.0\n"

	return strings.Join(slices.Insert(parts, 0, head), "\n--"+boundary+"\n") + "\n--" + boundary + "--\n"
}

// mimePart returns the headers and the body of a MIME part. It encodes a text that would not arrive unchanged.
func mimePart(kind, headers, text string) string {
	if strings.ContainsFunc(text, func(r rune) bool { return r >= utf8.RuneSelf || r == '\r' }) {
		kind += "; charset=utf-8"
		headers += "Content-Transfer-Encoding: base64\n"
		text = base64.StdEncoding.EncodeToString([]byte(text))
	}
	return "Content-Type: " + kind + "\n" + headers + "\n" + text
}
