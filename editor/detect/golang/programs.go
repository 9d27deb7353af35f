package golang

import (
	"cmp"
	"go/build/constraint"
	"go/parser"
	"go/token"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/mod/module"

	"github.com/roboconf/workbench/editor/detect"
)

// likelihood says how sure it is that a program serves HTTP.
type likelihood int

const (
	never likelihood = iota
	maybe
	surely
)

// program is a main package.
type program struct {
	// name is the name that go install gives the program.
	name, dir string
	serves    likelihood
}

var (
	// skippedFile matches tests and the files that the pattern ./... leaves out (go help packages).
	skippedFile = regexp.MustCompile(`(^|/)([._][^/]*|testdata|vendor|node_modules)(/|$)|_(test|windows|darwin|js|wasm)\.go$`)
	// toolFolder matches the folders of programs that only help developers.
	toolFolder  = regexp.MustCompile(`(^|/)(examples?|samples?|tools?|scripts?|hack|contrib|docs?|tests?|e2e|gen\w*)(/|$)`)
	serverName  = regexp.MustCompile(`serve|web|api|app|http`)
	listenCall  = regexp.MustCompile(`ListenAndServe|http\.Serve|\.Listen(TLS)?\(|"PORT"|"` + webFrameworks)
	httpLibrary = regexp.MustCompile(webFrameworks + `|mux|router|http|grpc|websocket|golang.org/x/net`)
)

const webFrameworks = `github\.com/(gin-gonic/gin|labstack/echo|gofiber/fiber|go-chi/chi|` +
	`beego|gobuffalo/buffalo|kataras/iris|pocketbase)`

// packageReader reads the packages of the main modules.
type packageReader struct {
	project *detect.Project
	modules map[string]string
	files   map[string][]string // by folder
	cache   map[string]goPackage
}

type goPackage struct {
	isMain, listens bool
	imports         []string
}

// findPrograms returns the programs of a project, starting with the most likely server.
func findPrograms(p *detect.Project, w workspace) (programs []program) {
	r := packageReader{p, w.modules, map[string][]string{}, map[string]goPackage{}}
	if len(r.modules) == 0 {
		r.modules = map[string]string{".": guessModulePath(p)}
	}

	for _, name := range p.Files {
		if strings.HasSuffix(name, ".go") && !skippedFile.MatchString(name) {
			r.files[path.Dir(name)] = append(r.files[path.Dir(name)], name)
		}
	}

	// A library may open the port, so only a project without a library for HTTP is known not to serve.
	minimum := never
	if slices.ContainsFunc(w.requires, func(r requirement) bool { return httpLibrary.MatchString(r.path) }) {
		minimum = maybe
	}

	for _, dir := range slices.Sorted(maps.Keys(r.files)) {
		imported := r.importPath(dir)
		if imported == "" || !r.declaresMain(dir) || !r.loadPackage(dir).isMain {
			continue
		}

		imported, _, _ = module.SplitPathVersion(imported)
		found := program{path.Base(imported), dir, minimum}
		if slices.ContainsFunc(programs, func(other program) bool { return other.name == found.name }) {
			found.name = strings.ReplaceAll(dir, "/", "-")
		}

		if r.opensPort(dir, map[string]bool{}) {
			found.serves = surely
		}

		programs = append(programs, found)
	}

	slices.SortStableFunc(programs, func(a, b program) int { return cmp.Compare(b.rank(), a.rank()) })
	return programs
}

// rank scores how likely the program is the project's server. Each sign outweighs all later signs together.
func (pr program) rank() (rank int) {
	for _, sign := range []bool{
		!toolFolder.MatchString(pr.dir),
		pr.serves == surely,
		pr.dir == ".",
		serverName.MatchString(pr.name),
	} {
		rank *= 2
		if sign {
			rank++
		}
	}

	return rank
}

// importPath returns the import path of the package in a folder, or "" if it belongs to no main module.
func (r packageReader) importPath(dir string) string {
	for root, below := dir, ""; ; root, below = path.Dir(root), path.Join(path.Base(root), below) {
		if name, isMain := r.modules[root]; isMain {
			return path.Join(name, below)
		}

		if root == "." || r.project.Has(path.Join(root, goMod)) {
			return ""
		}
	}
}

// declaresMain reports whether a folder has the package main. It reads only one file of most folders.
func (r packageReader) declaresMain(dir string) bool {
	for _, name := range r.files[dir] {
		if declared, _ := r.parseHeader(name); declared != "" {
			return declared == "main"
		}
	}
	return false
}

// parseHeader returns the package name and the imports of a file. The name is "" if a build for Linux leaves the file
// out.
func (r packageReader) parseHeader(name string) (declared string, imports []string) {
	text := r.project.Code(name)

	// Errors are ignored, because the compiler reports them.
	file, _ := parser.ParseFile(token.NewFileSet(), name, text, parser.ImportsOnly)
	for line := range strings.SplitSeq(text[:max(0, min(int(file.Package)-1, len(text)))], "\n") {
		if condition, err := constraint.Parse(line); err == nil && !condition.Eval(isBuildTagSet) {
			return "", nil
		}
	}

	for _, spec := range file.Imports {
		if imported, err := strconv.Unquote(spec.Path.Value); err == nil {
			imports = append(imports, imported)
		}
	}

	return file.Name.Name, imports
}

// isBuildTagSet reports whether a build tag is satisfied in the image.
func isBuildTagSet(tag string) bool {
	return slices.Contains([]string{"linux", "unix", "amd64", "arm64", "cgo", "gc"}, tag) ||
		strings.HasPrefix(tag, "go1.")
}

var mainFunction = regexp.MustCompile(`\bfunc main\(`)

// loadPackage reads the Go files in dir, and returns their imports, whether they form a main program, and whether they
// seem to listen on a port. The result is cached.
func (r packageReader) loadPackage(dir string) goPackage {
	found, known := r.cache[dir]
	if known {
		return found
	}

	for _, name := range r.files[dir] {
		if declared, imports := r.parseHeader(name); declared != "" {
			text := r.project.Code(name)
			found.isMain = found.isMain || (declared == "main" && mainFunction.MatchString(text))
			found.listens = found.listens || listenCall.MatchString(text)
			found.imports = append(found.imports, imports...)
		}
	}

	r.cache[dir] = found
	return found
}

// opensPort reports whether a package, or a package of the project that it imports, opens a port.
func (r packageReader) opensPort(dir string, seen map[string]bool) bool {
	if seen[dir] {
		return false
	}

	seen[dir] = true
	found := r.loadPackage(dir)
	return found.listens || slices.ContainsFunc(found.imports, func(imported string) bool {
		for root, name := range r.modules {
			below, inside := strings.CutPrefix(imported+"/", name+"/")
			if inside && r.opensPort(path.Join(root, below), seen) {
				return true
			}
		}
		return false
	})
}
