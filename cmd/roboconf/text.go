package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/textfile"
	"github.com/roboconf/workbench/simulator/profile"
)

// readText reads a file, or the standard input for "-". Ctrl-C cancels, because either may be a pipe without a
// writer; the pending read continues in the background.
func readText(ctx context.Context, s streams, file string) (string, textfile.Form, error) {
	type read struct {
		text string
		form textfile.Form
		err  error
	}
	r, err := interruptible(ctx, func() (r read) {
		in := s.in
		if file != "-" {
			f, err := os.Open(file)
			if err != nil {
				return read{err: err}
			}
			defer f.Close()
			in = f
		}
		r.text, r.form, r.err = textfile.ReadAll(in, 0)
		return r
	})
	switch {
	case err != nil:
		return "", r.form, err
	case r.err != nil:
		return "", r.form, fmt.Errorf("read %s: %w", file, cause(r.err))
	case !r.form.Readable():
		return r.text, r.form, fmt.Errorf("read %s: %w", file, textfile.ErrEncoding)
	}
	return r.text, r.form, nil
}

// readProfile reads the durations of simulated recipes; nil if there is no profile.
func readProfile(dir string) (*profile.Profile, error) {
	file := filepath.Join(dir, ".roboconf", "profile")
	text, _, err := textfile.ReadFile(file)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("read %s: %w", file, cause(err))
	}
	return profile.Parse(file, text)
}

// warnOf prints some of the problems that do not prevent a simulation, but can change its result.
func warnOf(s streams, dir string, problems []diag.Problem, shown func(diag.Problem) bool) {
	for _, p := range problems {
		if !shown(p) {
			continue
		}
		p.Place.File = filepath.ToSlash(filepath.Join(dir, p.Place.File))
		s.say("%s", p.Text(language(s)))
		for _, fix := range p.Fixes {
			s.say("  %s", fix.Title.In(language(s)))
		}
	}
}
