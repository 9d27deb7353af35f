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
type unit struct {
	dir      string
	snapshot langquery.Snapshot
	// file is the name of the standalone file, or "" for an application.
	file string
	// version distinguishes snapshots of one folder.
	version int
}

// fallbackFile returns the file that gets the diagnostics that have no place: the descriptor, or the standalone file.
func (s *unit) fallbackFile() string {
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
func (s *unit) isFolder(name string) bool {
	if s.snapshot.Result.Files[name] != nil || path.Ext(name) != "" {
		return false
	}
	info, err := fs.Stat(s.snapshot.FS, name)
	return err == nil && info.IsDir()
}

// converter converts between the data of an application and the protocol. Only one goroutine may use it.
type converter struct {
	client client
	docs   documents
	unit   *unit
	texts  map[string]*protocol.Text // by path
}

func (s *server) newConverter(u *unit) converter {
	return converter{client: s.client, docs: s.docs, unit: u, texts: map[string]*protocol.Text{}}
}

func pathOf(dir, file string) string { return filepath.Join(dir, filepath.FromSlash(file)) }

// uri returns the URI of a file, as the client wrote it if the file is open.
func (conv *converter) uri(path string) protocol.URI {
	if open, ok := conv.docs[path]; ok {
		return open.uri
	}
	return protocol.FileURI(path)
}

// version returns the version of an open document, or nil for a file that is not open.
func (conv *converter) version(path string) *int32 {
	if open, ok := conv.docs[path]; ok {
		return &open.version
	}
	return nil
}

// textOf returns the text of a file in a folder, or an empty text if the file cannot be read.
func (conv *converter) textOf(dir, file string) *protocol.Text {
	where := pathOf(dir, file)
	if open, ok := conv.docs[where]; ok {
		return open.text
	}

	if t := conv.texts[where]; t != nil {
		return t
	}

	t := protocol.NewText(conv.readFile(dir, file), conv.client.encoding)
	conv.texts[where] = t
	return t
}

// readFile returns the text of a file from the snapshot of its application, or else from the disk.
func (conv *converter) readFile(dir, file string) string {
	if conv.unit != nil && dir == conv.unit.dir {
		text, _ := conv.unit.snapshot.Text(file)
		return text
	}

	if conv.unit != nil {
		for _, n := range conv.unit.snapshot.Beside {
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
func (conv *converter) location(dir string, p source.Place) protocol.Location {
	if dir == "" {
		dir = conv.unit.dir
	}
	return protocol.Location{URI: conv.uri(pathOf(dir, p.File)), Range: conv.textOf(dir, p.File).Range(p.Span)}
}

// translate returns a phrase in the language of the client.
func (conv *converter) translate(p diag.Phrase) string { return p.In(conv.client.language) }
