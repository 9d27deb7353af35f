package hostimage

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// writeAlternatives writes the links of Debian's alternatives system, which belong to no package. Such a link gives one
// of several programs a generic name such as awk.
func (a *archive) writeAlternatives() error {
	dir := filepath.Join(a.host.root, "var/lib/dpkg/alternatives")
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}

	for _, e := range entries {
		text, err := os.ReadFile(filepath.Join(dir, e.Name()))
		if err != nil {
			return err
		}

		for _, l := range parseAlternativeLinks(e.Name(), string(text)) {
			if err := a.writeAlternative(l); err != nil {
				return err
			}
		}
	}

	return nil
}

// alternativeLink is a link of the alternatives system: link points to /etc/alternatives/name, which points to the
// program.
type alternativeLink struct{ name, link string }

// parseAlternativeLinks parses dpkg's record of an alternative. Its lines are the mode, the main link, and then the
// name and link of each secondary alternative, up to an empty line.
func parseAlternativeLinks(name, text string) []alternativeLink {
	lines := strings.Split(text, "\n")
	if len(lines) < 2 {
		return nil
	}

	list := []alternativeLink{{name, lines[1]}}
	for rest := lines[2:]; len(rest) >= 2 && rest[0] != ""; rest = rest[2:] {
		list = append(list, alternativeLink{rest[0], rest[1]})
	}

	return list
}

// writeAlternative writes both symbolic links of an alternative, if the program that they lead to is in the archive.
func (a *archive) writeAlternative(l alternativeLink) error {
	middle := "etc/alternatives/" + l.name
	to, err := os.Readlink(filepath.Join(a.host.root, middle))
	if err != nil || !a.written[a.host.actualPath(&debPackage{}, to)] {
		return nil // The link or its target does not exist.
	}

	link := a.host.actualPath(&debPackage{}, l.link)

	if err := a.writeParents(middle); err != nil {
		return err
	}

	if err := a.writeSymlink(middle, to); err != nil {
		return err
	}

	if err := a.writeParents(link); err != nil {
		return err
	}

	return a.writeSymlink(link, "/"+middle)
}

// copyGeneratedFiles copies files that are created when packages are installed, and therefore belong to no package.
// They include the CA certificates if packages contains ca-certificates.
func (a *archive) copyGeneratedFiles(packages []string) error {
	files := []string{"etc/ld.so.cache", "etc/nsswitch.conf", "etc/profile", "etc/localtime", "etc/timezone"}
	if slices.Contains(packages, "ca-certificates") {
		files = append(files, a.listDir("etc/ssl/certs")...)
	}

	for _, file := range files {
		if !a.written[file] {
			if err := a.copyFile(file); err != nil {
				return err
			}
		}
	}

	return nil
}

// publicMirrorsFile is the list of mirrors that the distribution provides as an example.
const publicMirrorsFile = "usr/share/doc/apt/examples/sources.list"

// writePublicMirrors writes a sources.list with the public mirrors of the distribution, and copies their package lists.
// The mirrors of this host may be private or need a password.
func (a *archive) writePublicMirrors() error {
	text, err := os.ReadFile(filepath.Join(a.host.root, publicMirrorsFile))
	if err != nil {
		return nil // The user must then configure a mirror.
	}

	if err := a.writeTextFile("etc/apt/sources.list", string(text), 0o644); err != nil {
		return err
	}

	return a.copyPackageLists(string(text))
}

// copyPackageLists copies apt's package lists for the mirrors in sources, so that packages can be installed without an
// update. It does not copy the lists of other mirrors, because the file names reveal the mirror.
func (a *archive) copyPackageLists(sources string) error {
	const dir = "var/lib/apt/lists/"
	for _, file := range a.listDir(strings.TrimSuffix(dir, "/")) {
		known := strings.HasSuffix(file, "Release") || strings.Contains(file, "_Packages")
		for line := range strings.Lines(sources) {
			f := strings.Fields(line)
			if len(f) < 3 || f[0] != "deb" || !known || a.written[file] {
				continue
			}

			_, at, _ := strings.Cut(strings.TrimSuffix(f[1], "/"), "://")
			if strings.HasPrefix(file, dir+strings.ReplaceAll(at, "/", "_")+"_dists_"+f[2]+"_") {
				if err := a.copyFile(file); err != nil {
					return err
				}
			}
		}
	}

	return nil
}

// writeLoginConfig writes /etc/shells and the basic PAM configuration, which belong to no package. Without that
// configuration, no account can be created or changed.
func (a *archive) writeLoginConfig() error {
	for _, kind := range []string{"account", "auth", "password", "session"} {
		if err := a.writeTextFile("etc/pam.d/common-"+kind, kind+"\trequired\tpam_unix.so\n", 0o644); err != nil {
			return err
		}
	}

	if err := a.writeTextFile("etc/pam.d/common-session-noninteractive",
		"session\trequired\tpam_unix.so\n", 0o644); err != nil {
		return err
	}

	return a.writeTextFile("etc/shells", "/bin/sh\n/bin/bash\n", 0o644)
}

// listDir returns the paths of the entries in a folder of the host, or nil if the folder cannot be read.
func (a *archive) listDir(dir string) []string {
	entries, err := os.ReadDir(filepath.Join(a.host.root, dir))
	if err != nil {
		return nil
	}

	var list []string
	for _, e := range entries {
		list = append(list, path.Join(dir, e.Name()))
	}

	return list
}

// writeAccounts writes the system accounts of the host. It leaves out user accounts and all passwords.
func (a *archive) writeAccounts() error {
	users, err := a.readSystemAccounts("etc/passwd", 2)
	if err != nil {
		return err
	}

	groups, err := a.readSystemAccounts("etc/group", 2)
	if err != nil {
		return err
	}

	var shadow strings.Builder
	for line := range strings.Lines(users) {
		name, _, _ := strings.Cut(line, ":")
		shadow.WriteString(name + ":*:19000:0:99999:7:::\n")
	}

	for _, f := range []struct {
		name, text string
		mode       int64
	}{{"etc/passwd", users, 0o644}, {"etc/group", groups, 0o644}, {"etc/shadow", shadow.String(), 0o600}} {
		if err := a.writeTextFile(f.name, f.text, f.mode); err != nil {
			return err
		}
	}

	return nil
}

// readSystemAccounts returns the lines of the host's passwd or group file that describe nobody or a system account,
// whose ID is below 1000. It removes the members of groups.
func (a *archive) readSystemAccounts(file string, idColumn int) (string, error) {
	text, err := os.ReadFile(filepath.Join(a.host.root, file))
	if err != nil {
		return "", err
	}

	var kept strings.Builder
	for line := range strings.Lines(string(text)) {
		fields := strings.Split(strings.TrimRight(line, "\n"), ":")
		if len(fields) <= idColumn {
			continue
		}

		if id, err := strconv.Atoi(fields[idColumn]); err != nil || (id >= 1000 && id != 65534) {
			continue
		}

		if file == "etc/group" {
			fields[len(fields)-1] = "" // The members may be users of this host.
		}

		kept.WriteString(strings.Join(fields, ":") + "\n")
	}

	return kept.String(), nil
}

// writeDpkgDatabase writes the database of dpkg, so that more packages can be installed.
func (a *archive) writeDpkgDatabase(packages []string) error {
	var status strings.Builder
	for _, name := range packages {
		p := a.host.packages[name]
		status.WriteString(p.paragraph + "\n\n")
		for _, file := range a.dpkgInfoFiles(p) {
			if err := a.copyFile(file); err != nil {
				return err
			}
		}
	}

	if err := a.writeTextFile("var/lib/dpkg/status", status.String(), 0o644); err != nil {
		return err
	}

	return a.writeTextFile("var/lib/dpkg/available", "", 0o644)
}

// dpkgInfoFiles returns the paths of the files that dpkg keeps about a package, except those already in the archive.
func (a *archive) dpkgInfoFiles(p *debPackage) []string {
	const dir = "var/lib/dpkg/info/"
	var list []string
	for _, kind := range []string{
		"list", "md5sums", "conffiles", "preinst", "postinst", "prerm",
		"postrm", "triggers", "shlibs", "symbols", "config", "templates",
	} {
		for _, name := range []string{p.infoName, p.name} {
			file := dir + name + "." + kind
			if _, err := os.Lstat(filepath.Join(a.host.root, file)); err == nil && !a.written[file] {
				list = append(list, file)
				break
			}
		}
	}

	return list
}
