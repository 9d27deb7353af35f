package detect

import (
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

var (
	// folderConstant matches the name at the beginning of a joined path, as in join(DATA_DIR, "a.json") or
	// DATA_DIR / "a.json".
	folderConstant = regexp.MustCompile(`(?:(?i:join)|resolve|Path)\(\s*([A-Za-z]\w*)\s*[,)]|\b([A-Za-z]\w*) / ["']`)
	quotedFolder   = regexp.MustCompile(`["']([\w./-]+)["']`)
)

// maxConstants is the number of constants that are followed to resolve one path.
const maxConstants = 3

// folderFromConstant returns the folder of a file whose path begins with a constant of the same source file. It
// returns "" if there is no such constant, or if that names no folder inside the project.
func (p *Project) folderFromConstant(at Place) string {
	var folders []string
	line := p.LineAt(at)
	definitions := ""

	for range maxConstants {
		m := folderConstant.FindStringSubmatch(line)
		if m == nil {
			break
		}

		_, line, _ = strings.Cut(regexp.MustCompile(`\b`+m[1]+m[2]+`\s*:?=.*`).FindString(p.Code(at.File)), "=")
		definitions += line
		folders = append(quotedFolders(line), folders...)
	}

	if len(folders) == 0 || path.IsAbs(folders[0]) {
		return ""
	}

	if relativeToFile.MatchString(definitions) {
		folders = slices.Insert(folders, 0, baseDirOf(at.File, definitions))
	}

	if dir := path.Join(folders...); dir != "." && filepath.IsLocal(dir) {
		return dir
	}

	return ""
}

// quotedFolders returns the quoted texts in a line, except the names of environment variables.
func quotedFolders(line string) (folders []string) {
	for _, m := range quotedFolder.FindAllStringSubmatch(line, -1) {
		if !variableName.MatchString(m[1]) || m[1] != strings.ToUpper(m[1]) {
			folders = append(folders, m[1])
		}
	}
	return folders
}

// holdsOnlyDataOf reports whether each file in a folder is hidden, or named by a source file. A volume there then hides
// nothing else.
func (p *Project) holdsOnlyDataOf(dir, source string) bool {
	return !slices.ContainsFunc(p.Files, func(name string) bool {
		base := path.Base(name)
		return strings.HasPrefix(name, dir+"/") && base[0] != '.' && !strings.Contains(p.Code(source), base)
	})
}
