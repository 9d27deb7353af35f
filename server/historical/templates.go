package historical

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// commonJSON has the JSON fields that templates and applications share.
type commonJSON struct {
	Name        string            `json:"name"`
	DisplayName string            `json:"displayName,omitempty"`
	Description string            `json:"desc,omitempty"`
	Exports     map[string]string `json:"extVars,omitempty"`
	Imports     []string          `json:"extDep,omitempty"`
	Icon        string            `json:"icon,omitempty"`
}

// setExternals fills in the variables that are exported to other applications, keyed by their names in the graph
// (MOD-130), and the prefixes that are imported from other applications.
func (f *commonJSON) setExternals(g *model.Graph, prefix string, exports []model.Export) {
	f.Imports = deployment.ExternalPrefixes(g, g.Components()...)
	f.Exports = map[string]string{}
	for _, e := range exports {
		f.Exports[e.Variable] = prefix + "." + e.Alias
	}
}

type templateJSON struct {
	commonJSON
	Version      string   `json:"version,omitempty"`
	Prefix       string   `json:"eep,omitempty"`
	Applications []string `json:"apps"`
	Tags         []string `json:"tags"`
}

// toTemplateJSON returns a template as the historical API shows it, with its icon and the names of the applications
// that use it. Tags that are stored in s replace the tags of the descriptor.
func (h *handler) toTemplateJSON(t *template.Template, s settings) templateJSON {
	d := t.App.Descriptor
	tags, replaced := s.Tags[t.String()]
	if !replaced {
		tags = d.Tags
	}

	f := templateJSON{Version: d.Version, Prefix: d.ExportsPrefix, Applications: []string{}}
	f.Name = d.Name
	f.DisplayName = d.DisplayName
	f.Description = d.Description
	f.Tags = append([]string{}, tags...)
	f.Icon = iconPath(h.templateIcon(t), t.Name+"/"+t.Version)
	f.setExternals(t.App.Graph, d.ExportsPrefix, d.Exports)

	for _, a := range h.manager().Apps() {
		if template.ID(a.Template) == t.ID {
			f.Applications = append(f.Applications, a.Name)
		}
	}

	return f
}

// templates returns the templates that are not damaged.
func (h *handler) templates() []*template.Template {
	return slices.DeleteFunc(h.manager().Templates(), func(t *template.Template) bool { return t.Damaged != nil })
}

func (h *handler) findTemplate(name, version string) (*template.Template, error) {
	for _, t := range h.templates() {
		if t.Name == name && t.Version == version {
			return t, nil
		}
	}
	return nil, notFound.errorf("there is no template %q with the version %q", name, version)
}

// matchesFilter reports whether a query parameter is either missing or equal to one of values (RA-20).
func (c *call) matchesFilter(parameter string, values ...string) bool {
	return c.query.Get(parameter) == "" || slices.Contains(values, c.query.Get(parameter))
}

func listTemplates(c *call) error {
	s, err := c.readSettings()
	if err != nil {
		return err
	}

	var list []templateJSON
	for _, t := range c.templates() {
		f := c.toTemplateJSON(t, s)
		if c.matchesFilter("name", f.Name) &&
			c.matchesFilter("qualifier", f.Version) && c.matchesFilter("tag", f.Tags...) {
			list = append(list, f)
		}
	}

	return replyList(c, list)
}

// refuseFetch answers the routes that would load a template from a URL or a local folder. It always fails.
func refuseFetch(*call) error {
	return errors.New("the manager loads no template from an address or a folder that a client names; " +
		"send a zip archive to POST /applications/templates")
}

// checkAuthor returns an error if the caller is not an admin and the caller's recipes would run on the manager's host.
func (c *call) checkAuthor() error {
	if api.Require(c.ctx(), api.Admin) == nil {
		return nil
	}
	return refused.wrap(c.deployment.CheckAuthor())
}

// uploadTemplate loads a template from an uploaded zip archive.
func uploadTemplate(c *call) error {
	s, err := c.readSettings()
	if err = cmp.Or(c.checkAuthor(), err); err != nil {
		return err
	}

	archive, err := os.CreateTemp("", "roboconf-upload-*.zip")
	if err != nil {
		return err
	}
	defer os.Remove(archive.Name())

	name, err := c.copyFilePart(archive, maxTemplateSize)
	if err = cmp.Or(err, archive.Close()); err != nil {
		return loadError(err, s.language())
	}

	return c.runAudited(fmt.Sprintf("upload the template %q", name), func() error {
		t, err := c.manager().Load(context.WithoutCancel(c.ctx()), archive.Name(), false)
		if err != nil {
			return loadError(err, s.language())
		}
		return replyJSON(c, c.toTemplateJSON(t, s))
	})
}

// loadError attaches the matching kind to an error from loading an uploaded template. Problems of an invalid template
// are listed in the given language.
func loadError(err error, language diag.Language) error {
	invalid, isInvalid := errors.AsType[*template.Refused](err)
	switch {
	case isInvalid:
		lines := []string{"the archive has no valid application"}
		for _, p := range invalid.Problems {
			if !check.Blocks(p) {
				continue
			}

			line := p.Text(language)
			if p.Place.File != "" {
				line = fmt.Sprintf("%s:%d: %s", p.Place.File, max(1, p.Range.Start.Line), line)
			}

			lines = append(lines, line)
		}

		return &statusError{errors.New(strings.Join(lines, "\n")), badTemplate, lines[1:]}

	case errors.Is(err, template.ErrKnown):
		return nameTaken.wrap(template.ErrKnown)

	case strings.Contains(err.Error(), string(diag.RecTargetConflictingID)):
		return targetConflict.wrap(err)

	case errors.As(err, new(*fs.PathError)):
		return notStored.wrap(err)
	}

	return badArchive.wrap(err)
}

// deleteTemplate deletes the template that the URL names, even if it is damaged, together with its stored tags and its
// icon. The deletion is audited, and continues if the client disconnects.
func deleteTemplate(c *call) error {
	c.changeMu.Lock()
	defer c.changeMu.Unlock()

	id := template.ID{Name: c.req.PathValue("name"), Version: c.req.PathValue("qualifier")}
	damaged := slices.ContainsFunc(c.manager().Templates(), func(t *template.Template) bool {
		return t.ID == id && t.Damaged != nil
	})
	if _, err := c.findTemplate(id.Name, id.Version); err != nil && !damaged {
		return err
	}

	return c.runAudited("delete the template "+id.String(), func() error {
		if err := c.manager().DeleteTemplate(context.WithoutCancel(c.ctx()), id, false); err != nil { // TG-14
			return err
		}
		err := c.changeSettings(func(s settings) { delete(s.Tags, id.String()) })
		return errors.Join(err, os.RemoveAll(c.templateIconDir(id)))
	})
}

// setTags replaces the tags of a template.
func setTags(c *call) error {
	c.changeMu.Lock()
	defer c.changeMu.Unlock()

	t, err := c.findTemplate(c.req.PathValue("name"), c.query.Get("version"))
	if err != nil {
		return err
	}

	tags := slices.Compact(slices.Sorted(slices.Values(c.query["tags"])))
	tags = slices.DeleteFunc(tags, func(tag string) bool { return strings.TrimSpace(tag) == "" })
	err = c.runAudited("set the tags of the template "+t.String(), func() error {
		return c.changeSettings(func(s settings) { s.Tags[t.String()] = tags })
	})
	if err == nil {
		c.manager().Feed().Publish(feed.Event{What: feed.Changed, Template: t.String()})
	}

	return err
}
