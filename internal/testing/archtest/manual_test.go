package archtest

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	markdownLink = regexp.MustCompile(`\]\(([^)\s:]+)\)`) // without those to other sites
	codeSpan     = regexp.MustCompile("`[^`]*`")
	heading      = regexp.MustCompile(`^#+ (.+)`)
	notInAnchor  = regexp.MustCompile(`[^\pL\pN_ -]`)
	manualPath   = regexp.MustCompile(`(?:^|[\s"(\x60]|\.\./)(docs/[\w/.-]*\w(?:#[\w-]+)?)`)
)

// section is the text from a heading to the next one.
type section struct {
	text  string
	links []string // FILE or FILE#ANCHOR, from the root
}

// manual has the sections of Markdown files by FILE#ANCHOR. FILE alone is the section of the title.
type manual map[string]*section

// add splits a page into sections. Their anchors are those of GitHub, which numbers repeated headings.
func (m manual) add(file, text string) {
	current := &section{}
	inBlock := false
	seen := map[string]int{}
	m[file] = current
	for line := range strings.Lines(text) {
		if strings.HasPrefix(strings.TrimSpace(line), "```") {
			inBlock = !inBlock
		}

		if title := heading.FindStringSubmatch(line); title != nil && !inBlock {
			if len(seen) > 0 {
				current = &section{}
			}

			anchor := strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(title[1]), ""), " ", "-")
			seen[anchor]++
			if seen[anchor] > 1 {
				anchor = fmt.Sprintf("%s-%d", anchor, seen[anchor]-1)
			}

			m[file+"#"+anchor] = current
		}

		current.text += line

		if !inBlock {
			current.links = append(current.links, linksOf(file, line)...)
		}
	}
}

func linksOf(file, line string) (links []string) {
	for _, found := range markdownLink.FindAllStringSubmatch(codeSpan.ReplaceAllString(line, ""), -1) {
		if strings.HasPrefix(found[1], "#") {
			links = append(links, file+found[1])
		} else {
			links = append(links, path.Join(path.Dir(file), found[1]))
		}
	}

	return links
}

// resolves reports whether a link leads to a section, a file or a folder.
func (m manual) resolves(link string) bool {
	_, err := os.Stat(path.Join(root, link))
	return m[link] != nil || (err == nil && fs.ValidPath(link))
}

// reaches reports whether a section with a text is at most n links away, beginning with one of links.
func (m manual) reaches(links []string, text string, n int) bool {
	return n > 0 && slices.ContainsFunc(links, func(link string) bool {
		s := m[link]
		return s != nil && (strings.Contains(s.text, text) || m.reaches(s.links, text, n-1))
	})
}

func readFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(path.Join(root, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// filesWith returns the files of the repository with some extensions, except for the data of tests.
func filesWith(t *testing.T, extensions ...string) (files []string) {
	t.Helper()

	err := fs.WalkDir(os.DirFS(root), ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && (skipped(d.Name()) || d.Name() == "node_modules") {
			return fs.SkipDir
		}

		if slices.Contains(extensions, path.Ext(name)) {
			files = append(files, name)
		}

		return err
	})
	if err != nil {
		t.Fatal(err)
	}

	return files
}

func readManual(t *testing.T) manual {
	t.Helper()
	m := manual{}
	for _, file := range filesWith(t, ".md") {
		m.add(file, readFile(t, file))
	}
	return m
}

func TestManualLinksResolve(t *testing.T) {
	m := readManual(t)
	checked := map[*section]bool{}
	for _, name := range slices.Sorted(maps.Keys(m)) {
		for _, link := range m[name].links {
			if !checked[m[name]] && !m.resolves(link) {
				t.Errorf("%s links to %s, which does not exist", name, link)
			}
		}
		checked[m[name]] = true
	}
}

// Messages, their translations, comments and exercises name pages without a link.
func TestManualPathsInTextsResolve(t *testing.T) {
	ofOtherProjects := []string{"docs/index.html", "docs/old.commands", "docs/api.json", "docs/a.md"}
	m := readManual(t)
	for _, file := range filesWith(t, ".go", ".txt", ".md") {
		for line := range strings.Lines(readFile(t, file)) {
			if !strings.Contains(line, "docs/") { // the pattern is slow on all lines of the tree
				continue
			}

			for _, found := range manualPath.FindAllStringSubmatch(line, -1) {
				if !m.resolves(found[1]) && !slices.Contains(ofOtherProjects, found[1]) {
					t.Errorf("%s names %s, which does not exist", file, found[1])
				}
			}
		}
	}
}

// A page is in docs/README.md, or in the README.md of its folder if that is in docs/README.md.
func TestManualIndexListsEveryPage(t *testing.T) {
	const index = "docs/README.md"
	listed := append(linksOf(index, readFile(t, index)), index)
	for _, file := range filesWith(t, ".md") {
		if !strings.HasPrefix(file, "docs/") || slices.Contains(listed, file) {
			continue
		}

		own := path.Join(path.Dir(file), "README.md")
		if !slices.Contains(listed, own) || !slices.Contains(linksOf(own, readFile(t, own)), file) {
			t.Errorf("%s is neither in %s nor in the index of its folder", file, index)
		}
	}
}

// A reader follows the link beside a question, and at most one more in the section that it opens.
func TestManualAnswersUsualQuestions(t *testing.T) {
	m := readManual(t)
	_, questions, _ := strings.Cut(readFile(t, "README.md"), "## Usual questions")
	for question, answer := range map[string]string{
		"Dockerfile":       "roboconf init",
		"add a database":   "roboconf init --needs",
		"managed database": "bind./postgresql",
		"variable":         "roboconf config set",
		"logs":             "roboconf logs",
		"HTTPS":            "--domain ",
		"zero downtime":    "canary Web at",
		"roll back":        "roboconf rollback",
		"restore":          "roboconf backup restore",
		"autoscaling":      " to keep ",
		"cloud":            "--on ec2",
		"Mac":              "go install",
		"offline":          "roboconf kit make",
	} {
		_, row, _ := strings.Cut(questions, question)
		row, _, _ = strings.Cut(row, "\n")
		if links := linksOf("README.md", row); !m.reaches(links, answer, 2) {
			t.Errorf("the question about %q links to %q, and %q is not within two links", question, links, answer)
		}
	}
}

func TestManualSections(t *testing.T) {
	m := manual{}
	m.add("x/a.md", "# A\n[b](../b.md#déjà-up-1) `[no](link)`\n```\n# comment\n[no](link)\n```\n## Far\nfar\n")
	m.add("b.md", "# B\n## Déjà `up`?\nfirst\n## Déjà `up`?\nsecond [on](#end)\n## End\nthird\n")
	for link, want := range map[string]bool{"x/a.md#far": true, "x/a.md#comment": false, "README.md#no": false} {
		if m.resolves(link) != want {
			t.Errorf("%s resolves: %t", link, !want)
		}
	}

	for text, want := range map[string]bool{"second": true, "first": false, "third": false, "far": false} {
		if m.reaches([]string{"x/a.md"}, text, 2) != want {
			t.Errorf("%q is within two links: %t", text, !want)
		}
	}

	if links := m["x/a.md"].links; len(links) != 1 {
		t.Errorf("code counts as a link: %q", links)
	}
}
