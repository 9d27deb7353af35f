package api

import (
	"net/url"
	"path"
	"regexp"
	"strconv"
	"strings"
	"unicode"

	"github.com/roboconf/workbench/internal/i18n"
)

// Origin is the state of the project from which a client has sent a release. It is not verified.
type Origin struct {
	Commit   string `json:"commit,omitempty"`   // of git, in full; missing if the project has none
	Subject  string `json:"subject,omitempty"`  // the first line of its message
	Modified bool   `json:"modified,omitempty"` // the files differed from that commit
	Folder   string `json:"folder,omitempty"`   // the name of the folder of the model in the project, if it has one
	Snapshot string `json:"snapshot,omitempty"` // identifies the copy of uncommitted source that the client keeps
}

// Encode returns the value of Caller.Origin.
func (o Origin) Encode() string {
	v := url.Values{"commit": {o.Commit}, "subject": {brief(o.Subject)}, "folder": {o.Folder}, "snapshot": {o.Snapshot}}
	if o.Modified {
		v.Set("modified", "true")
	}
	return v.Encode()
}

// Path returns the path in the project for a path in its model.
func (o Origin) Path(name string) string { return strings.TrimPrefix(path.Join(o.Folder, name), "../") }

var (
	objectName = regexp.MustCompile(`^[0-9a-f]{40,64}$`)
	folderName = regexp.MustCompile(`^\w[\w.-]{0,63}$`)
)

// ParseOrigin is the inverse of Origin.Encode. It drops wrong parts, because other clients pass them to git.
func ParseOrigin(text string) Origin {
	v, _ := url.ParseQuery(text) // it returns the valid parts
	return Origin{
		Commit:   objectName.FindString(v.Get("commit")),
		Subject:  brief(v.Get("subject")),
		Modified: v.Get("modified") == "true",
		Folder:   folderName.FindString(v.Get("folder")),
		Snapshot: objectName.FindString(v.Get("snapshot")),
	}
}

// brief returns the start of a text, with blanks for control characters.
func brief(text string) string {
	const limit = 120
	runes := []rune(strings.Join(strings.FieldsFunc(text, unicode.IsControl), " "))
	return string(runes[:min(len(runes), limit)])
}

// DiffQuery selects two sets of files. By default they are the current release and the one before it.
type DiffQuery struct {
	Release int    `json:"release,omitempty"` // the newer release
	Digest  string `json:"digest,omitempty"`  // in its place, the files of this plan, which was made last
	From    int    `json:"from,omitempty"`    // the older release; for a plan, the current one by default
}

// Diff is how two sets of files differ. It has no secret.
type Diff struct {
	From   int           `json:"from"`         // the older release; 0 if none is kept, and then nothing is compared
	To     int           `json:"to"`           // the newer release; 0 for files that are none yet
	Old    Origin        `json:"old,omitzero"` // of the older release
	New    Origin        `json:"new,omitzero"` // of the newer files
	Values []ValueChange `json:"values,omitempty"`
	Files  []FileDiff    `json:"files,omitempty"`
	// Images are the components that were built again. A manager does not have their source.
	Images []string `json:"images,omitempty"`
	// Source is set by a client that has added the source of those images to the files.
	Source bool `json:"source,omitempty"`
}

// ValueChange is a variable with another value.
type ValueChange struct {
	Name   string   `json:"name"`
	Of     []string `json:"of"`               // the paths of its instances, or the names of its components
	Change Change   `json:"change"`           // added, removed or changed
	Old    string   `json:"old,omitempty"`    // its former value
	New    string   `json:"new,omitempty"`    // its new value
	Secret bool     `json:"secret,omitempty"` // both values are left out, because one is a secret or looks like one
}

// Words describes the change for users, as in "Worker.flour: 1 -> 2 (/w1/worker)".
func (v ValueChange) Words() i18n.Text {
	shown := func(value string, absent Change) i18n.Text {
		switch quoted := strconv.Quote(value); {
		case v.Change == absent:
			return "(not set)"
		case v.Secret:
			return "(hidden)"
		case value == "" || len(quoted) > len(value)+2 || strings.Contains(value, " "):
			return i18n.Raw(quoted)
		}

		return i18n.Raw(value)
	}

	old := shown(v.Old, ChangeAdded)
	next := shown(v.New, ChangeRemoved)
	return i18n.Textf("%s: %s -> %s (%s)", v.Name, old, next, Few(v.Of))
}

// FileDiff is a file with another content or mode.
type FileDiff struct {
	Path    string `json:"path"`              // in the project of the user
	Change  Change `json:"change"`            // added, removed, changed or mode
	Added   int    `json:"added,omitempty"`   // the number of new lines
	Removed int    `json:"removed,omitempty"` // the number of lines that are gone
	Hunks   string `json:"hunks,omitempty"`   // as in a unified diff; what looks like a secret is masked
	// Omitted says why it has no hunks: private, binary, large, role or unavailable.
	Omitted Omission `json:"omitted,omitempty"`
}

// Change is what happened to a file or a value.
type Change string

// The changes.
const (
	ChangeAdded   Change = "added"
	ChangeRemoved Change = "removed"
	ChangeContent Change = "changed"
	ChangeMode    Change = "mode" // only whether it is a program
)

// Omission is why the lines of a file are not shown.
type Omission string

// The omissions.
const (
	OmitPrivate     Omission = "private" // such files have keys or passwords
	OmitBinary      Omission = "binary"
	OmitLarge       Omission = "large" // the file, or the whole diff
	OmitRole        Omission = "role"  // lines need the role author
	OmitUnavailable Omission = "unavailable"
)
