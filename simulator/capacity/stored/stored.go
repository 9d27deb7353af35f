// Package stored connects the predictions of package capacity with the files of a project on the disk.
package stored

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/simulator/capacity"
	"github.com/roboconf/workbench/simulator/weak"
)

// Project is an application together with the folder that has its code.
type Project struct {
	// Dir is the folder of the application on the disk, and Files are the files in it, which may have unsaved changes.
	Dir     string
	Files   fs.FS
	Loaded  *load.Result
	Subject *weak.Subject
}

// Read returns the measurement of an application, or nil if it has none.
func Read(files fs.FS) (*capacity.Measurement, error) {
	data, err := fs.ReadFile(files, capacity.File)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, i18n.Errorf("read %s: %w", capacity.File, err)
	}

	return capacity.Parse(data)
}

// Write replaces the measurement of the application in a folder.
func Write(dir string, m *capacity.Measurement) error {
	data, err := json.MarshalIndent(m, "", "  ")
	if err != nil {
		return err
	}

	file := filepath.Join(dir, filepath.FromSlash(capacity.File))
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}

	return atomicfile.Write(file, append(data, '\n'), 0o644)
}

// Predict returns the capacity of the project according to a measurement, which may be nil or that of another project.
func (p Project) Predict(ctx context.Context, m *capacity.Measurement, o capacity.Options) (*capacity.Prediction, error) {
	d, err := capacity.DesignOf(p.Files, p.Loaded, p.Subject)
	if err != nil {
		return nil, err
	}

	if m != nil {
		if err := p.addFingerprints(ctx, d); err != nil {
			return nil, err
		}
	}

	return capacity.Predict(d, m, o), nil
}

// Design returns the design of the project, with the fingerprints of its services. It reads all their code.
func (p Project) Design(ctx context.Context) (*capacity.Design, error) {
	d, err := capacity.DesignOf(p.Files, p.Loaded, p.Subject)
	if err != nil {
		return nil, err
	}

	return d, p.addFingerprints(ctx, d)
}
