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

// unit is an immutable snapshot of what the server analyses as a whole: an application, or a standalone file, which
// belongs to no application.
type site struct {
	dir      string
	snapshot langquery.Snapshot
	// file is the name of the standalone file, or "" for an application.
	file string
	// version distinguishes snapshots of one folder.
	version int
}

// fallbackFile returns the file that gets the diagnostics that have no place: the descriptor, or the standalone file.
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

// isFolder reports whether name, the place of a finding, is a folder.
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

// version returns the version of an open document, or nil for a file that is not open.
func (d *converter) version(path string) *int32 {
	if open, ok := d.docs[path]; ok {
		return &open.version
	}
	return nil
}

// textOf returns the text of a file in a folder, or an empty text if the file cannot be read.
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

// readFile returns the text of a file from the snapshot of its application, or else from the disk.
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

// location converts a place in the folder dir for the protocol. An empty dir means the folder of the unit.
func (d *converter) location(dir string, p source.Place) protocol.Location {
	if dir == "" {
		dir = d.site.dir
	}
	return protocol.Location{URI: d.uri(pathOf(dir, p.File)), Range: d.textOf(dir, p.File).Range(p.Span)}
}

// translate returns a phrase in the language of the client.
func (d *converter) translate(p diag.Phrase) string { return p.In(d.client.language) }
