package saves

import (
	"context"
	"os"
	"slices"
	"time"

	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/build/route"
)

// Source is the files that the model of a lab is generated from.
type Source interface {
	// Files returns the absolute paths of the files that describe the project, such as its Compose file.
	Files() []string
	// IsOutdated reports whether the model lacks a change of the project. That may also follow from an edit of the
	// code, such as a new variable for a database.
	IsOutdated(ctx context.Context) bool
}

// FollowSource makes the session ask for a build and a plan whenever a save changes the source of the model.
func (s *Session) FollowSource(source Source) {
	s.mu.Lock()
	s.source = source
	s.mu.Unlock()

	s.sourceFilesAreStale.Store(true)
	s.updateSourceFiles()
}

func (s *Session) currentSource() Source {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.source
}

// updateSourceFiles lists the files of the source again if they may have changed, as with a new include.
func (s *Session) updateSourceFiles() {
	source := s.currentSource()
	if source == nil || !s.sourceFilesAreStale.Swap(false) {
		return
	}

	files := source.Files()

	s.mu.Lock()
	defer s.mu.Unlock()

	if s.ctx.Err() == nil && !slices.Equal(files, s.sourceFiles) {
		s.sourceFiles = files
		s.setRoutes(s.routesOfBuild)
		s.markPending(time.Now(), s.pending.handledSave)
	}
}

// checkSource asks for a build if a save that was only copied has also outdated the model. It runs after the programs
// have restarted, so that it does not delay them.
func (s *Session) checkSource(save present.Save) {
	source := s.currentSource()
	if source == nil || save.Rebuild || len(save.Files) == 0 || s.hasPending() {
		return
	}

	if !source.IsOutdated(s.ctx) || s.ctx.Err() != nil {
		return
	}

	// A Compose file that was saved in the meantime asks for the build itself, under its own name.
	if s.isSourceSavedAfter(save.At) {
		return
	}

	s.report(present.Save{Files: save.Files, At: save.At, Rebuild: true})
}

// isSourceSavedAfter reports whether a file of the source was written between a time and now. It asks the file system,
// because the session learns of a save only when the burst of changes has ended.
func (s *Session) isSourceSavedAfter(at time.Time) bool {
	s.mu.Lock()
	files := s.sourceFiles
	s.mu.Unlock()

	return slices.ContainsFunc(files, func(file string) bool {
		info, err := os.Stat(file)
		return err == nil && info.ModTime().After(at) && !info.ModTime().After(time.Now())
	})
}

// withSourceFiles returns routes in which a change to one of the files needs a build. It then restarts no program, even
// if a container has mounted the file.
func withSourceFiles(routes []*route.Route, files []string) (list []*route.Route) {
	if len(routes) == 0 && len(files) > 0 {
		return []*route.Route{{Files: files}}
	}

	for _, r := range routes {
		with := *r
		with.Files = slices.Concat(r.Files, files)
		list = append(list, &with)
	}

	return list
}
