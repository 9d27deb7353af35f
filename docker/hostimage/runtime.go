package hostimage

import (
	"archive/tar"
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Folder is a folder that a system creates when it boots or starts a service. Containers do not do that, although
// daemons need it.
type Folder struct {
	Path        string // absolute
	Mode        int64
	User, Group string
}

// RuntimeFolders returns the folders below /run and /var that packages need. text is the content of the packages' files
// in /usr/lib/tmpfiles.d (tmpfiles.d(5)) and of their systemd units (RuntimeDirectory= and others, systemd.exec(5)).
// The folders that every Debian system has come first.
func RuntimeFolders(text string) []Folder {
	list := []Folder{{"/run/lock", 0o1777, "root", "root"}}
	unit := map[string]string{}
	flush := func() {
		for _, name := range strings.Fields(unit["RuntimeDirectory"]) {
			list = append(list, parseFolder("/run/"+name, cmp.Or(unit["RuntimeDirectoryMode"], "0755"), unit["User"],
				cmp.Or(unit["Group"], unit["User"])))
		}
		clear(unit)
	}

	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line == "[Unit]" {
			flush()
		}

		if key, value, ok := strings.Cut(line, "="); ok && !strings.ContainsAny(key, " /") {
			unit[key] = value
			continue
		}

		f := append(strings.Fields(line), "-", "-", "-", "-", "-")
		if kind := strings.TrimRight(f[0], "!+-=^$"); kind == "d" || kind == "D" {
			list = append(list, parseFolder(f[1], f[2], f[3], f[4]))
		}
	}

	flush()
	return slices.DeleteFunc(list, func(f Folder) bool {
		plain := filepath.Clean(f.Path) == f.Path && !strings.ContainsAny(f.Path, "%'\\$`") &&
			!strings.ContainsAny(f.User+f.Group, "%'\\$` ")
		return !plain || (!strings.HasPrefix(f.Path, "/run/") && !strings.HasPrefix(f.Path, "/var/"))
	})
}

// parseFolder returns the Folder for the fields of a tmpfiles.d line or a systemd unit. The mode defaults to 0755, and
// the user and group to root.
func parseFolder(path, mode, user, group string) Folder {
	bits, err := strconv.ParseInt(strings.TrimLeft(mode, ":~"), 8, 64)
	if err != nil {
		bits = 0o755
	}

	name := func(text string) string { return cmp.Or(strings.Trim(text, ":-"), "root") }
	return Folder{path, bits, name(user), name(group)}
}

// RuntimeFiles are the patterns of the files whose content RuntimeFolders parses.
var RuntimeFiles = []string{
	"/usr/lib/tmpfiles.d/*.conf",
	"/usr/lib/systemd/system/*.service",
	"/lib/systemd/system/*.service",
}

// writeRuntimeFolders writes the folders below /run and /var that the packages in the archive need.
func (a *archive) writeRuntimeFolders() error {
	var text strings.Builder
	for _, name := range slices.Sorted(maps.Keys(a.written)) {
		if !slices.ContainsFunc(RuntimeFiles,
			func(pattern string) bool {
				is, _ := path.Match(pattern, "/"+name)
				return is
			}) {
			continue
		}

		// A link to /dev/null disables a file.
		if part, err := os.ReadFile(filepath.Join(a.host.root, name)); err == nil {
			text.Write(append(part, '\n'))
		}
	}

	for _, f := range RuntimeFolders(text.String()) {
		name := strings.TrimPrefix(f.Path, "/")
		if a.written[name] {
			continue
		}

		if err := a.writeParents(name); err != nil {
			return err
		}

		if err := a.writeOwnedEntry(tar.Header{
			Typeflag: tar.TypeDir,
			Name:     name + "/",
			Mode:     f.Mode,
		}, f.User, f.Group); err != nil {
			return err
		}
	}

	return nil
}

// writeBaseFiles writes the files that the package base-files creates during its installation (postinst), because
// scripts rely on them.
func (a *archive) writeBaseFiles() error {
	for _, dir := range []string{"etc/opt", "media", "var/log", "var/opt", "var/spool"} {
		if err := a.writeFolder(dir, 0o755); err != nil {
			return err
		}
	}

	for _, l := range [][2]string{{"var/run", "/run"}, {"var/lock", "/run/lock"}, {"var/spool/mail", "../mail"}} {
		if err := a.writeSymlink(l[0], l[1]); err != nil {
			return err
		}
	}

	for _, f := range [][2]string{
		{"root/.profile", "dot.profile"},
		{"root/.bashrc", "dot.bashrc"},
		{"etc/motd", "motd"},
	} {
		text, err := os.ReadFile(filepath.Join(a.host.root, "usr/share/base-files", f[1]))
		if err == nil {
			err = a.writeTextFile(f[0], string(text), 0o644)
		}

		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}

	return errors.Join(
		a.writeOwnedEntry(tar.Header{Typeflag: tar.TypeDir, Name: "var/mail/", Mode: 0o2775}, "root", "mail"),
		a.writeOwnedEntry(tar.Header{Typeflag: tar.TypeReg, Name: "var/log/wtmp", Mode: 0o664}, "root", "utmp"),
		a.writeOwnedEntry(tar.Header{Typeflag: tar.TypeReg, Name: "var/log/btmp", Mode: 0o660}, "root", "utmp"),
		a.writeOwnedEntry(tar.Header{Typeflag: tar.TypeReg, Name: "var/log/lastlog", Mode: 0o664}, "root", "utmp"),
	)
}

// writeOwnedEntry writes an empty file or a folder with an owner. It writes nothing if the host has no such user or
// group, or if the entry is already in the archive.
func (a *archive) writeOwnedEntry(h tar.Header, user, group string) error {
	uid, known := a.lookupID("etc/passwd", user)
	gid, grouped := a.lookupID("etc/group", group)
	name := strings.TrimSuffix(h.Name, "/")
	if !known || !grouped || a.written[name] {
		return nil
	}

	a.written[name] = true
	h.Uid = uid
	h.Gid = gid
	h.ModTime = generatedModTime

	return a.tar.WriteHeader(&h)
}

// lookupID returns the ID of a user or group in the host's passwd or group file. It returns false if it finds none.
func (a *archive) lookupID(file, name string) (int, bool) {
	text, err := os.ReadFile(filepath.Join(a.host.root, file))
	if err != nil {
		return 0, false
	}

	for line := range strings.Lines(string(text)) {
		if f := strings.Split(line, ":"); f[0] == name && len(f) > 2 {
			n, err := strconv.Atoi(f[2])
			return n, err == nil
		}
	}

	return 0, false
}
