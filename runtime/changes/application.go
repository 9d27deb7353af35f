package changes

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/recipe"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/sources"
)

// Application compares the models in two folders, including the source folders of their recipes. Each folder is a
// user's application or a copy of one. folder is api.Origin.Folder.
func Application(ctx context.Context, oldDir, newDir, environment, folder string) ([]api.FileDiff, error) {
	old := version{folder: folder}
	next := version{folder: folder}
	if err := errors.Join(old.readApplication(ctx, oldDir, environment),
		next.readApplication(ctx, newDir, environment)); err != nil {
		return nil, err
	}

	if err := errors.Join(old.unpackChanged(next), next.unpackChanged(old)); err != nil {
		return nil, err
	}

	return Compare(old.files, next.files), nil
}

// version contains the files of one version of an application.
type version struct {
	folder string
	files  Tree
	packs  map[packKey]sources.Part
}

type packKey struct{ source, digest string }

// readApplication collects the files of the application in dir. It lists the packs of large sources without unpacking
// them.
func (v *version) readApplication(ctx context.Context, dir, environment string) error {
	v.files = Tree{}

	v.packs = map[packKey]sources.Part{}
	loaded := load.Dir(os.DirFS(dir), load.Options{}, nil)
	for _, source := range loaded.GitSources() {
		parts, err := sources.Read(ctx, dir, loaded, source)
		if err != nil {
			return err
		}

		for _, p := range parts {
			if p.Mode == message.ModePack {
				v.packs[packKey{source, p.SHA256}] = p
				continue
			}
			v.addFile(path.Join(source, p.Name), File{p.SHA256, p.Size, p.Executable(), contentReader(p)})
		}
	}

	return v.readModel(os.DirFS(filepath.Join(dir, loaded.Base)), deployedFilter(loaded, environment))
}

// addFile adds a file under its path in the project. name is relative to the model.
func (v *version) addFile(name string, f File) { v.files[api.Origin{Folder: v.folder}.Path(name)] = f }

// contentReader returns a function that reads the content of a part.
func contentReader(p sources.Part) func() ([]byte, error) {
	return func() ([]byte, error) {
		var b bytes.Buffer
		err := p.Write(&b)
		return b.Bytes(), err
	}
}

// SettingsFolder is the folder with the environments and targets. Targets may contain credentials, and are not part of
// a release.
const SettingsFolder = ".roboconf"

// deployedFilter returns a function that reports whether a file or folder of a model is deployed to an environment.
func deployedFilter(loaded *load.Result, environment string) func(name string, folder bool) bool {
	stored := loaded.Stored()
	plain := loaded.PlainSources()
	own := config.VariablesFile(environment)
	return func(name string, folder bool) bool {
		top, _, _ := strings.Cut(name, "/")
		if top == SettingsFolder {
			return model.Within(own, name) || name == strings.TrimSuffix(own, path.Ext(own))+".rollout"
		}

		inSource := func(dir string) bool { return dir == "." || model.Within(name, dir) || model.Within(dir, name) }
		return stored(name, folder) && (load.OutsideSource(top) || slices.ContainsFunc(plain, inSource))
	}
}

// readModel adds the regular files of the model that wanted accepts and that the ignore file does not exclude.
func (v *version) readModel(fsys fs.FS, wanted func(name string, folder bool) bool) error {
	rules, err := recipe.ReadIgnore(fsys)
	if err != nil {
		return err
	}

	return rules.Walk(fsys, func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && !wanted(name, true):
			return fs.SkipDir
		case !d.Type().IsRegular() || !wanted(name, false):
			return nil
		}

		f, err := fsys.Open(name)
		if err != nil {
			return err
		}
		defer f.Close()

		sum := sha256.New()
		size, err := io.Copy(sum, f)
		read := func() ([]byte, error) { return fs.ReadFile(fsys, name) }
		// The mode is left out, because copies of an application do not keep it.
		v.addFile(name, File{ID: fmt.Sprintf("%x", sum.Sum(nil)), Size: size, Read: read})

		return err
	})
}

// unpackChanged adds the files of the packs that the other version does not have. After the first 64 MiB, it keeps only
// their digests.
func (v *version) unpackChanged(other version) error {
	room := 64 << 20
	for key, p := range v.packs {
		if _, same := other.packs[key]; same {
			continue
		}

		err := p.Unpack(func(name string, executable bool, data []byte) {
			f := File{ID: fmt.Sprintf("%x", sha256.Sum256(data)), Size: int64(len(data)), Executable: executable}
			room -= len(data)
			if room > 0 {
				f.Read = func() ([]byte, error) { return data, nil }
			}

			v.addFile(path.Join(key.source, name), f)
		})
		if err != nil {
			return err
		}
	}

	return nil
}
