package deployment

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/model/textfile"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/outputlog"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
)

// The files of an application that are kept in the folder of its deployment: those that were applied last, and the last
// other ones with which everything was started.
const (
	appliedVersion = "applied"
	goodVersion    = "good"
	newVersion     = "new"
)

// version returns the path of kept files; "" is the folder of all of them.
func (f *Record) version(name string) string { return f.path(f.own("versions", ""), name) }

// wanted returns the folder of the files that the deployment should have: those of the user, or with back the last good
// ones. It returns api.ErrNoVersion if there is nothing to return to.
func (f *Record) wanted(back bool) (string, error) {
	if !back {
		return f.Source, nil
	}
	applied, good := f.version(appliedVersion), f.version(goodVersion)
	was, err := filesDigest(good)
	if errors.Is(err, fs.ErrNotExist) {
		return "", api.ErrNoVersion
	}
	now, wrong := filesDigest(applied)
	if errors.Is(wrong, fs.ErrNotExist) { // a crash
		wrong = nil
	}
	if err = errors.Join(err, wrong); err == nil && was == now {
		err = api.ErrNoVersion
	}
	return good, err
}

// planOfAction precedes the digest in the action that applies a plan.
const planOfAction = ", plan "

// versionIn returns the version in a folder of keepVersion.
func (f *Record) versionIn(dir string) (*api.AppVersion, error) {
	info, err := os.Stat(dir)
	if err != nil {
		return nil, err
	}
	v := &api.AppVersion{Applied: info.ModTime()}
	actions, _ := outputlog.Read(f.path(f.actionsName()), "") // without them, the time is still known
	for _, a := range actions {
		if _, digest, applies := strings.Cut(a.Text, planOfAction); applies && a.Time.Equal(v.Applied) {
			v.By, v.Plan = a.Op, digest
		}
	}
	return v, nil
}

// keepVersion keeps a copy of the files before changes are applied. Its folder gets the time of that action. The former
// files become the good ones if everything is or was started with them.
func (s *Running) keepVersion(c Plan, restart bool, at time.Time) error {
	applied, good, next, old := s.version(appliedVersion), s.version(goodVersion), s.version(newVersion), s.version("old")
	err := errors.Join(os.RemoveAll(next), os.RemoveAll(old))
	if err == nil {
		err = linkAll(c.from.Dir, next)
	}
	if err == nil {
		err = os.Chtimes(next, at, at)
	}
	if err != nil {
		return fmt.Errorf("keep the files of %s: %w", s.Name, err)
	}
	was, err := filesDigest(applied)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	now, err := filesDigest(next)
	if err != nil || was == now {
		return errors.Join(err, os.RemoveAll(next))
	}
	// Folders are only renamed until the new one is complete, so that a crash leaves good files or none.
	marked, _ := os.ReadFile(s.version(startedFile)) // there may be none
	if was != "" && (string(marked) == was || s.runsApplied()) {
		err = errors.Join(renameAny(good, old), os.Rename(applied, good))
	} else {
		err = renameAny(applied, old)
	}
	if err == nil {
		err = errors.Join(os.Rename(next, applied), s.keepUnproven(c, restart), os.RemoveAll(old))
	}
	return err
}

// startedFile has the digest of the applied files, once everything was started with them.
const startedFile = "started"

// runsApplied reports whether everything is started with the applied files.
func (s *Running) runsApplied() bool {
	app, _ := s.manager.App(s.Name)
	return allStarted(app) && s.proven(app.Statuses)
}

// markStarted records that the applied files are good, so that they still count after an instance has stopped.
func (s *Running) markStarted() {
	if !s.updating.TryLock() { // other files are being applied
		return
	}
	defer s.updating.Unlock()
	if !s.runsApplied() {
		return
	}
	digest, err := filesDigest(s.version(appliedVersion))
	if err == nil {
		err = writePrivate(s.version(startedFile), []byte(digest))
	}
	if err != nil {
		s.log.Warn("record the good version", "error", err)
	}
}

func renameAny(from, to string) error {
	if err := os.Rename(from, to); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// unprovenFile lists the instances whose new recipes did not run when files were applied.
const unprovenFile = "unproven"

func (s *Running) keepUnproven(c Plan, restart bool) error {
	var paths []string
	for _, step := range c.Diff.Steps {
		if step.Kind == plan.Files && !restart {
			paths = append(paths, step.Path)
		}
	}
	file, now := s.version(unprovenFile), time.Now() // its time is compared with those of the manager
	return errors.Join(writePrivate(file, []byte(strings.Join(paths, "\n"))), os.Chtimes(file, now, now))
}

// proven reports whether every recipe of the applied files ran, as far as they changed.
func (s *Running) proven(statuses []manager.Status) bool {
	text, err := os.ReadFile(s.version(unprovenFile))
	info, wrong := os.Stat(s.version(unprovenFile))
	if err != nil || wrong != nil {
		return false
	}
	paths := strings.Split(string(text), "\n")
	return !slices.ContainsFunc(statuses, func(st manager.Status) bool {
		return slices.Contains(paths, st.Path) && !st.Since.After(info.ModTime())
	})
}

// linkAll makes a copy of a folder whose files never change. Where the file system can, it shares their content with the original.
func linkAll(from, to string) error {
	return filepath.WalkDir(from, func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		copied := filepath.Join(to, strings.TrimPrefix(name, from))
		if d.IsDir() {
			return os.MkdirAll(copied, 0o700)
		}
		if os.Link(name, copied) == nil {
			return nil
		}
		text, err := os.ReadFile(name)
		if err == nil {
			err = os.WriteFile(copied, text, 0o700) // recipes may be programs
		}
		return err
	})
}

// filesDigest returns the digest of the names and contents of all files in a folder.
func filesDigest(dir string) (string, error) {
	sum, files := sha256.New(), os.DirFS(dir)
	err := fs.WalkDir(files, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || textfile.IsStray(d.Name()) {
			return err
		}
		f, err := files.Open(name)
		if err != nil {
			return err
		}
		defer f.Close()
		own := sha256.New()
		if _, err := io.Copy(own, f); err != nil {
			return fmt.Errorf("read %s: %w", filepath.Join(dir, name), err)
		}
		fmt.Fprintf(sum, "%q %x\n", name, own.Sum(nil))
		return nil
	})
	if err != nil {
		return "", err
	}
	return string(sum.Sum(nil)), nil
}
