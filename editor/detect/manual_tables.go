package detect

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"
)

var (
	// tableStatement matches the code that creates tables.
	tableStatement = regexp.MustCompile(`(?i:create table)|\.sql\b["']|\.sync\(|create_all`)
	// pythonFunction matches the first line of a function at the top level of a file. Its group is the name.
	pythonFunction = regexp.MustCompile(`^(?:async )?def (\w+)`)
	// pythonMain matches the line that begins the code which only runs if the file is run as a script.
	pythonMain = regexp.MustCompile(`(?m)^if __name__ *== *["']__main__`)
	// scriptName matches the usual names of scripts that prepare a database.
	scriptName = regexp.MustCompile(`(?i)(init|setup|create|build|reset)[\w-]*(db|database|tables?|schema)|` +
		`(db|database|tables?|schema)[\w-]*(init|setup|create)`)
)

// findTableScript returns the script that developers run by hand to create the tables. It returns no place if the
// program may create them itself. matches are the matches of makesTables.
func (p *Project) findTableScript(d *Description, matches []Match) Place {
	startup := p.startupText(cmp.Or(d.stack, &Stack{}), append(p.Commands(), d.Start)...)

	var script Place
	for _, m := range matches {
		if !p.isRunByHand(m.At, startup) {
			return Place{}
		}

		if script.File == "" && tableStatement.MatchString(p.LineAt(m.At)) {
			script = m.At
		}
	}

	return script
}

// isRunByHand reports whether a line of code only runs if someone starts its file. startup is the text of the commands
// that start the program.
func (p *Project) isRunByHand(at Place, startup string) bool {
	module := strings.TrimSuffix(path.Base(at.File), path.Ext(at.File))
	if scriptCommand(at.File) == "" || strings.Contains(startup, module) {
		return false
	}

	isScript := scriptName.MatchString(module) || manualProgram.MatchString(at.File)
	if isScript && !p.isNamedOutsideOf(at.File, module) {
		return true
	}

	// The program may import the file for other things, such as its connection.
	function := p.enclosingFunction(at)
	code := p.Code(at.File)
	if function == "" || !pythonMain.MatchString(code) || p.isNamedOutsideOf(at.File, function) {
		return false
	}

	imported := pythonMain.Split(code, 2)[0]
	for n, line := range strings.Split(imported, "\n") {
		isUse := strings.Contains(line, function) && !pythonFunction.MatchString(line)
		if isUse && p.enclosingFunction(Place{at.File, n + 1}) != "main" {
			return false
		}
	}

	return true
}

// enclosingFunction returns the name of the Python function that contains a line. It returns "" if there is none, or if
// a decorator may make a framework call it.
func (p *Project) enclosingFunction(at Place) string {
	lines := strings.Split(p.Code(at.File), "\n")
	for n := min(at.Line, len(lines)) - 1; n >= 0; n-- {
		if strings.TrimSpace(lines[n]) == "" || strings.ContainsAny(lines[n][:1], " \t#)") {
			continue
		}

		m := pythonFunction.FindStringSubmatch(lines[n])
		if m == nil || (n > 0 && strings.HasPrefix(lines[n-1], "@")) {
			return ""
		}

		return m[1]
	}

	return ""
}

// isNamedOutsideOf reports whether the code of another file has a name.
func (p *Project) isNamedOutsideOf(file, name string) bool {
	found := p.Search(regexp.MustCompile(`\b` + regexp.QuoteMeta(name) + `\b`))
	return slices.ContainsFunc(found, func(m Match) bool { return m.At.File != file })
}

// scriptCommand returns the command that runs a file, or "" if the file is no script.
func scriptCommand(file string) string {
	switch path.Ext(file) {
	case ".py":
		return Line("python -m %s", strings.ReplaceAll(strings.TrimSuffix(file, ".py"), "/", "."))
	case ".js", ".mjs", ".cjs":
		return Line("node %s", file)
	case ".ts":
		return Line("npx tsx %s", file)
	}

	return ""
}

// warnOfTableScript adds a finding for the result of findTableScript. Such a script often drops tables or adds rows, so
// it must not run at each deployment unless the user says so.
func (p *Project) warnOfTableScript(script Place) {
	p.Warn(script, "only this script creates the tables, and nothing runs it; run it once with roboconf exec, or, "+
		"if it can safely run at each deployment, write into a Procfile: release: %s", scriptCommand(script.File))
}

// documentedLoad matches a command that loads a file into a database. Its group is the file.
var documentedLoad = regexp.MustCompile(`\b(?:psql|mysql|mariadb)\b[^\n]*(?:-f |<) *["']?([\w./-]+\.sql)\b`)

// noteDocumentedSQL adds a finding for an SQL file that the README loads by hand, although the program creates its own
// tables. The file may have rows that the application needs, such as its first account.
func (p *Project) noteDocumentedSQL(s Service) {
	for _, owner := range []*Project{p, p.Shared} {
		if owner == nil {
			continue
		}

		readme := owner.First(readmeNames...)
		if found := matchesIn(readme, owner.Code(readme), documentedLoad); len(found) > 0 {
			owner.Note(found[0].At, "%s is not loaded, because the program seems to create its own tables; "+
				"if it has rows that you need, pipe it into: roboconf exec %s", found[0].Groups[1], s)
			return
		}
	}
}
