package deployment

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/roboconf/workbench/runtime/target"
)

// keptDir is where containers find the data that are in no named volume (keptFile in package docker).
func (f Record) keptDir() string { return filepath.Join(f.MachinesDir(), "kept") }

// restoredDir has the files of keptDir from a restore until the first plan. It is outside of the deployment, because
// one without an application is removed unasked.
func (f Record) restoredDir() string {
	return strings.TrimSuffix(string(f.dataState()), ".json") + ".restored"
}

func (f Record) setRestoredAside() error { return moveEntries(f.keptDir(), f.restoredDir()) }

func (f Record) takeRestored() error { return moveEntries(f.restoredDir(), f.keptDir()) }

// installData is Stage.Install. exists says whether the deployment does.
func (f Record) installData(ctx context.Context, stage target.Stage, parts []target.BackupPart, exists bool) error {
	if err := f.takeRestored(); err != nil { // those of an earlier restore must not return later
		return err
	}

	if err := stage.Install(ctx, parts); err != nil {
		return err
	}

	if exists {
		if app, err := f.App(ctx); err != nil || app.Name != "" || len(f.More) > 0 {
			return nil // such a deployment stays
		}
	}

	return f.setRestoredAside()
}

// withRestored begins a plan with the data of restoredDir. They return there if it leaves the deployment empty.
func (s *Running) withRestored(begin func() (int, error)) (number int, err error) {
	f := s.Current()
	if isMissing(f.restoredDir()) {
		return begin()
	}

	if err = f.takeRestored(); err == nil {
		number, err = begin()
	}

	if there, _ := s.deployed(); !there && (err != nil || number == 0) {
		err = errors.Join(err, f.setRestoredAside())
	}

	return number, err
}

// moveEntries moves what a folder has into another one, and removes it. It may be missing.
func moveEntries(from, to string) error {
	entries, err := os.ReadDir(from)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err = errors.Join(err, os.MkdirAll(to, 0o700)); err != nil {
		return err
	}

	for _, e := range entries {
		if err := os.Rename(filepath.Join(from, e.Name()), filepath.Join(to, e.Name())); err != nil {
			return err
		}
	}

	return os.Remove(from)
}
