package detect

import (
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// DataDir is the folder in the image that holds the files listed in Description.Data. All processes share it as a
// volume.
const DataDir = "/home/" + AppUser + "/data"

// databaseFile matches the name of a database file in quotes, in a URL, or as the value of a setting.
var databaseFile = regexp.MustCompile("(?m)(?:[\"'`]|:///|sqlite:|file:|database: )" +
	"(?:\\./)?(/?(?:\\.\\./)*[\\w-][\\w./-]*\\.(?:db|sqlite3?))(?:[\"'`?]|$)")

// relativeToFile matches a line whose path is relative to the folder of its source file, not to the program's folder.
var relativeToFile = regexp.MustCompile(`(?i)__dirname|__file__|__dir__|basedir|root_path|import\.meta`)

var (
	baseVariable     = regexp.MustCompile(`(?i)\bbase_?(dir|path)\b`)
	fileNameConstant = regexp.MustCompile(`^(?:const )?(\w+) *= *["'][\w.-]+\.\w+["'];?$`)
)

// lineWithBaseDir returns a source line, followed by the definition of its base folder if that is a variable in the
// same file.
func (p *Project) lineWithBaseDir(at Place) string {
	line := p.LineAt(at)
	if m := fileNameConstant.FindStringSubmatch(line); m != nil { // another line may join it to a folder
		line += regexp.MustCompile(`.*(?:join\w*\(|resolve\(| / ).*\b` + m[1] + `\b.*`).FindString(p.Code(at.File))
	}

	if name := baseVariable.FindString(line); name != "" && !strings.Contains(line, "__file__") {
		line += regexp.MustCompile(`\b` + name + `\s*=.*__file__.*`).FindString(p.Code(at.File))
	}

	return line
}

// isInParentDir reports whether a file is directly in the parent folder of the project, which is the root of the image.
func isInParentDir(name string) bool { return path.Dir(name) == ".." }

// baseDirOf returns the folder to which the path in a source line is relative. Each dirname and parent goes up one
// level.
func baseDirOf(file, line string) string {
	ups := strings.Count(line, "dirname(") + strings.Count(line, ".parent")
	if strings.Contains(line, "__file__") || strings.Contains(line, "import.meta.url") {
		ups-- // the first one leads to the folder of the file
	}
	return path.Join(path.Dir(file), strings.Repeat("../", max(ups, 0)))
}

// findData adds the files and folders in which the code keeps data to d.Data, because a new image would lose them.
func (p *Project) findData(d *Description) {
	add := func(at Place, name string) {
		trailingSlash := name[len(strings.TrimSuffix(name, "/")):]
		name = strings.TrimPrefix(name, "/")

		switch dir := p.folderFromConstant(at); {
		case dir != "" && !p.EarlierModel && trailingSlash == "" && p.holdsOnlyDataOf(dir, at.File):
			name = dir
			trailingSlash = "/"
		case dir != "" && !p.EarlierModel:
			name = path.Join(dir, name)
		case relativeToFile.MatchString(p.lineWithBaseDir(at)):
			name = path.Join(baseDirOf(at.File, p.lineWithBaseDir(at)), name)
		}

		name = path.Clean(name) + trailingSlash
		covers := func(other string) bool {
			isInsideOther := strings.HasSuffix(other, "/") && strings.HasPrefix(name, other)
			return path.Base(other) == path.Base(name) || isInsideOther
		}
		isFileAbove := isInParentDir(name) && trailingSlash == ""
		canBeKept := filepath.IsLocal(name) || isFileAbove
		if canBeKept && !slices.ContainsFunc(d.Data, covers) {
			d.Data = append(d.Data, name)
		}
	}

	for _, name := range p.Keep {
		name = path.Clean(name)
		looksLikeNewFolder := !p.Has(name) && path.Ext(name) == ""
		if !filepath.IsLocal(name) || name == "." {
			p.Fail(Place{File: "--keep " + name}, "name a file or a folder inside the project")
		} else if p.dirHasCode(name) {
			p.Fail(Place{File: "--keep " + name},
				"a volume would hide the changes of its source files; name the files with data")
		} else if p.HasDir(name) || looksLikeNewFolder {
			name += "/"
		}

		if !slices.Contains(d.Data, name) {
			d.Data = append(d.Data, name)
		}
	}

	if p.codeContains("upload") {
		for _, m := range p.Search(uploadFolder) {
			if notADiskFolder.MatchString(p.LineAt(m.At)) {
				continue
			}

			if dir := p.joinQuotedParts(m.At, m.Groups[1]); !p.dirHasCode(dir) {
				add(m.At, dir+"/")
			}
		}
	}

	if p.codeContains("sqlite") {
		for _, m := range p.Search(databaseFile) {
			if !strings.HasPrefix(m.Groups[1], "django.") { // the name of Django's database backend
				add(m.At, p.databasePath(m))
			}
		}
	}

	for _, name := range p.codeFiles() {
		if at, file := p.findWrittenFile(name); file != "" {
			add(at, file)
		}
	}
}

// databasePath returns the path of the file in a match of databaseFile, with the folders that its line joins it to.
func (p *Project) databasePath(m Match) string {
	name := m.Groups[1]
	if p.EarlierModel {
		return name
	}

	if path.Ext(m.At.File) == ".prisma" && !path.IsAbs(name) { // Prisma starts at the folder of its schema
		return path.Join(path.Dir(m.At.File), name)
	}

	joined := regexp.MustCompile(`(?:join|Join|resolve)\(.*?(` + leadingPathParts + `["']` + regexp.QuoteMeta(name) + `["'])`)
	if found := joined.FindStringSubmatch(p.LineAt(m.At)); found != nil {
		return p.joinQuotedParts(m.At, found[1])
	}

	return name
}

// codeContains reports whether the code contains a word, ignoring case.
func (p *Project) codeContains(word string) bool {
	return slices.ContainsFunc(p.codeFiles(), func(name string) bool {
		return strings.Contains(strings.ToLower(p.Code(name)), word)
	})
}

// dirHasCode reports whether a folder whose path ends with dir contains source files. A volume would hide changes to
// them.
func (p *Project) dirHasCode(dir string) bool {
	dir = "/" + strings.TrimLeft(dir, "./") + "/"
	return slices.ContainsFunc(p.Files, func(name string) bool {
		return strings.Contains("/"+name, dir) && codeFile.MatchString(path.Base(name))
	})
}

// leadingPathParts matches the parts of a path before the last one, as they are passed to a function that joins them.
const leadingPathParts = `(?:["'][\w./-]+["']\s*[,/]\s*)*`

var (
	uploadFolder = regexp.MustCompile(`(` + leadingPathParts + `["'](?:[\w./-]*/)?uploads?/?["'])`)
	// notADiskFolder matches a line in which an upload name does not refer to a folder on disk, such as a route.
	notADiskFolder = regexp.MustCompile(`[(=]\s*["']/[\w/-]*uploads?/?["']|["']upload["']|` +
		`upload_to|url_for|render\(|^\s*path\(|(?i:route|prefix|bucket|collection|table)`)
	// writeCall matches the calls that write a whole file. One of its groups is the first argument.
	writeCall = regexp.MustCompile(`(?:[wW]riteFile|appendFile|writeJson)\w*\(\s*([^,(\n]+(?:\([^)\n]*\))?),|` +
		`\bopen\(\s*([^,\n]+),\s*(?:mode=)?["'][wa]|\b(?:FileSync|JSONFile\w*|TinyDB)\(\s*([^,)\n]+)`)
	dataFile = regexp.MustCompile(leadingPathParts + `["'][\w./-]+\.(?:jsonl?|csv|pkl|pickle)["']`)
	// toolingFile matches the files that only developers run.
	toolingFile   = regexp.MustCompile(`(?i)script|tool|build|seed|setup|generate|gulp|\.config\.`)
	singleWord    = regexp.MustCompile(`^\w+$`)
	partSeparator = regexp.MustCompile(`["']\s*[,/]\s*["']`)
)

// variableBeforeDefault matches the name in a call such as getenv("UPLOAD_DIR", "uploads").
var variableBeforeDefault = regexp.MustCompile(`^["'][A-Z][A-Z0-9_]+["']\s*,\s*`)

// joinQuotedParts joins a list of quoted parts into one path. The list may begin with the variable of which it is the
// default. An earlier model has taken that for a folder, and keeps its volumes.
func (p *Project) joinQuotedParts(at Place, quoted string) string {
	join := func(parts string) string {
		return path.Clean(strings.Trim(partSeparator.ReplaceAllString(parts, "/"), `"'`))
	}

	name := join(variableBeforeDefault.ReplaceAllString(quoted, ""))
	if !p.EarlierModel || name == join(quoted) {
		return name
	}

	if !slices.Contains(p.Keep, name) {
		p.Warn(at, "no volume keeps %s; to add one, run: roboconf init --keep %s", name, name)
	}

	return join(quoted)
}

// findWrittenFile returns the first JSON, CSV or pickle file that a source file writes, named directly or by a
// constant. It returns "" if there is none.
func (p *Project) findWrittenFile(source string) (Place, string) {
	text := p.Code(source)
	isMentioned := func(ext string) bool { return strings.Contains(text, ext) }
	if toolingFile.MatchString(source) ||
		!slices.ContainsFunc([]string{".json", ".csv", ".pkl", ".pickle"}, isMentioned) {
		return Place{}, ""
	}

	for _, call := range writeCall.FindAllStringSubmatchIndex(text, -1) {
		argument := text[max(call[2], call[4], call[6]):max(call[3], call[5], call[7])]
		offset := call[0]
		if singleWord.MatchString(argument) {
			if set := regexp.MustCompile(`\b` + argument + `\s*=.*`).FindStringIndex(text); set != nil {
				argument = text[set[0]:set[1]]
				offset = set[0]
			}
		}

		if name := dataFile.FindString(argument); name != "" && !strings.Contains(name, "package") {
			at := lineAtOffset(source, text, offset)
			return at, p.joinQuotedParts(at, name)
		}
	}

	return Place{}, ""
}

func (d *Description) splitData() (files, folders []string) {
	for _, name := range d.Data {
		if dir, ok := strings.CutSuffix(name, "/"); ok {
			folders = append(folders, dir)
		} else {
			files = append(files, name)
		}
	}

	return files, folders
}

// dataSteps returns the steps that create the folders of Data for the program's user, and replace each file of Data by
// a link into DataDir.
func (d *Description) dataSteps() Step {
	files, folders := d.splitData()
	var lines, links []string
	for _, name := range files {
		if isInParentDir(name) {
			links = append(links, Line("ln -s %s /", path.Join(DataDir, path.Base(name))))
		}
	}

	files = slices.DeleteFunc(files, isInParentDir)

	if links != nil {
		lines = append(lines, "mkdir -p "+DataDir)
	}

	for _, dir := range folders {
		lines = append(lines, Line("mkdir -p %s", path.Join(AppDir, dir)))
	}

	if len(files) > 0 {
		lines = append(lines,
			Line("for f in"+strings.Repeat(" %s", len(files)), files...)+
				Line(`; do at=%s/"$f" to=%s/"$f"`, AppDir, DataDir),
			`mkdir -p "${at%/*}" "${to%/*}"`,
			`{ [ ! -e "$at" ] || mv "$at" "$to"; }`, `ln -s "$to" "$at" || exit; done`)
	}

	return If(len(lines) > 0, Comment("Data stays in volumes."), Run(lines...),
		If(links != nil, instruction("USER root"), Run(links...), instruction("USER %s", AppUser)))
}
