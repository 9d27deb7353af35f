package parts

import (
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/editor/detect/node"
)

// foreignFolders returns the folders of the other programs below the context of a candidate. Their code says nothing
// about the candidate's variables and data.
func foreignFolders(c candidate, candidates []candidate) (folders []string) {
	for _, other := range candidates {
		isOwn := other.folder == c.folder || isBelow(c.folder, other.folder)
		if !isOwn && other.leftOut != reasonNoProgram && isBelow(other.folder, c.dir) {
			folders = append(folders, other.folder)
		}
	}
	return folders
}

// candidateFolders returns the folders below the root that have a program, whether it is started or not.
func candidateFolders(candidates []candidate) (folders []string) {
	for _, c := range candidates {
		if c.leftOut != reasonNoProgram && c.folder != "." {
			folders = append(folders, c.folder)
		}
	}
	return folders
}

// excludedFolders returns the value of detect.Part.Excluded, so that an edit of one part does not rebuild another.
func (r Repository) excludedFolders(c candidate, candidates []candidate) (excluded []string) {
	own := r.project(c.folder, foreignFolders(c, candidates), detect.Choices{})
	workspace := node.Survey(r.project(c.dir, nil, detect.Choices{}))
	self := slices.IndexFunc(workspace, func(m node.Package) bool { return m.Dir == c.app })

	for _, folder := range foreignFolders(c, candidates) {
		name := relativeTo(c.dir, folder)
		isMember := slices.ContainsFunc(workspace, func(m node.Package) bool { return m.Dir == name })
		isLibrary := self >= 0 && slices.Contains(workspace[self].Libraries, name)

		switch {
		case isLibrary || importsFolder(own, path.Base(folder)):
		case !isMember:
			excluded = append(excluded, name)
		case r.project(folder, nil, detect.Choices{}).HasDir("src"): // the lock file needs its manifest
			excluded = append(excluded, name+"/src")
		}
	}

	return excluded
}

// importsFolder reports whether code or the settings of its compiler refer to source files in a folder of that name.
func importsFolder(p *detect.Project, name string) bool {
	folder := regexp.QuoteMeta(name)
	inImport := regexp.MustCompile(`(from|import|require)\W+[^\n]*\b` + folder + `["'/.]|\.\./` + folder + `/src\b`)
	inSettings := slices.ContainsFunc(p.Glob("tsconfig*.json"), func(file string) bool {
		return strings.Contains(p.Code(file), "../"+name)
	})

	return inSettings || len(p.Search(inImport)) > 0
}

var notInName = regexp.MustCompile(`[^a-z0-9]+`)

// nameParts names each part after its folder. The program at the root keeps the names that it has alone.
func nameParts(parts []Part) {
	base := func(p Part) string { return path.Base(p.Folder) }

	for n, p := range parts {
		name := base(p)
		switch {
		case p.Folder == "." && p.Project.App == "":
			continue
		case p.Folder == ".":
			name = p.Project.App
		case slices.ContainsFunc(parts, func(other Part) bool { return other.Folder != p.Folder && base(other) == name }):
			name = p.Folder
		}

		name = strings.Trim(notInName.ReplaceAllString(strings.ToLower(name), "-"), "-")
		if name == "" {
			name = "part"
		}

		for isNameTaken(name, parts) {
			name += "-app"
		}

		parts[n].Name = name
	}
}

// isNameTaken reports whether a part has a name, or the program at the root may have a process with that name.
func isNameTaken(name string, parts []Part) bool {
	return slices.ContainsFunc(parts, func(p Part) bool {
		isRoot := p.Folder == "." && p.Project.App == ""
		return p.Name == name || (isRoot && (name == detect.WebProcess || name == detect.ReleaseProcess))
	})
}

// connect adjusts the descriptions of the parts to each other.
func connect(parts []Part) {
	assignSharedSQL(parts)

	for n, p := range parts {
		dropSharedMigration(p, parts[:n])

		for _, front := range parts {
			if p.Description.Role() == detect.Server && p.Dockerfile == "" && servesPagesOf(p, front) {
				dir, _ := filepath.Rel(p.Dir, front.Path(front.Description.PagesDir)) // both are relative
				p.Description.ProvidePagesFolder(filepath.ToSlash(dir))
			}
		}
	}
}

// assignSharedSQL leaves the SQL files outside of the parts to the first part that uses such a database. No part gets
// them if one has its own migrations, because both would create the same tables.
func assignSharedSQL(parts []Part) {
	usesSQL := func(n detect.Need) bool { return n.Service.IsSQL() }
	hasOwnSQL := func(n detect.Need) bool { return n.Schema != "" && !n.IsSchemaShared }

	first := slices.IndexFunc(parts, func(p Part) bool { return slices.ContainsFunc(p.Description.Needs, usesSQL) })
	hasMigrations := slices.ContainsFunc(parts, func(p Part) bool {
		return p.Description.Release != "" || slices.ContainsFunc(p.Description.Needs, hasOwnSQL)
	})

	for n, p := range parts {
		if n == first && !hasMigrations {
			continue
		}

		p.Project.Shared = nil // the tables of a part with its own Dockerfile are only decided later
		for k, need := range p.Description.Needs {
			if need.IsSchemaShared {
				p.Description.Needs[k].Schema = ""
			}
		}
	}
}

// dropSharedMigration removes the migration of a workspace member if an earlier member runs the same one.
func dropSharedMigration(p Part, earlier []Part) {
	for _, other := range earlier {
		if other.Dir == p.Dir && other.Description.Release == p.Description.Release {
			p.Description.Release = ""
		}
	}
}

// servesPagesOf reports whether a server reads the pages that the build of a front end generates.
func servesPagesOf(server, front Part) bool {
	if front.Description.PagesDir == "" {
		return false
	}

	pages := front.Path(front.Description.PagesDir)
	if pages != front.Folder && !isBelow(pages, front.Folder) {
		return isBelow(pages, server.Folder)
	}

	words := strings.Split(relativeTo(path.Dir(front.Folder), pages), "/")
	for n, word := range words {
		words[n] = regexp.QuoteMeta(word)
	}

	return len(server.Project.Search(regexp.MustCompile(`[/"':\s]`+strings.Join(words, `["',/ ]+`)+`\b`))) > 0
}
