package compose

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/codec/dockersyntax"
	"github.com/roboconf/workbench/model/image"
)

// dockerfile is what a Dockerfile says about its image (Dockerfile reference).
type dockerfile struct {
	// stage is the stage that is built.
	stage
	// images lists the base images of all stages, and the images that the stages copy from.
	images []string
	// declaresPublic is set if any stage has a public variable in ENV or ARG; see image.IsPublic.
	declaresPublic bool
	// err describes the first line that Docker cannot read, if any. The other fields then hold what could still be
	// parsed.
	err error
}

// stage is a build stage, including what it inherits from earlier stages.
type stage struct {
	base string // the base image
	line int    // the line of its FROM, or 0 if the file has none
	// env and args hold the values set by ENV and ARG.
	env, args map[string]instruction
	// exposed has one entry for each port.
	exposed             []instruction
	entrypoint, command instruction
	// copies has one entry for each file or folder that COPY or ADD takes from the context.
	copies []copiedFile
}

// copiedFile is a path in the context of a build, with its path in the image.
type copiedFile struct{ source, target string }

// instruction is the value that an instruction sets, with its line. The words of a command are separated by spaces,
// even if the command is a JSON array.
type instruction struct {
	text string
	line int
}

// parseDockerfile parses a Dockerfile with the given build arguments. An empty target selects the last stage.
func parseDockerfile(text string, buildArgs map[string]string, target string) *dockerfile {
	instructions, err := dockersyntax.Parse(text)
	d := &dockerfile{err: err}
	global := &stage{env: map[string]instruction{}, args: map[string]instruction{}}
	stagesByName := map[string]*stage{}
	current := global

	for _, i := range instructions {
		switch {
		case i.Keyword == "FROM" && len(i.Args) > 0:
			next := stage{base: global.expand(i, i.Args[0]), env: map[string]instruction{}}
			if earlier := stagesByName[strings.ToLower(next.base)]; earlier != nil {
				next = *earlier
				next.env = maps.Clone(next.env)
				next.exposed = slices.Clone(next.exposed)
				next.copies = slices.Clone(next.copies)
			} else {
				d.images = append(d.images, next.base)
			}

			next.line = i.Line
			next.args = map[string]instruction{}
			current = &next
			if len(i.Args) > 2 {
				stagesByName[strings.ToLower(i.Args[2])] = current
			}
		case i.Keyword == "COPY" && i.Flag("from") != "":
			d.images = append(d.images, i.Flag("from"))
		default:
			current.applyInstruction(i, global, buildArgs)
			names := slices.Concat(sortedKeys(current.env), sortedKeys(current.args))
			d.declaresPublic = d.declaresPublic || slices.ContainsFunc(names, image.IsPublic)
		}
	}

	d.stage = *cmp.Or(stagesByName[strings.ToLower(target)], current)
	return d
}

// applyInstruction applies an instruction to the stage. global holds the arguments declared before the first stage.
func (s *stage) applyInstruction(i dockersyntax.Instruction, global *stage, buildArgs map[string]string) {
	switch i.Keyword {
	case "ARG":
		for _, item := range i.Args {
			name, word, hasDefault := strings.Cut(item, "=")
			value := global.args[name].text
			if hasDefault {
				value = s.expand(i, word)
			}
			s.args[name] = instruction{cmp.Or(buildArgs[name], value), i.Line}
		}

	case "ENV":
		changed := map[string]instruction{} // all values in one ENV see the variables from before it
		for _, item := range i.Args {
			name, word, _ := strings.Cut(item, "=")
			changed[name] = instruction{s.expand(i, word), i.Line}
		}
		maps.Copy(s.env, changed)

	case "EXPOSE":
		for port := range strings.FieldsSeq(s.expand(i, i.Text)) {
			s.exposed = append(s.exposed, instruction{port, i.Line})
		}

	case "COPY", "ADD":
		for k := range len(i.Args) - 1 {
			s.copies = append(s.copies, copiedFile{s.expand(i, i.Args[k]), s.expand(i, i.Args[len(i.Args)-1])})
		}

	case "ENTRYPOINT":
		s.entrypoint = instruction{i.Text, i.Line}

	case "CMD":
		s.command = instruction{i.Text, i.Line}
	}
}

// expand replaces the variables in a word of an instruction, and removes its quotes.
func (s *stage) expand(i dockersyntax.Instruction, word string) string {
	value, _ := i.Expand(word, func(name string) (string, bool) { // the variables of the base image are not known
		value := cmp.Or(s.env[name].text, s.args[name].text)
		return value, value != ""
	})
	return value
}

// expandCommand replaces the variables of a command, also in the quotes around the script of sh -c.
func (s *stage) expandCommand(line string) string {
	return s.expand(dockersyntax.Instruction{}, strings.NewReplacer(`"`, "", "'", "").Replace(line))
}
