package sources

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"github.com/roboconf/workbench/internal/gitfiles"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/parallel"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/recipe"
	"github.com/roboconf/workbench/runtime/message"
)

// The folder load.StoredSources contains an index, and the content of each part in a file named after its digest.
const (
	indexFile   = "index.json"
	indexFormat = 1
)

// MaxStored is the largest total size of the parts of a source. A pack needs up to 2 KiB for each file besides its
// content.
const MaxStored = gitfiles.MaxBytes + gitfiles.MaxFiles<<11

type index struct {
	Format  int               `json:"format"`
	Sources map[string][]Part `json:"sources"` // keyed by the folder that recipes name
}

var isDigest = message.IsSHA256

// isStored reports whether the folder of a model is a copy that contains the parts of its sources.
func isStored(model string) bool {
	info, err := os.Lstat(filepath.Join(model, load.StoredSources))
	return err == nil && info.IsDir()
}

// Stored returns the stored parts in the folder of a model, by source. It returns nil if the folder is not such a copy.
func Stored(model string) (map[string][]Part, error) {
	if !isStored(model) {
		return nil, nil
	}

	dir := filepath.Join(model, load.StoredSources)
	file := filepath.Join(dir, indexFile)
	var all index
	text, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(text, &all)
	}
	if err == nil && all.Format > indexFormat {
		err = i18n.Errorf("it was written by a newer version of roboconf; use that version")
	}

	if err != nil {
		return nil, i18n.Errorf("read %s: %w", file, err)
	}

	for _, parts := range all.Sources { // any order: one error is enough
		for i, p := range parts {
			if !isDigest(p.SHA256) || !recipe.ValidName(load.SourceFiles+"/"+p.Name) ||
				!message.IsMode(p.Mode) || p.Size < 0 {
				return nil, i18n.Errorf("read %s: the entry %q is damaged", file, p.Name)
			}
			parts[i].dir = dir
		}
	}

	return all.Sources, nil
}

// StoredAt returns the path of a part's content, relative to the folder of its model. It returns "" if the part is not
// stored.
func (p Part) StoredAt() string {
	if p.files != nil {
		return ""
	}
	return load.StoredSources + "/" + p.SHA256
}

func readStored(model, name string) ([]Part, error) {
	all, err := Stored(model)
	parts, known := all[name]
	if err == nil && !known {
		err = i18n.Errorf("%s has no source %s; remove that folder to use the source itself",
			filepath.Join(model, load.StoredSources), name)
	}

	return parts, err
}

// Store writes the git sources of the application in the folder app to the copy of its model in the folder to. It
// hard-links unchanged content from a previous copy, which may be missing or "".
func Store(ctx context.Context, app string, loaded *load.Result, to, previous string) error {
	names := loaded.GitSources()
	if len(names) == 0 {
		return nil
	}

	dir := filepath.Join(to, load.StoredSources)
	all := index{indexFormat, map[string][]Part{}}
	err := retryIfChanged(func() (err error) {
		if err := errors.Join(os.RemoveAll(dir), os.MkdirAll(dir, 0o700)); err != nil {
			return err
		}

		var contents []Part
		for _, name := range names {
			all.Sources[name], err = Read(ctx, app, loaded, name)
			if err != nil {
				return err
			}
			contents = append(contents, all.Sources[name]...)
		}

		return storeContents(ctx, contents, dir, previous)
	})
	if err != nil {
		return err
	}

	text, _ := json.Marshal(all) // The index always marshals.
	return atomicfile.Write(filepath.Join(dir, indexFile), text, 0o600)
}

// storeContents puts the content of each distinct part into dir. It hard-links content that the previous copy has, and
// writes the rest.
func storeContents(ctx context.Context, parts []Part, dir, previous string) error {
	done := map[string]bool{}
	parts = slices.DeleteFunc(parts, func(p Part) bool {
		there := done[p.SHA256] ||
			(previous != "" &&
				os.Link(filepath.Join(previous, load.StoredSources, p.SHA256), filepath.Join(dir, p.SHA256)) == nil)
		done[p.SHA256] = true
		return there
	})

	for _, err := range parallel.Map(parts, func(p Part) error { return p.store(dir) }) {
		if err = errors.Join(err, ctx.Err()); err != nil {
			return err
		}
	}

	return nil
}

// store writes the content of a part to a file in dir that is named after its digest. It returns errChanged if the
// content no longer has that digest.
func (p Part) store(dir string) (err error) {
	f, err := os.OpenFile(filepath.Join(dir, p.SHA256), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()

	buffered := bufio.NewWriterSize(f, 256<<10)
	digest, _, err := p.writeAndHash(buffered)
	if err == nil && digest != p.SHA256 {
		err = i18n.Errorf("read %s: %w", p.Name, errChanged)
	}

	if err != nil {
		return err
	}

	// Sync the file, because the journal of the manager refers to it after a power failure.
	return errors.Join(buffered.Flush(), f.Sync())
}
