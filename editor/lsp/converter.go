package lsp

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/editor/lsp/protocol"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
)

// site is the state of an application, or of a single file. It is immutable.
type site struct {
	dir      string
	snapshot langquery.Snapshot
	// file is the single file; "" for an application.
	file string
	// version distinguishes snapshots of one folder.
	version int
}

// descriptor returns the file for diagnostics without a place.
func (s *site) descriptor() string {
	if s.file != "" {
		return s.file
	}

	name := "descriptor/application.properties"

	if base := s.snapshot.Result.Base; base != "" {
		return base + "/" + name
	}

	return name
}

// isFolder reports whether a finding is about a folder.
func (s *site) isFolder(name string) bool {
	if s.snapshot.Result.Files[name] != nil || path.Ext(name) != "" {
		return false
	}
	info, err := fs.Stat(s.snapshot.FS, name)
	return err == nil && info.IsDir()
}

// converter converts between the data of an application and the protocol. Only one goroutine may use it.
type converter struct {
	client client
	docs   docs
	site   *site
	texts  map[string]*protocol.Text // by path
}

func (s *server) converter(at *site) converter {
	return converter{client: s.client, docs: s.docs, site: at, texts: map[string]*protocol.Text{}}
}

func pathOf(dir, file string) string { return filepath.Join(dir, filepath.FromSlash(file)) }

// uri returns the URI of a file, as the client wrote it if the file is open.
func (d *converter) uri(path string) protocol.URI {
	if open, ok := d.docs[path]; ok {
		return open.uri
	}
	return protocol.FileURI(path)
}

// version returns the version of an open document; nil for a file on disk.
func (d *converter) version(path string) *int32 {
	if open, ok := d.docs[path]; ok {
		return &open.version
	}
	return nil
}

// textOf returns the text of a file in a folder; an empty one if it cannot be read.
func (d *converter) textOf(dir, file string) *protocol.Text {
	where := pathOf(dir, file)
	if open, ok := d.docs[where]; ok {
		return open.text
	}

	if t := d.texts[where]; t != nil {
		return t
	}

	t := protocol.NewText(d.read(dir, file), d.client.encoding)
	d.texts[where] = t
	return t
}

func (d *converter) read(dir, file string) string {
	if d.site != nil && dir == d.site.dir {
		text, _ := d.site.snapshot.Text(file)
		return text
	}

	if d.site != nil {
		for _, n := range d.site.snapshot.Beside {
			if f := n.Result.Files[file]; n.Dir == dir && f != nil {
				return f.Text
			}
		}
	}

	text, err := os.ReadFile(pathOf(dir, file))
	if err != nil {
		return ""
	}

	return string(text)
}

// location returns a place in a folder; "" is the folder of the site.
func (d *converter) location(dir string, p source.Place) protocol.Location {
	if dir == "" {
		dir = d.site.dir
	}
	return protocol.Location{URI: d.uri(pathOf(dir, p.File)), Range: d.textOf(dir, p.File).Range(p.Span)}
}

// translate returns a phrase in the language of the client.
func (d *converter) translate(p diag.Phrase) string { return p.In(d.client.language) }
