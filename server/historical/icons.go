package historical

import (
	"bytes"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

const (
	iconName = "application"
	// iconPolicy gives an SVG file that is opened as a page its own origin, and disables its scripts; see the sandbox
	// directive of the W3C's Content Security Policy.
	iconPolicy = "sandbox; default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'"
)

// imageType returns the media type of an image by its file extension, or "" if the file cannot be an icon.
func imageType(file string) string {
	switch extension := strings.ToLower(filepath.Ext(file)); extension {
	case ".jpeg", ".gif", ".png":
		return "image/" + extension[1:]
	case ".jpg":
		return "image/jpeg"
	case ".svg":
		return "image/svg+xml"
	}

	return ""
}

// imageFiles returns the paths of the files in dir that can be icons.
func imageFiles(dir string) (files []string) {
	entries, _ := os.ReadDir(dir) // most of these folders do not exist
	for _, e := range entries {
		if e.Type().IsRegular() && imageType(e.Name()) != "" {
			files = append(files, filepath.Join(dir, e.Name()))
		}
	}
	return files
}

// findIcon returns the icon in the first of the folders that has one, or "" if none has. The icon of a folder is its
// only image, or else the image named application.*.
func findIcon(dirs ...string) string {
	for _, dir := range dirs {
		files := imageFiles(dir)
		for _, file := range files {
			if len(files) == 1 || strings.HasPrefix(filepath.Base(file), iconName+".") {
				return file
			}
		}
	}

	return ""
}

// templateIconDir returns the folder for the uploaded icon of a template. It is outside the template, because stored
// templates never change.
func (h *handler) templateIconDir(id template.ID) string {
	return filepath.Join(h.dir, "icons", idOf(id.Name, id.Version))
}

func (h *handler) applicationIconDir(a application) string {
	return filepath.Join(h.dir, "icons", strconv.Itoa(a.running.Number))
}

func (h *handler) templateIcon(t *template.Template) string {
	return findIcon(h.templateIconDir(t.ID), filepath.Join(t.Dir, "descriptor"))
}

func (h *handler) applicationIcon(a application) string {
	ofTemplate := h.templateIconDir(template.ID(a.Template))
	return findIcon(h.applicationIconDir(a), ofTemplate, filepath.Join(a.running.Source, "descriptor"))
}

// iconPath returns the URL path of an icon below /roboconf-icons, or "" if file is "".
func iconPath(file, owner string) string {
	if file == "" {
		return ""
	}
	return "/" + owner + "/" + filepath.Base(file)
}

// readIcon answers with the icon file of the application or template that the URL names, or returns notFound if it has
// no icon.
func readIcon(c *call) error {
	o, err := c.findAppOrTemplate(c.req.PathValue("name"), c.req.PathValue("qualifier"))
	var name string
	switch {
	case err != nil:
		return err
	case o.template != nil:
		name = c.templateIcon(o.template)
	default:
		name = c.applicationIcon(o.app)
	}

	if name == "" {
		return notFound.errorf("%s has no icon", o)
	}

	file, err := os.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()

	c.w.Header().Set("Content-Type", imageType(name))
	c.w.Header().Set("Content-Security-Policy", iconPolicy)
	http.ServeContent(c.w, c.req, "", time.Time{}, file)

	return nil
}

// uploadIcon stores the uploaded image as the icon of the application or template that the query names. It audits the
// change and publishes an event. Only the extension of the file name is validated, not the content.
func uploadIcon(c *call) error {
	var image bytes.Buffer
	name, err := c.copyFilePart(&image, maxBodySize)
	if err != nil {
		return badImage.wrap(err)
	} else if imageType(name) == "" {
		return badImage.errorf("%q has none of the extensions jpg, jpeg, gif, png and svg", name)
	}

	c.changeMu.Lock()
	defer c.changeMu.Unlock()

	o, err := c.appOrTemplateInQuery()
	if err != nil {
		return err
	}

	dir := c.templateIconDir(template.ID(o.templateID()))
	if o.template == nil {
		dir = c.applicationIconDir(o.app)
	}

	file := filepath.Join(dir, iconName+strings.ToLower(filepath.Ext(name)))
	err = c.runAudited("set the icon of "+o.String(), func() error { return saveIcon(file, image.Bytes()) })
	if err != nil {
		return err
	}

	c.manager().Feed().Publish(feed.Event{What: feed.Changed, App: o.app.Name, Template: o.templateID().String()})
	c.w.WriteHeader(http.StatusNoContent)
	return nil
}

// saveIcon writes an image, and then removes the other images in the same folder (RA-21).
func saveIcon(file string, image []byte) (err error) {
	if err := writeFile(file, image); err != nil {
		return err
	}

	for _, other := range imageFiles(filepath.Dir(file)) {
		if other != file {
			err = errors.Join(err, os.Remove(other))
		}
	}

	return err
}

// writeFile writes a file atomically, and creates its folder if necessary.
func writeFile(file string, content []byte) error {
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	return atomicfile.Write(file, content, 0o600)
}
