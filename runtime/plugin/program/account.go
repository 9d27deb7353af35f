package program

import (
	"cmp"
	"io/fs"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// Account is the user of a program.
type Account struct {
	UID, GID uint32
	Groups   []uint32
	Home     string
}

// LookUp finds USER[:GROUP] in the files of a system, as the Dockerfile reference describes for USER. A number needs no
// entry, a user without an entry has the group 0, and a named group replaces all groups of the user.
func LookUp(root fs.FS, name string) (Account, error) {
	user, group, _ := strings.Cut(name, ":")
	user = cmp.Or(user, "0")

	a := Account{Home: "/"}
	login := ""
	if entry := findEntry(readEntries(root, "etc/passwd", 6), user); entry != nil {
		a.UID, _ = parseID(entry[2])
		a.GID, _ = parseID(entry[3])
		a.Home = cmp.Or(entry[5], "/")
		login = entry[0]
	} else if uid, ok := parseID(user); ok {
		a.UID = uid
	} else {
		return a, i18n.Errorf("the image has no user %s", user)
	}

	groups := readEntries(root, "etc/group", 4)
	if group != "" {
		id := group
		if entry := findEntry(groups, group); entry != nil {
			id = entry[2]
		}

		gid, ok := parseID(id)
		if !ok {
			return a, i18n.Errorf("the image has no group %s", group)
		}

		a.GID = gid
		groups = nil
	}

	a.Groups = []uint32{a.GID}
	for _, entry := range groups {
		if gid, ok := parseID(entry[2]); ok && login != "" && slices.Contains(strings.Split(entry[3], ","), login) {
			a.Groups = append(a.Groups, gid)
		}
	}

	return a, nil
}

// readEntries returns the fields of those lines of a file such as passwd(5) that have enough fields. It returns nothing
// if the image lacks the file.
func readEntries(root fs.FS, file string, fields int) (entries [][]string) {
	text, _ := fs.ReadFile(root, file)
	for line := range strings.Lines(string(text)) {
		if entry := strings.Split(strings.TrimSpace(line), ":"); len(entry) >= fields {
			entries = append(entries, entry)
		}
	}
	return entries
}

// findEntry returns the entry with a name or an id, or nil if there is none.
func findEntry(entries [][]string, name string) []string {
	_, numeric := parseID(name)
	for _, entry := range entries {
		if (numeric && entry[2] == name) || (!numeric && entry[0] == name) {
			return entry
		}
	}
	return nil
}

func parseID(text string) (uint32, bool) {
	n, err := strconv.ParseUint(text, 10, 32)
	return uint32(n), err == nil
}
