package detect

import (
	"cmp"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/codec/dockersyntax"
)

// OwnImage is what the project's own Dockerfile says about its image.
type OwnImage struct {
	// Base is the image from which the last stage derives.
	Base string
	// Workdir and User are "" if the Dockerfile does not set them.
	Workdir, User string
	// Entrypoint and Command have their words separated by spaces.
	Entrypoint, Command string
	// Env holds the variables that the Dockerfile sets.
	Env map[string]string
	// Steps holds the arguments of the image's RUN and COPY instructions, and BuildSteps those of the stages that it
	// copies from.
	Steps, BuildSteps []string

	// copies says where the image has the files of the project, and what the build has added to their folders.
	copies []copiedPath
}

// copiedPath is a file or a folder of the project, with its absolute path in an image.
type copiedPath struct{ source, target string }

// locate returns the paths in the image of a file or a folder of the project.
func (i OwnImage) locate(name string) (targets []string) {
	for _, c := range i.copies {
		if rest, isBelow := CutDir(name, c.source); isBelow {
			targets = append(targets, path.Join(c.target, rest))
		}
	}
	return targets
}

// CutDir returns a path relative to a folder, and reports whether it is that folder or lies below it.
func CutDir(name, dir string) (rest string, isBelow bool) {
	switch {
	case name == dir:
		return ".", true
	case dir == "." && !path.IsAbs(name):
		return name, true
	}
	return strings.CutPrefix(name, strings.TrimSuffix(dir, "/")+"/")
}

// dirOf returns the folder of the project that the image has as its working directory, if it has the given file there.
func (i OwnImage) dirOf(name string) (dir string, found bool) {
	for _, target := range i.locate(name) {
		rest, isBelow := CutDir(target, cmp.Or(i.Workdir, "/"))
		if dir, isSuffix := strings.CutSuffix("/"+name, "/"+rest); isBelow && isSuffix {
			return path.Join(".", dir), true
		}
	}
	return "", false
}

// Has reports whether the image has a file or a folder of the project at the same place below its working directory.
func (i OwnImage) Has(name string) bool {
	_, found := i.dirOf(name)
	return found
}

// Mentions reports whether the base image or one of the steps contains a word, such as the name of an interpreter.
func (i OwnImage) Mentions(word string) bool {
	return strings.Contains(i.Base+"\n"+strings.Join(slices.Concat(i.Steps, i.BuildSteps), "\n"), word)
}

var minimalImage = regexp.MustCompile(`^scratch$|distroless|chainguard|cgr\.dev|chisel|^dhi\.io`)

func (i OwnImage) runsAsRoot() bool {
	user, _, _ := strings.Cut(i.User, ":")
	return (user == "" && !minimalImage.MatchString(i.Base)) || user == "root" || user == "0"
}

// readOwnImage returns what a Dockerfile says about its last stage. The context of its build is the project.
func (p *Project) readOwnImage(dockerfile string) OwnImage {
	instructions, _ := dockersyntax.Parse(dockerfile) // the build reports the lines that Docker cannot read
	stages := map[string]*OwnImage{}
	arguments := map[string]string{}
	current := &OwnImage{Env: map[string]string{}}

	for _, i := range instructions {
		words := current.expandAll(i, arguments)
		switch {
		case len(words) == 0:
			// The instruction is incomplete.
		case i.Keyword == "FROM":
			current = cmp.Or(stages[strings.ToLower(words[0])], &OwnImage{Base: words[0], Env: map[string]string{}}).clone()
			stages[strings.ToLower(words[len(words)-1])] = current
		case i.Keyword == "ARG":
			if name, value, hasDefault := strings.Cut(words[0], "="); hasDefault {
				arguments[name] = value
			}
		case i.Keyword == "COPY" && i.Flag("from") != "":
			current.copyFromStage(cmp.Or(stages[strings.ToLower(i.Flag("from"))], &OwnImage{}), p, words)
		case i.Keyword == "COPY" || i.Keyword == "ADD":
			current.copyFromProject(p, words)
		default:
			current.apply(i, words)
		}
	}

	return *current
}

func (i *OwnImage) clone() *OwnImage {
	c := *i
	c.Env = maps.Clone(i.Env)
	c.Steps = slices.Clone(i.Steps)
	c.BuildSteps = slices.Clone(i.BuildSteps)
	c.copies = slices.Clone(i.copies)
	return &c
}

// expandAll returns the arguments of an instruction, with their variables replaced.
func (i *OwnImage) expandAll(in dockersyntax.Instruction, arguments map[string]string) (words []string) {
	for _, word := range in.Args {
		word, _ = in.Expand(word, func(name string) (string, bool) { // the variables of the base image are not known
			value := cmp.Or(i.Env[name], arguments[name])
			return value, value != ""
		})
		words = append(words, word)
	}
	return words
}

// apply applies an instruction that copies no files.
func (i *OwnImage) apply(in dockersyntax.Instruction, words []string) {
	switch in.Keyword {
	case "ENV":
		for _, word := range words {
			name, value, _ := strings.Cut(word, "=")
			i.Env[name] = value
		}
	case "WORKDIR":
		i.Workdir = i.absolute(words[0])
	case "USER":
		i.User = words[0]
	case "ENTRYPOINT":
		i.Entrypoint = in.Text
	case "CMD":
		i.Command = in.Text
	case "RUN":
		step := in.Text
		if value := i.Env["NODE_ENV"]; value != "" { // it decides what a package manager installs
			step = "NODE_ENV=" + value + " " + step
		}
		i.Steps = append(i.Steps, step)
	}
}

func (i *OwnImage) absolute(name string) string {
	if path.IsAbs(name) {
		return path.Clean(name)
	}
	return path.Join("/", i.Workdir, name)
}

// addCopy records that a file or a folder of the project is copied. COPY puts a file into a target that is a folder,
// and of a folder it copies only the content.
func (i *OwnImage) addCopy(p *Project, source, target string) {
	isFolder := strings.HasSuffix(target, "/") || target == "." || i.absolute(target) == i.Workdir
	if isFolder && p.Has(source) {
		target = path.Join(target, path.Base(source))
	}
	i.copies = append(i.copies, copiedPath{source, i.absolute(target)})
}

func (i *OwnImage) copyFromProject(p *Project, words []string) {
	target := words[len(words)-1]
	for _, pattern := range words[:len(words)-1] {
		pattern = path.Join(".", pattern)
		sources := p.Glob(pattern)
		if len(sources) == 0 {
			sources = []string{pattern}
		}

		for _, source := range sources {
			i.addCopy(p, source, target)
		}
	}
}

// maxCopies limits the copies that a stage passes on, because each stage could multiply them.
const maxCopies = 200

func (i *OwnImage) copyFromStage(from *OwnImage, p *Project, words []string) {
	i.Steps = append(i.Steps, strings.Join(words, " "))
	for _, step := range slices.Concat(from.BuildSteps, from.Steps) {
		if !slices.Contains(i.BuildSteps, step) {
			i.BuildSteps = append(i.BuildSteps, step)
		}
	}

	target := words[len(words)-1]
	for _, pattern := range words[:len(words)-1] {
		pattern = path.Join("/", pattern)
		for _, c := range from.copies[:min(len(from.copies), maxCopies)] {
			isMatch, _ := path.Match(pattern, c.target) // a malformed pattern matches nothing
			inner, isInCopy := CutDir(pattern, c.target)
			outer, containsCopy := CutDir(c.target, pattern)

			switch {
			case isMatch:
				i.addCopy(p, c.source, target)
			case isInCopy:
				for _, source := range append(p.Glob(path.Join(c.source, inner)), path.Join(c.source, inner)) {
					i.addCopy(p, source, target)
				}
			case containsCopy:
				i.copies = append(i.copies, copiedPath{c.source, path.Join(i.absolute(target), outer)})
			}
		}
	}
}
