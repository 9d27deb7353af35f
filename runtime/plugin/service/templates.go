package service

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/environ"
	"github.com/roboconf/workbench/runtime/plugin/mustache"
	"github.com/roboconf/workbench/runtime/plugin/script"
)

// templatesFolder is the folder of a recipe whose files are rendered.
const templatesFolder = "templates"

// renderedFile is the result of a template.
type renderedFile struct {
	name string
	text []byte
	mode fs.FileMode
}

// renderTemplates renders the templates into the folder of the configuration, and also writes the results to the hash
// sum. If one template is invalid, no file changes.
func renderTemplates(spec commandSpec, sum io.Writer) plugin.Result {
	list, r := renderAll(spec)
	if r.Failed() {
		return r
	}

	for _, f := range list {
		fmt.Fprintf(sum, "%q %d %s", f.name, len(f.text), f.text)
	}

	if err := writeRendered(spec, list); err != nil {
		return plugin.ResultOf(i18n.Errorf("write the rendered templates: %w", err))
	}

	return r
}

// renderAll renders all templates of a recipe in memory.
func renderAll(spec commandSpec) (list []renderedFile, r plugin.Result) {
	root, err := os.OpenRoot(filepath.Join(spec.call.Dir, templatesFolder))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, r
	}
	if err != nil {
		return nil, plugin.ResultOf(err)
	}
	defer root.Close()

	data := environ.Config(spec.call, environ.Environ{Vars: spec.recipeEnv()})
	partial := func(name string) (string, error) { return script.Partial(root, name) }
	err = fs.WalkDir(root.FS(), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}

		f, err := renderOne(root, name, data, partial)
		if err != nil {
			r.Cause = lifecycle.Cause{File: path.Join(templatesFolder, name), Line: mustache.Line(err)}
			return i18n.Errorf("template %s: %w", r.Cause.File, err)
		}

		list = append(list, f)
		return nil
	})

	return list, r.Because(i18n.FromError(err))
}

// renderOne renders one template. A binary file stays as it is.
func renderOne(root *os.Root, name string, data mustache.Tree, partial mustache.Partial) (renderedFile, error) {
	info, err := root.Stat(name)
	if err != nil {
		return renderedFile{}, err
	}

	f := renderedFile{name: name, mode: 0o600 | info.Mode()&0o100}
	f.text, err = root.ReadFile(name)
	if err != nil || (!utf8.Valid(f.text) && bytes.IndexByte(f.text, 0) >= 0) {
		return f, err
	}

	text, err := mustache.Render(string(f.text), data, partial)
	f.text = []byte(text)
	return f, err
}

// writeRendered writes the rendered files, each atomically, and removes the files of templates that no longer exist.
// Files that the service wrote stay. The folder belongs to the service, so links in it must not lead outside.
func writeRendered(spec commandSpec, list []renderedFile) error {
	dir := spec.call.ConfigDir
	uid, gid, err := spec.owner()
	if err == nil && uid >= 0 && len(list) > 0 && !isOwnedBy(dir, uid) {
		err = os.Lchown(dir, uid, gid) // makeFolders does not know the user of an image
	}

	if err != nil {
		return err
	}

	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()

	var names []string
	for _, f := range list {
		names = append(names, f.name)
	}

	index := dir + ".files"           // files.Remove deletes it with the folder
	previous, _ := os.ReadFile(index) // missing at first
	for name := range strings.SplitSeq(string(previous), "\n") {
		if name != "" && !slices.Contains(names, name) {
			_ = root.Remove(name) // the service may have removed it
		}
	}

	if now := strings.Join(names, "\n"); now != string(previous) {
		err = os.WriteFile(index, []byte(now), 0o600)
	}

	for _, f := range list {
		err = errors.Join(err, f.write(root, uid, gid))
	}

	return err
}

// write replaces the file atomically, unless its content and its mode are unchanged.
func (f renderedFile) write(root *os.Root, uid, gid int) error {
	const draft = ".unfinished"

	if info, err := root.Lstat(f.name); err == nil && info.Mode() == f.mode {
		if old, err := root.ReadFile(f.name); err == nil && bytes.Equal(old, f.text) {
			return nil // the service may watch its files
		}
	}

	if err := errors.Join(root.MkdirAll(path.Dir(f.name), 0o755), root.RemoveAll(draft)); err != nil {
		return err
	}

	file, err := root.OpenFile(draft, os.O_WRONLY|os.O_CREATE|os.O_EXCL, f.mode)
	if err != nil {
		return err
	}

	if _, err = file.Write(f.text); err == nil && uid >= 0 {
		err = file.Chown(uid, gid)
	}

	if err := errors.Join(err, file.Close()); err != nil {
		return err
	}

	return root.Rename(draft, f.name)
}
