package compose

import (
	"archive/zip"
	"bytes"
	"cmp"
	"embed"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/plugin/mustache"
)

//go:embed templates/*
var templates embed.FS

// write generates the files of the application.
func (c *conversion) write() {
	c.file("descriptor/application.properties", c.text("application.properties", mustache.Tree{"Name": c.app.Name}))
	c.file(model.RolloutFile, rollout.Starter)
	var services []mustache.Tree
	for _, s := range c.services {
		services = append(services, s.tree(c.app.Name))
	}
	all := mustache.Tree{"Services": services}
	c.file("graph/main.graph", c.text("main.graph", all))
	c.file("instances/main.instances", c.text("main.instances", all))
	for i, s := range c.services {
		for _, e := range s.needs {
			c.app.Secrets = append(c.app.Secrets, c.vault.key(e))
		}
		c.file("graph/"+s.machine+"/target.properties", c.text("target.properties", services[i]))
		if len(s.settings) > 0 {
			text := "# How its recipe is run: docs/recipes.md of the workbench.\n" +
				strings.Join(s.settings, "\n") + "\n"
			c.file("graph/"+s.component+"/"+load.RecipeFile, text)
		}
		script := func(name, template string, needed bool) {
			if needed {
				c.file("graph/"+s.component+"/scripts/"+name, c.text(template+".sh.tmpl", services[i]))
			}
		}
		script("environment.sh", "environment", true)
		script(s.script(), "run", true)
		script("health.sh", "health", s.health != nil)
		script("stop.sh", "stop", s.signal() != "")
		script("undeploy.sh", "undeploy", len(s.files) > 0)
	}
	slices.Sort(c.app.Secrets)
	c.app.Secrets = slices.Compact(c.app.Secrets)
	c.file("README.md", c.text("README.md", c.app.tree()))
}

// tree returns what the template of README.md needs.
func (a *Application) tree() mustache.Tree {
	var notes []mustache.Tree
	service := "-"
	for _, n := range a.Notes {
		heading := ""
		if n.Service != service {
			service = n.Service
			heading = cmp.Or(service, "The file")
		}
		notes = append(notes, mustache.Tree{"Heading": heading, "Fate": string(n.Fate), "Key": n.Key, "Text": n.Text})
	}
	return mustache.Tree{"Name": a.Name, "HasSecrets": len(a.Secrets) > 0, "Secrets": anyOf(a.Secrets), "Notes": notes}
}

// tree returns what the other templates need.
func (s *service) tree(application string) mustache.Tree {
	count := any(nil)
	if s.copies > 1 {
		count = s.copies
	}
	t := mustache.Tree{
		"Name": application, "Component": s.component, "Machine": s.machine, "Instance": s.instance, "Copies": s.copies > 0, "Count": count,
		"Job": s.job, "Script": s.script(), "MayEnd": !s.job && !s.stays() && s.signal() == "",
		"Grace": s.grace(), "GraceTries": 5 * s.grace(), "Signal": s.signal(), // stop.sh looks five times a second
		"WorkFolder": s.quote(s.WorkingDir), "Program": s.program, "Example": s.example(), "Image": s.Image, "MachineImage": s.image,
		"Keeps": strings.Join(s.volumes, ", "), "Published": strings.Join(s.published, ", "), "Exported": s.exported(), "Imported": s.imported(),
		"Own": s.own(), "Neighbours": anyOf(s.neighbours()), "SecretFiles": s.secretFiles(), "Options": anyOf(s.optionLines()),
	}
	t["TargetID"] = model.TargetID(application + "-" + s.instance)
	if h := s.health; h != nil {
		t["Health"] = mustache.Tree{"Test": h.Test, "Each": h.Each}
	}
	for name, list := range map[string][]string{"Needed": s.needed(), "Given": s.given(), "Ungiven": s.ungiven(), "Variables": s.exports()} {
		t[name], t["Has"+name] = anyOf(list), len(list) > 0
	}
	return t
}

// example returns the command that users complete in run.sh, for a comment.
func (s *service) example() string {
	return strings.ReplaceAll(strings.TrimSpace(s.env()+"PROGRAM "+s.arguments), "\n", "\n\t# ")
}

func anyOf(list []string) []any {
	all := make([]any, len(list))
	for i, text := range list {
		all[i] = text
	}
	return all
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
			return nil, fmt.Errorf("pack %s: %w", f.Name, err)
		}
	}
	if err := w.Close(); err != nil {
		return nil, fmt.Errorf("pack the application: %w", err)
	}
	return zip.NewReader(bytes.NewReader(packed.Bytes()), int64(packed.Len()))
}

// text renders a template. The templates are part of the program, so an error is a bug. They are not of the package text/template,
// with which the linker keeps all methods of all packages, those of the SDKs of clouds too.
func (c *conversion) text(name string, data mustache.Tree) string {
	template, err := templates.ReadFile("templates/" + name)
	text := ""
	if err == nil {
		text, err = mustache.Render(string(template), data, nil)
	}
	if err != nil {
		panic(fmt.Sprintf("template %s: %v", name, err))
	}
	return text
}

// needed returns the variables that its machine must get.
func (s *service) needed() (names []string) {
	for _, e := range s.needs {
		names = append(names, e.name)
	}
	return names
}

// given returns the properties that pass these variables to the machine.
func (s *service) given() (lines []string) {
	for _, e := range s.needs {
		lines = append(lines, "docker.option.env."+e.name+" = "+s.vault.reference(e))
	}
	return lines
}

// ungiven returns the optional variables.
func (s *service) ungiven() (names []string) {
	for _, e := range s.unset {
		names = append(names, e.name)
	}
	return names
}

// optionLines returns the options of its container.
func (s *service) optionLines() (lines []string) {
	for _, name := range sortedKeys(s.options) {
		lines = append(lines, name+" = "+s.options[name])
	}
	return lines
}

// secretFiles returns the files that run.sh writes.
func (s *service) secretFiles() (files []mustache.Tree) {
	for _, f := range s.files {
		files = append(files, mustache.Tree{
			"Folder": s.quote(path.Dir(f.Path)), "Path": s.quote(f.Path), "Value": f.Value,
		})
	}
	return files
}

// exported returns the value of the property exports.
func (s *service) exported() string {
	parts := []string{"ip"}
	for _, p := range s.ports {
		parts = append(parts, p.variable+" = "+p.number)
	}
	return strings.Join(parts, ", ")
}

// imported returns the value of the property imports; "" if there are none.
func (s *service) imported() string {
	var parts []string
	for _, d := range s.imports {
		optional := ""
		if d.optional {
			optional = " (optional)"
		}
		parts = append(parts, d.on.component+".ip"+optional)
		for _, p := range d.on.ports {
			parts = append(parts, d.on.component+"."+p.variable+optional)
		}
	}
	return strings.Join(parts, ", ")
}

// neighbours returns the lines with the addresses of the services that it needs.
func (s *service) neighbours() []string {
	var lines []string
	for _, d := range s.imports {
		line := fmt.Sprintf("%s: ${%s_0_ip:-not there}", d.on.component, d.on.component)
		for _, p := range d.on.ports {
			line += fmt.Sprintf(", %s ${%s_0_%s:-}", p.variable, d.on.component, p.variable)
		}
		lines = append(lines, line)
	}
	return lines
}

// own returns the line with its own address.
func (s *service) own() string {
	line := "$ip"
	for _, p := range s.ports {
		line += fmt.Sprintf(", %s $%s", p.variable, p.variable)
	}
	return line
}

// exports returns the lines of its environment.
func (s *service) exports() []string {
	var lines []string
	for _, v := range s.variables {
		lines = append(lines, "export "+v.name+"="+v.value)
	}
	return lines
}
