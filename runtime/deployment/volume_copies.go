package deployment

import (
	"context"
	"errors"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/target"
)

// volumeCopy is a new volume that can start with the data of a previous volume.
type volumeCopy struct {
	machine target.Spec
	target.WantedVolume
}

// findVolumeCopies returns the distinct volume copies that a plan offers.
func findVolumeCopies(machines []machineVolumes) []volumeCopy {
	var copies []volumeCopy
	for _, m := range machines {
		for _, w := range m.Wanted {
			isListed := slices.ContainsFunc(copies, func(c volumeCopy) bool { return c.Name == w.Name })
			if w.Existing == nil && w.Former != nil && !isListed {
				copies = append(copies, volumeCopy{m.spec, w})
			}
		}
	}

	return copies
}

// volumeCopyWarnings warns about the earlier data that new volumes lack, and says how to take them over.
func (p *planner) volumeCopyWarnings(copies []volumeCopy) []planline.Line {
	var lines []planline.Line
	var names []string
	for _, c := range copies {
		lines = append(lines, planline.Warningf("%s starts without the data in the volume %s, %s",
			c.machine.Key.Scope, c.Former.Name, c.Former.Origin))
		if !c.Transient {
			names = append(names, c.Name)
		}
	}
	if lines == nil {
		return nil
	}

	advice := i18n.Text("to start with a copy of this data, use --copy-volumes")
	if names != nil {
		advice = i18n.Textf("%s; after a start without it, first run %s, then %s",
			advice, p.commandLine("down"), p.commandLine(append([]string{"volume", "remove"}, names...)...))
	}

	return append(lines, planline.Warningf(advice))
}

// commandLine returns a roboconf command for this deployment, to be run in the folder of its application.
func (f *Record) commandLine(words ...string) string {
	words = append([]string{"roboconf"}, words...)
	if f.Environment != "" {
		words = append(words, "-e", f.Environment)
	}

	return shellword.Join(words...)
}

// describeVolumeCopies describes the volume copies of a plan for clients.
func (c Plan) describeVolumeCopies() []api.VolumeCopy {
	var list []api.VolumeCopy
	for _, one := range c.volumeCopies {
		list = append(list, api.VolumeCopy{From: one.Former.Name, To: one.Name, Path: one.machine.Key.Scope})
	}

	return list
}

// CopyVolumes makes the copies that a plan offers. It must be called before the plan begins.
func (s *Running) CopyVolumes(ctx context.Context, c Plan) error {
	if err := c.blockedError(); err != nil {
		return err
	}

	for _, one := range c.volumeCopies {
		copier, ok := target.As[target.VolumeCopier](s.provider.Handler(), one.machine.Properties)
		if !ok {
			return i18n.Errorf("the volumes of %s cannot be copied", one.machine.Key.Scope)
		}

		undo, err := s.Current().takeOverPasswords(*one.Former)
		if err != nil {
			return err
		}
		if err := copier.CopyVolume(ctx, one.machine, one.WantedVolume); err != nil {
			return errors.Join(err, undo())
		}
	}

	return nil
}

// takeOverPasswords imports the generated passwords of the deployment that created a volume, because a database in that
// volume only accepts those passwords.
func (f Record) takeOverPasswords(from target.FormerVolume) (undo func() error, err error) {
	if from.Domain == "" {
		return func() error { return nil }, nil
	}

	previous := f
	previous.Domain = from.Domain
	passwords, err := previous.Generated().List(from.App)
	if err != nil {
		return nil, err
	}

	different, undo, err := f.Generated().Import(f.Name, passwords)
	if err == nil && len(different) > 0 {
		err = i18n.Errorf("the data in the volume %s need their generated passwords, but %s has others by now; "+
			"to discard these with all its present volumes, run %s",
			from.Name, f.Name, f.commandLine("down", "--volumes"))
	}
	if err != nil && undo != nil {
		err = errors.Join(err, undo())
	}

	return undo, err
}
