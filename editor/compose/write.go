package compose

import (
	"archive/zip"
	"bytes"
	"cmp"
	"fmt"
	"io/fs"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/codec/javaprops"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/source"
)

const (
	descriptorText = "name = %s\nversion = 1.0\ndsl-id = roboconf-1.0\n\ngraph-entry-point = main.graph\n"
	machineText    = "\n%s {\n\textends: %s;\n\tchildren: %s;\n}\n"
	targetText     = "# The machines are containers of the engine on this host.\n" +
		"id = %s\nname = Containers\nhandler = docker\n"
)

// TargetFile is the file that describes all machines.
const TargetFile = "graph/" + machineComponent + "/target.properties"

func (c *conversion) addFile(name, text string) {
	c.app.Files = append(c.app.Files, source.File{Name: name, Text: text})
}

// generateFiles generates the files of the application.
func (c *conversion) generateFiles() {
	graph := "# What all machines have in common.\n" + machineComponent + " {\n\tinstaller: target;\n}\n"
	instances := ""

	if slices.ContainsFunc(c.services, c.extendsProgram) {
		graph += "\n# What the processes of the program have in common.\n" +
			ProgramComponent + " {\n\tinstaller: script;\n"
		if facets := c.programFacets(); len(facets) > 0 {
			graph += "\timports: " + strings.Join(facets, ".*, ") + ".*;\n"
		}
		graph += "}\n"
	}

	for _, p := range c.programs {
		if p.component != "" {
			graph += fmt.Sprintf("\n%s {\n\textends: %s;\n}\n", p.component, ProgramComponent)
		}
	}

	for _, s := range c.services {
		if s.Name == c.app.Balanced {
			machine, instance := c.balancerDefinitions(s)
			graph += machine
			instances += instance
		}

		graph += s.componentDefinitions(c.extendsProgram(s))
		instances += s.instanceDefinitions()
		c.addFile("graph/"+s.component+"/"+load.RecipeFile, c.recipeText(s))

		c.app.Services = append(c.app.Services, Service{
			Name:      s.Name,
			Component: s.component,
			Image:     s.keys[image.KeyImage],
			Build:     s.keys[image.KeyBuild],
			Copies:    s.replicas,
			Job:       s.isJob,
			Profiles:  s.Profiles,
			Disabled:  s.isDisabled,
			Instances: s.instanceDefinitions(),
			Ports:     s.publishedPorts,
			Mounts:    s.mounts,
		})

		if s.program != nil {
			added := &c.app.Services[len(c.app.Services)-1]
			added.Command = s.program.commands[s.Name]
			added.ServesPages = s.program.PagesDir != "" && strings.HasPrefix(added.Command, "nginx ")
			added.Loads = s.program.sqlFiles[s.Name]
		}
	}

	descriptor := fmt.Sprintf(descriptorText, c.app.Name)
	if instances != "" {
		descriptor += "instance-entry-point = main.instances\n"
		c.addFile("instances/main.instances", "# One machine for each service.\n"+instances)
	}

	c.addFile("descriptor/application.properties", descriptor)
	c.addFile(model.RolloutFile, c.rolloutText())
	c.addFile("graph/main.graph", graph)
	id := strings.Trim(strings.ToLower(nonAlphanumeric.ReplaceAllString(c.app.Name, "-"))+"-containers", "-")
	c.addFile(TargetFile, fmt.Sprintf(targetText, model.TargetID(id))+c.source.Debian.Line())
}

// componentDefinitions returns the graph definitions of the service's component and machine.
func (s *service) componentDefinitions(extendsProgram bool) string {
	var b strings.Builder
	kind := "installer: script"
	if extendsProgram {
		kind = "extends: " + cmp.Or(s.program.component, ProgramComponent)
	}

	if s.isBackend {
		kind += ";\n\tfacets: http-backend"
	}

	fmt.Fprintf(&b, machineText, s.machine, machineComponent, s.component)
	fmt.Fprintf(&b, "\n%s {\n\t%s;\n\texports: ip", s.component, kind)

	if s.port > 0 {
		fmt.Fprintf(&b, ", port = %d", s.port)
	}

	for _, name := range s.secrets {
		b.WriteString(", random[secret] " + name)
	}

	b.WriteString(";\n" + s.routeExports())
	imports := slices.Clone(s.importedVariables)
	for _, d := range s.imports {
		imports = append(imports, d.service.component+".ip")
		if d.optional {
			imports[len(imports)-1] += " (optional)"
		}
	}

	if imports != nil {
		fmt.Fprintf(&b, "\timports: %s;\n", strings.Join(imports, ", "))
	}

	return b.String() + "}\n"
}

// instanceDefinitions returns the definitions of the service's instances, or "" if it has none.
func (s *service) instanceDefinitions() string {
	count := ""
	switch {
	case s.replicas <= 0:
		return ""
	case s.replicas > 1:
		count = fmt.Sprintf("\tcount: %d;\n", s.replicas)
	}

	return fmt.Sprintf("\ninstance of %s {\n\tname: %s;\n%s\n\tinstance of %s {\n\t\tname: %[2]s;\n\t}\n}\n",
		s.machine, s.instance, count, s.component)
}

// projectNameVariable matches the variable that Compose sets itself, or an escaped dollar sign.
var projectNameVariable = regexp.MustCompile(
	`\$(\$|` + ProjectVariable + `\b|\{` + ProjectVariable + `(:?[-?][^{}]*)?\})`)

// recipeText returns the text of a service's recipe.properties.
func (c *conversion) recipeText(s *service) string {
	var b strings.Builder
	for _, key := range s.keyOrder {
		value := projectNameVariable.ReplaceAllStringFunc(s.keys[key], func(match string) string {
			if match == "$$" {
				return match
			}
			return c.project.Name
		})
		b.WriteString(formatProperty(key, value))
	}

	return b.String()
}

// valueEscaper writes the characters that would end the line of a value as \uXXXX, because roboconf check treats \n as
// a mistake.
var valueEscaper = strings.NewReplacer(`\`, `\\`, "\n", `\u000a`, "\r", `\u000d`, "\t", `\u0009`, "\f", `\u000c`,
	"\u0085", `\u0085`, "\u2028", `\u2028`, "\u2029", `\u2029`)

// outerBlank matches a leading or trailing space, which a parser would skip or an editor would remove.
var outerBlank = regexp.MustCompile(`^ | $`)

// formatProperty returns the line for a key and its value in a properties file.
func formatProperty(key, value string) string {
	value = outerBlank.ReplaceAllLiteralString(valueEscaper.Replace(value), `\u0020`)
	if strings.Contains(value, " ") && strings.ContainsAny(value[:1], `"'`) && strings.HasSuffix(value, value[:1]) {
		value = fmt.Sprintf(`\u%04x%s`, value[0], value[1:]) // the quotes are part of the value
	}
	return strings.TrimSuffix(strings.TrimSuffix(javaprops.Encode(key, "", ""), "\n")+value, " ") + "\n"
}

// FS returns the files of the application as a file system in memory.
func (a *Application) FS() (fs.FS, error) {
	var packed bytes.Buffer
	w := zip.NewWriter(&packed)
	for _, f := range a.Files {
		to, err := w.CreateHeader(&zip.FileHeader{Name: f.Name, Method: zip.Store})
		if err == nil {
			_, err = to.Write([]byte(f.Text))
		}

		if err != nil {
			return nil, i18n.Errorf("pack %s: %w", f.Name, err)
		}
	}

	if err := w.Close(); err != nil {
		return nil, i18n.Errorf("pack the application: %w", err)
	}

	return zip.NewReader(bytes.NewReader(packed.Bytes()), int64(packed.Len()))
}
