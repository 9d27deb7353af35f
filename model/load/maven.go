package load

import (
	"encoding/xml"
	"io"
	"regexp"
	"strings"

	"github.com/roboconf/workbench/model"
)

// pomFile describes the Maven project around src/main/model (MOD-11). A copy of the model has it beside its folders.
const pomFile = "pom.xml"

// placeholder matches text such as ${project.version}, which Maven replaces when it copies a descriptor into an
// archive.
var placeholder = regexp.MustCompile(`\$\{([^${}]+)\}`)

// mavenProject holds the properties of a Maven project by name: "version", "parent.version", and "properties.NAME" for
// custom ones.
type mavenProject map[string]string

// readMaven reads a pom.xml as far as possible.
func readMaven(text string) mavenProject {
	p := mavenProject{}
	d := xml.NewDecoder(strings.NewReader(text))

	// the needed values are nearly always ASCII
	d.CharsetReader = func(_ string, in io.Reader) (io.Reader, error) { return in, nil }
	var path []string
	for {
		token, err := d.Token()
		if err != nil {
			return p
		}

		switch t := token.(type) {
		case xml.StartElement:
			path = append(path, t.Name.Local)
		case xml.EndElement:
			path = path[:len(path)-1]
		case xml.CharData:
			if len(path) == 2 || (len(path) == 3 && (path[1] == "parent" || path[1] == "properties")) {
				p[strings.Join(path[1:], ".")] += strings.TrimSpace(string(t))
			}
		}
	}
}

// value returns the value of a Maven property. Some values fall back to the parent project, and the name of a project
// falls back to its artifact. See https://maven.apache.org/pom.html and the reference of Maven's model builder.
func (p mavenProject) value(name string) (string, bool) {
	own, ofProject := strings.CutPrefix(name, "project.")
	if !ofProject {
		own, ofProject = strings.CutPrefix(name, "pom.")
	}

	keys := []string{"properties." + name, name}
	if ofProject {
		keys = []string{own}
	}

	switch own {
	case "version", "groupId":
		keys = append(keys, "parent."+own)
	case "name":
		keys = append(keys, "artifactId")
	}

	for _, key := range keys {
		if v := p[key]; v != "" {
			return v, true
		}
	}

	return "", false
}

// maxPlaceholderDepth is the maximum depth of values that refer to other values. Deeper ones are treated as a cycle.
const maxPlaceholderDepth = 10

// expandPlaceholders replaces the placeholders in a text. Placeholders that only the parent project defines are left as
// they are.
func (p mavenProject) expandPlaceholders(text string) string {
	for range maxPlaceholderDepth {
		next := placeholder.ReplaceAllStringFunc(text, func(s string) string {
			if v, known := p.value(s[2 : len(s)-1]); known {
				return v
			}
			return s
		})
		if next == text {
			break
		}

		text = next
	}

	return text
}

// fillDescriptor replaces placeholders such as ${project.artifactId} as Maven does.
func (l *loader) fillDescriptor(d *model.Descriptor) {
	if !l.folder.exists(pomFile) {
		return
	}

	text, err := l.folder.read(pomFile)
	if err != nil {
		return // the placeholders stay, because their values are not known here
	}

	p := readMaven(text)
	for _, value := range []*string{
		&d.DisplayName, &d.Version, &d.Description, &d.DSL, &d.GraphEntry, &d.InstanceEntry, &d.ExportsPrefix,
	} {
		*value = p.expandPlaceholders(*value)
	}

	// If only Maven knows the name, the name of the placeholder is used, so that the application has a name.
	d.Name = strings.TrimSpace(PlainName(placeholder.ReplaceAllString(d.DisplayName, "$1")))
}
