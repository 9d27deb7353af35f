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

// Origin describes the state of the project from which a client sent a release. It is not verified.
type Origin struct {
	Commit   string `json:"commit,omitempty"`   // the full git commit; missing if the project has none
	Subject  string `json:"subject,omitempty"`  // the first line of the commit message
	Modified bool   `json:"modified,omitempty"` // the files differed from that commit
	Folder   string `json:"folder,omitempty"`   // the name of the model's folder in the project, if there is one
	Snapshot string `json:"snapshot,omitempty"` // identifies the copy of uncommitted source that the client keeps
}

// Encode returns the origin in the format of Caller.Origin.
func (o Origin) Encode() string {
	v := url.Values{
		"commit":   {o.Commit},
		"subject":  {truncateLine(o.Subject)},
		"folder":   {o.Folder},
		"snapshot": {o.Snapshot},
	}
	if o.Modified {
		v.Set("modified", "true")
	}
	return v.Encode()
}

// Path converts a path that is relative to the model into a path that is relative to the project.
func (o Origin) Path(name string) string { return strings.TrimPrefix(path.Join(o.Folder, name), "../") }

var (
	gitHashPattern    = regexp.MustCompile(`^[0-9a-f]{40,64}$`)
	folderNamePattern = regexp.MustCompile(`^\w[\w.-]{0,63}$`)
)

// ParseOrigin is the inverse of Origin.Encode. It drops invalid fields, because other clients pass them to git.
func ParseOrigin(text string) Origin {
	v, _ := url.ParseQuery(text) // returns the valid parts despite an error
	return Origin{
		Commit:   gitHashPattern.FindString(v.Get("commit")),
		Subject:  truncateLine(v.Get("subject")),
		Modified: v.Get("modified") == "true",
		Folder:   folderNamePattern.FindString(v.Get("folder")),
		Snapshot: gitHashPattern.FindString(v.Get("snapshot")),
	}
}

// truncateLine returns the first 120 characters of a text, with control characters replaced by spaces.
func truncateLine(text string) string {
	const limit = 120
	runes := []rune(strings.Join(strings.FieldsFunc(text, unicode.IsControl), " "))
	return string(runes[:min(len(runes), limit)])
}

// DiffQuery selects the two sets of files to compare. By default they are the current release and the previous one.
type DiffQuery struct {
	Release int `json:"release,omitempty"` // the newer release
	// Digest selects the files of a plan instead of the newer release. The plan must be the last one that was made.
	Digest string `json:"digest,omitempty"`
	From   int    `json:"from,omitempty"` // the older release; for a plan, the current release by default
}

// Diff describes how two sets of files differ. It contains no secrets.
type Diff struct {
	// From is the older release. It is 0 if no such release is kept; nothing is compared then.
	From   int           `json:"from"`
	To     int           `json:"to"`           // the newer release; 0 if the files are not a release yet
	Old    Origin        `json:"old,omitzero"` // the origin of the older release
	New    Origin        `json:"new,omitzero"` // the origin of the newer files
	Values []ValueChange `json:"values,omitempty"`
	Files  []FileDiff    `json:"files,omitempty"`
	// Images are the components whose images were rebuilt. The manager does not have their source code.
	Images []string `json:"images,omitempty"`
	// Source is set by a client that has added the source code of the rebuilt images to the files.
	Source bool `json:"source,omitempty"`
}

// ValueChange describes a variable whose value has changed.
type ValueChange struct {
	Name   string   `json:"name"`
	Of     []string `json:"of"`               // the paths of the affected instances, or the names of the components
	Change Change   `json:"change"`           // added, removed or changed
	Old    string   `json:"old,omitempty"`    // the previous value
	New    string   `json:"new,omitempty"`    // the new value
	Secret bool     `json:"secret,omitempty"` // both values are omitted, because one is or looks like a secret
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

// FileDiff describes a file whose content or mode has changed.
type FileDiff struct {
	Path    string `json:"path"`              // the path in the user's project
	Change  Change `json:"change"`            // added, removed, changed or mode
	Added   int    `json:"added,omitempty"`   // the number of added lines
	Removed int    `json:"removed,omitempty"` // the number of removed lines
	Hunks   string `json:"hunks,omitempty"`   // as in a unified diff; anything that looks like a secret is masked
	// Omitted says why the hunks are missing: private, binary, large, role or unavailable.
	Omitted Omission `json:"omitted,omitempty"`
}

// Change is what happened to a file or a value.
type Change string

// The changes.
const (
	ChangeAdded   Change = "added"
	ChangeRemoved Change = "removed"
	ChangeContent Change = "changed"
	ChangeMode    Change = "mode" // only the executable bit has changed
)

// Omission is why the lines of a file are not shown.
type Omission string

// The omissions.
const (
	OmitPrivate     Omission = "private" // such files contain keys or passwords
	OmitBinary      Omission = "binary"
	OmitLarge       Omission = "large" // the file or the whole diff is too large
	OmitRole        Omission = "role"  // only the author role may see lines
	OmitUnavailable Omission = "unavailable"
)
