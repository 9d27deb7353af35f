// Package manualtest runs the commands of the manual in tests.
//
// docs/dev/guides.md describes how a page is written for it.
package manualtest

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/testenv"
)

// Bed names a test bed, which is the setup that the commands of a page need. One test runs all pages of a bed.
type Bed string

// These are the beds, as a page names them in the comment <!-- test: BED -->.
const (
	None    Bed = "none"     // the commands are only parsed
	Files   Bed = "files"    // the tutorial's project after init, without an engine
	Lab     Bed = "lab"      // the running lab of that project
	SoakLab Bed = "soak-lab" // like Lab, but run by make soak
	Empty   Bed = "empty"    // an empty folder and an engine, in make soak
	Parts   Bed = "parts"    // a repository with a front end and an API, before init, in make soak
	Repair  Bed = "repair"   // an empty folder and an engine; the test waits for the repair of a destroyed machine
	Server  Bed = "server"   // the tutorial's project and bare hosts, in make soak
)

var beds = []Bed{None, Files, Lab, SoakLab, Empty, Parts, Repair, Server}

// Step is a command with its expected output, or lines to append to a file. A step with neither Command nor File
// contains more output of the command that is still running.
type Step struct {
	Place   string // page:line
	Bed     Bed
	Command string
	Comment string // the shell comment after the command
	File    string
	Lines   []string
}

// Page contains the steps of one file of the manual.
type Page struct {
	Name  string // the file name, without folder and extension
	Steps []Step
}

var (
	bedMarkerPattern   = regexp.MustCompile(`^<!-- test: (.*) -->$`)
	fileAbovePattern   = regexp.MustCompile("`([\\w./-]+\\.\\w+|\\w+file)`:$")
	commandLinePattern = regexp.MustCompile(`^(\$ |(\w+=\S* )*roboconf( [^:\s]+( |$)|$))`)
	commentPattern     = regexp.MustCompile(`\s+# `)
	exitCodePattern    = regexp.MustCompile(`(?:exit code|code de sortie) (\d)`)
)

// ExitCode returns the exit code that the comment of the step names, or 0.
func (s Step) ExitCode() int {
	found := exitCodePattern.FindStringSubmatch(s.Comment)
	if found == nil {
		return 0
	}

	code, _ := strconv.Atoi(found[1]) // The text is a digit.
	return code
}

// Parse returns the steps of a page. A command in a block that is not marked as console has the bed None.
func Parse(name, text string) (Page, error) {
	page := Page{Name: name}
	bed := None
	above := ""
	lines := strings.Split(text, "\n")
	for i := 0; i < len(lines); i++ {
		line := strings.TrimSpace(lines[i])
		if found := bedMarkerPattern.FindStringSubmatch(line); found != nil {
			bed = Bed(found[1])
			if !slices.Contains(beds, bed) {
				return page, fmt.Errorf("%s: no test has the bed %q: use one of %q", page.position(i), bed, beds)
			}
		}

		if language, opens := strings.CutPrefix(line, "```"); opens {
			n := slices.IndexFunc(lines[i+1:], func(l string) bool { return strings.TrimSpace(l) == "```" })
			if n < 0 {
				return page, fmt.Errorf("%s: the block has no end", page.position(i))
			}

			block := lines[i+1 : i+1+n]
			if language == "console" {
				page.addConsoleBlock(bed, i+1, block)
			} else if file := fileAbovePattern.FindStringSubmatch(above); file != nil {
				page.Steps = append(page.Steps, Step{Place: page.position(i), Bed: bed, File: file[1], Lines: block})
			} else {
				page.addUnrunCommands(i+1, block)
			}

			i += n + 1
		} else if strings.HasPrefix(lines[i], "    ") {
			page.addUnrunCommands(i, lines[i:i+1])
		}

		if line != "" {
			above = line
		}
	}

	return page, nil
}

// position returns "page.md:line" for the line with the given zero-based index.
func (p *Page) position(index int) string { return fmt.Sprintf("%s.md:%d", p.Name, index+1) }

// addConsoleBlock adds the commands of a console block, each with the output below it. firstLine is the index of the
// block's first line.
func (p *Page) addConsoleBlock(bed Bed, firstLine int, block []string) {
	if len(block) > 0 && !strings.HasPrefix(block[0], "$ ") {
		if slices.ContainsFunc(block, commandLinePattern.MatchString) {
			p.addUnrunCommands(firstLine, block)
			return
		}
		p.Steps = append(p.Steps, Step{Place: p.position(firstLine), Bed: bed})
	}

	for i, line := range block {
		if strings.HasPrefix(line, "$ ") {
			p.addCommand(bed, firstLine+i, line)
		} else {
			last := &p.Steps[len(p.Steps)-1]
			last.Lines = append(last.Lines, line)
		}
	}
}

// addUnrunCommands adds the commands in a block with the bed None, so that they are only parsed.
func (p *Page) addUnrunCommands(firstLine int, block []string) {
	for i, line := range block {
		line = strings.TrimSpace(line)
		if commandLinePattern.MatchString(line) {
			p.addCommand(None, firstLine+i, line)
		}
	}
}

func (p *Page) addCommand(bed Bed, index int, line string) {
	parts := append(commentPattern.Split(strings.TrimPrefix(line, "$ "), 2), "")
	p.Steps = append(p.Steps, Step{Place: p.position(index), Bed: bed, Command: parts[0], Comment: parts[1]})
}

// Read returns the pages that match a pattern below docs, by name.
func Read(t testing.TB, pattern string) []Page {
	t.Helper()

	files, err := filepath.Glob(testenv.Path(t, "docs", pattern))
	if err != nil || len(files) == 0 {
		t.Fatalf("no page matches %s: %v", pattern, err)
	}

	pages := make([]Page, len(files))
	for i, file := range files {
		text, err := os.ReadFile(file)
		if err == nil {
			pages[i], err = Parse(strings.TrimSuffix(filepath.Base(file), ".md"), string(text))
		}

		if err != nil {
			t.Fatal(err)
		}
	}

	return pages
}

// Guides returns all guides that have steps for a bed, with only those steps. The guides that are named in first come
// before the others.
func Guides(t testing.TB, bed Bed, first ...string) []Page {
	t.Helper()

	var pages []Page
	for _, page := range Read(t, "guides/*.md") {
		page.Steps = slices.DeleteFunc(page.Steps, func(s Step) bool { return s.Bed != bed })
		if len(page.Steps) > 0 {
			pages = append(pages, page)
		}
	}

	if len(pages) == 0 {
		t.Fatalf("no guide has the bed %s", bed)
	}

	rank := func(p Page) int { return slices.Index(append(slices.Clip(first), p.Name), p.Name) }
	slices.SortStableFunc(pages, func(a, b Page) int { return rank(a) - rank(b) })
	return pages
}

// TutorialFiles returns the files that the tutorial asks its reader to save before the first command.
func TutorialFiles(t testing.TB) map[string]string {
	t.Helper()

	files := map[string]string{}
	for _, step := range Read(t, "start/tutorial.md")[0].Steps {
		if step.File != "" {
			files[step.File] = strings.Join(step.Lines, "\n") + "\n"
		} else if len(files) > 0 {
			break
		}
	}

	return files
}
