package deployment

import (
	"cmp"
	"context"
	"os"
	"slices"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/environment"
)

// protectedFile exists in the folder of a deployment whose environment was protected at the last push.
const protectedFile = "protected"

// Protected reports whether the environment has protected = true. A saved file begins the protection, but only a push
// ends it.
func (f Record) Protected() bool { return f.isProtectedAfterPlan(false) }

// isProtectedAfterPlan reports whether the environment is protected once a plan is applied. pushing is true if that
// plan brings the settings in the folder of the application.
func (f Record) isProtectedAfterPlan(pushing bool) bool {
	if !f.hasEnvironmentFile() {
		return f.wasProtected()
	}
	return environment.IsProtected(f.Source, f.Environment) || (!pushing && f.wasProtected())
}

// hasEnvironmentFile reports whether the folder of the application defines the environment. It is always false for an
// uploaded application.
func (f Record) hasEnvironmentFile() bool {
	return !f.Uploaded() && slices.Contains(environment.List(f.Source), f.Environment)
}

// wasProtected reports whether the environment was protected at the last push.
func (f Record) wasProtected() bool {
	_, err := os.Stat(f.path(protectedFile))
	return err == nil || (!f.Uploaded() && environment.IsProtected(f.settingsDir(), f.Environment))
}

// saveProtection stores whether a push protects the environment. The end of the protection is recorded in the audit
// log.
func (s *Running) saveProtection(ctx context.Context, protected bool) error {
	file := s.path(protectedFile)
	switch {
	case protected:
		return writePrivate(file, nil)
	case isMissing(file):
		return nil
	}

	ctx = api.WithCaller(ctx, api.Caller{Name: cmp.Or(api.CallerOf(ctx).Name, api.User())})
	return s.Audit(ctx, "end the protection of "+s.Environment, func() error { return os.Remove(file) })
}
