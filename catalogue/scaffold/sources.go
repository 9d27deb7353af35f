package scaffold

import (
	"cmp"
	"context"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/roboconf/workbench/catalogue/edit"
	"github.com/roboconf/workbench/editor/compose"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/model/packages"
)

// SourceFiles returns the sorted absolute paths of the files that describe the project of the model in modelDir, such
// as its Compose files, .env and Procfile. Some of them may not exist yet, and the list may change with each Refresh.
// It is empty for a model that was written by hand.
//
// It leaves out RefreshOptions.EnvFiles, and the code of a program, although an edit of the code may affect the model.
func SourceFiles(modelDir string) (files []string) {
	model, err := filepath.Abs(workspace.ModelOf(modelDir))
	if err == nil {
		model, err = filepath.EvalSymlinks(model) // the routes of a build have real paths too
	}
	if err != nil {
		return nil
	}

	apps, _ := edit.ImageApps(model) // Refresh reports a damaged record
	for dir := range maps.Values(apps) {
		files = append(files, edit.ProgramFiles(dir)...)
	}

	root := workspace.RootOf(model)
	if b, err := readBaseline(model); err == nil && root != "" {
		files = append(files, b.descriptionFiles(root)...)
	}

	return union(files)
}

// descriptionFiles returns the files that the conversion of a project reads or looks for, even if it fails. It leaves
// out those that only the detection of the program reads.
func (b baseline) descriptionFiles(root string) (files []string) {
	in := cmp.Or(b.Inputs, &inputs{})
	if len(b.From) == 0 {
		listing, _ := compose.ReadListing(root, nil) // an invalid .env selects nothing
		b.listed = firstNonEmpty(b.ShellFiles, listing.Files, in.Listed)
	}

	chosen := slices.DeleteFunc(slices.Clone(b.From), isManifest)
	for _, name := range slices.Concat(compose.UsualNames(), chosen, b.listed, []string{".env"}) {
		files = append(files, filepath.Join(root, filepath.FromSlash(name)))
	}

	if b.hasGeneratedDockerfile() {
		files = append(files, filepath.Join(root, packages.Procfile))
	}

	// Only the files matter here, and Refresh reports the error.
	_, _ = b.convert(context.Background(), root, compose.Source{
		LookupEnv:      lookupIn(in.Shell, nil),
		FallbackDotenv: in.Dotenv,
		OnRead:         func(file string) { files = append(files, file) },
	})

	return files
}

// readFiles is like descriptionFiles, but includes the files that the detection of the program reads.
func (b baseline) readFiles(root string) (files []string) {
	b.onDetectionRead = func(name string) { files = append(files, filepath.Join(root, filepath.FromSlash(name))) }
	descriptions := b.descriptionFiles(root)
	return append(files, descriptions...)
}

func firstNonEmpty(lists ...[]string) []string {
	for _, list := range lists {
		if len(list) > 0 {
			return list
		}
	}
	return nil
}

// modifiedAfter returns the names, relative to the project, of those files that were modified after a record.
func (r *refresh) modifiedAfter(record string, files []string) (names []string) {
	recorded, err := os.Stat(record)
	if err != nil {
		return nil
	}

	base, _ := filepath.Abs(cmp.Or(r.root, r.model)) // an error leaves the names absolute
	for _, file := range files {
		info, err := os.Stat(file)
		if err != nil || !info.ModTime().After(recorded.ModTime()) {
			continue
		}

		file, _ = filepath.Abs(file)
		if name, err := filepath.Rel(base, file); err == nil {
			file = filepath.ToSlash(name)
		}

		names = append(names, file)
	}

	return union(names)
}

func isFile(name string) bool {
	info, err := os.Stat(name)
	return err == nil && !info.IsDir()
}
