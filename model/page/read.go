package page

import (
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model/diag"
)

// section is a part of a page, below a line -- name --.
type section struct {
	name, body string
	quoted     bool
}

// Read reads the text of a page:
//
//	level: severe
//	number: 3
//	en: The sentence of the finding, with {VARIABLE} for its details.
//	fr: The same in French.
//
//	The explanation.
//
//	-- fr --
//	The explanation in French.
//	-- wrong/graph/main.graph --
//	-- right/graph/main.graph --
//	-- expect --
//	graph/main.graph:12:5
//	also X_OTHER_CODE
//
// The head is optional here. The catalogue of package diag is generated from it: see [diag.Info]. Codes that begin with
// X_ have no number, because they are in alphabetical order.
//
// A place in the section expect is the place of one finding of the code in wrong. Places may be in any order, and -
// stands for a finding without a place. The other lines of expect are strict, recipe, no descriptor, no graph (that
// file is then not supplied), and setting CODE = level (for .roboconf/check). The body of -- wrong/file (quoted) -- is
// made of Go strings, one per line, for content that a text file does not preserve. A name that ends with a slash is an
// empty folder.
//
// An example without a descriptor gets one. If it has no graph either, it gets the files of a small shop, with its
// instances and its recipes.
func Read(c diag.Code, text string) (Page, error) {
	p := Page{Code: c, Wrong: map[string]string{}, Right: map[string]string{}}

	if strings.HasPrefix(text, "level: ") {
		_, text, _ = strings.Cut(text, "\n\n")
	}

	parts := splitSections(text)
	p.Why = strings.TrimSpace(parts[0].body)

	var e expectation
	for _, s := range parts[1:] {
		if err := p.readSection(s, &e); err != nil {
			return Page{}, fmt.Errorf("read the page of %s: %w", c, err)
		}
	}

	p.ShownWrong = slices.Sorted(maps.Keys(p.Wrong))
	p.ShownRight = slices.Sorted(maps.Keys(p.Right))
	p.addMissingFiles(p.Wrong, e)
	p.addMissingFiles(p.Right, e)

	return p, nil
}

// splitSections cuts a page into its sections; the first has no name.
func splitSections(text string) []section {
	parts := []section{{}}
	for line := range strings.Lines(text) {
		name, found := strings.CutPrefix(strings.TrimRight(line, "\n"), "-- ")
		if name, closed := strings.CutSuffix(name, " --"); found && closed {
			name, quoted := strings.CutSuffix(name, " (quoted)")
			parts = append(parts, section{name: name, quoted: quoted})
			continue
		}
		parts[len(parts)-1].body += line
	}

	return parts
}

// expectation holds the parts of the section expect that only the parser needs.
type expectation struct {
	noDescriptor, noGraph bool
	settings              string
}

// readSection stores the content of one section in the page or in e.
func (p *Page) readSection(s section, e *expectation) error {
	switch kind, file, _ := strings.Cut(s.name, "/"); kind {
	case "fr":
		p.French = strings.TrimSpace(s.body)
		return nil
	case "expect":
		return p.readExpectations(s.body, e)
	case "wrong":
		return s.addFileTo(p.Wrong, file)
	case "right":
		return s.addFileTo(p.Right, file)
	}

	return fmt.Errorf("a section cannot be called %q", s.name)
}

// addFileTo adds the file of a section to an example.
func (s section) addFileTo(example map[string]string, file string) error {
	if !fs.ValidPath(strings.TrimSuffix(file, "/")) {
		return fmt.Errorf("%q is not the name of a file", s.name)
	}

	if !s.quoted {
		example[file] = s.body
		return nil
	}

	var b strings.Builder
	for line := range strings.Lines(s.body) {
		text, err := strconv.Unquote(strings.TrimSpace(line))
		if err != nil {
			return fmt.Errorf("unquote a line of %s: %w", s.name, err)
		}
		b.WriteString(text)
	}

	example[file] = b.String()
	return nil
}

// readExpectations parses the lines of the section expect into the page and e.
func (p *Page) readExpectations(body string, e *expectation) error {
	for line := range strings.Lines(body) {
		line = strings.TrimSpace(line)
		word, rest, _ := strings.Cut(line, " ")
		switch {
		case line == "":
		case line == "-":
			p.Places = append(p.Places, "")
		case line == "strict":
			p.Strict = true
		case line == "recipe":
			p.Recipe = true
		case line == "no descriptor":
			e.noDescriptor = true
		case line == "no graph":
			e.noGraph = true
		case word == "also":
			p.Others = append(p.Others, diag.Code(rest))
		case word == "setting":
			e.settings += rest + "\n"
		case strings.Count(line, ":") >= 2:
			p.Places = append(p.Places, line)
		default:
			return fmt.Errorf("nothing can be expected as %q", line)
		}
	}

	return nil
}

// addMissingFiles adds the files that an example leaves out.
func (p *Page) addMissingFiles(example map[string]string, e expectation) {
	if len(example) == 0 {
		return
	}

	if e.settings != "" {
		example[settingsFile] = e.settings
	}

	given := maps.Clone(example)
	if !e.noGraph && !hasGraphFile(given) {
		p.addShop(example)
	}

	if _, given := example[descriptorFile]; given || e.noDescriptor {
		return
	}

	text, _ := defaultAppFile(descriptorFile)
	if _, listed := example[instancesFile]; !listed {
		text = withoutInstances(text)
	}

	example[descriptorFile] = text
}

func hasGraphFile(example map[string]string) bool {
	for name := range example { // any order: one is enough
		if strings.HasPrefix(name, "graph/") {
			return true
		}
	}
	return false
}

// addShop adds the files of the default application that the example does not have; the descriptor is added separately.
func (p *Page) addShop(example map[string]string) {
	// The files are embedded in the program, so there is no error.
	_ = fs.WalkDir(defaultApp, "around", func(path string, d fs.DirEntry, err error) error {
		name := strings.TrimPrefix(path, "around/")
		if _, given := example[name]; err == nil && !d.IsDir() && !given && name != descriptorFile {
			example[name], _ = defaultAppFile(name)
		}
		return err
	})
}
