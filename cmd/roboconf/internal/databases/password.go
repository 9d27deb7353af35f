package databases

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/display"
	"github.com/roboconf/workbench/cmd/roboconf/internal/names"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/cmd/roboconf/internal/up"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
)

const passwordHelp = "Generates a new password for a database of the packages postgresql and mariadb. The database " +
	"first accepts both passwords. The services that use it are then updated as in any release, but with the files " +
	"that are already deployed. Finally the old password stops working, and its connections are closed.\n" +
	"\n" +
	"If the command is interrupted, the application keeps working, and so does the old password. Run it again."

// passwordScript runs a step of the package's script password.sh.
const passwordScript = `exec "${ROBOCONF_FILES_DIR%/*}/scripts/password.sh" "$@"`

// staleAgentCode is the exit code of password.sh while the agent of the database has yet to get the new password.
const staleAgentCode = 75

// passwordVariable is the variable of a binding that has its password.
const passwordVariable = "password"

func passwordCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	return &cobra.Command{
		Use:               "password [SERVICE]",
		Aliases:           []string{"rotate"},
		Short:             "Give a database and its users a new password",
		Long:              passwordHelp,
		Example:           "  roboconf db password -e prod",
		Args:              cli.MaximumNArgs(1),
		ValidArgsFunction: names.CompleteFirst(h),
		RunE: func(cmd *cobra.Command, args []string) error {
			session, err := open(cmd, s, h, cmp.Or(args...))
			if err != nil {
				return err
			}

			return session.changePassword(cmd.Context())
		},
	}
}

func (s *session) changePassword(ctx context.Context) error {
	release, err := s.checkPasswordChange(ctx)
	if err != nil {
		return err
	}

	if err := s.confirm(ctx, i18n.Textf("change the password of %s", s.database.word)); err != nil {
		return err
	}

	password := rand.Text()
	if err := s.passwordStep(ctx, "add", password); err != nil {
		return err
	}

	if err := s.switchToPassword(ctx, password, release); err != nil {
		s.streams.Notify("The change is not finished, so the old password may still work. "+
			"Once the update has ended, run this again: %s", s.advice("password"))
		return err
	}

	s.streams.Print("%s has a new password, and the old one no longer works.", s.database.word)
	s.streams.Notify("To see it: %s",
		s.deployment.Selector().CommandWith("secret show", shellword.Join(s.database.word)))

	return nil
}

// checkPasswordChange returns the current release, or an error if the password cannot be changed now.
func (s *session) checkPasswordChange(ctx context.Context) (release int, err error) {
	kind, err := s.database.identify(ctx)
	switch {
	case err != nil:
		return 0, err
	case kind.isCluster:
		return 0, s.clusterError()
	case !kind.isPackage:
		return 0, i18n.Errorf("%s is not a database of the packages postgresql and mariadb, so its password comes from "+
			"your files. Change it in the database first, then in your files", s.database.word)
	}

	st, err := s.deployment.Status(ctx)
	switch {
	case err != nil:
		return 0, err
	case kind.isOutdated && hasOlderAgent(st, s.database.path):
		return 0, i18n.Errorf("the package and the container of %s are from an earlier version of Roboconf, which cannot "+
			"change a password. First run roboconf packages upgrade, then %s. %s", s.database.service,
			s.deployment.Selector().Apply(), display.AdviseNewContainers(s.deployment.Selector(), s.database.service))
	case kind.isOutdated:
		return 0, s.outdatedPackageError()
	case !st.Running:
		return 0, api.ErrNoManager.Errorf("the manager of %s is not running. Start it with %s",
			s.deployment.Name, s.deployment.Selector().Apply())
	case st.Rollout.Open():
		return 0, i18n.Errorf("an update is unfinished. Let it end, or finish it with %s", s.deployment.Selector().Apply())
	case hasOlderAgent(st, s.database.path):
		return 0, i18n.Errorf("the container of %s is from an earlier version of Roboconf, which cannot change a "+
			"password. %s", s.database.service, display.AdviseNewContainers(s.deployment.Selector(), s.database.service))
	}

	check := api.GeneratedRequest{Path: s.database.path, Name: passwordVariable, DryRun: true}
	check.Content = strings.NewReader("")

	return st.Release.Number, client.Post(ctx, s.deployment.Client, api.PostGenerated, check)
}

// hasOlderAgent reports whether the agent of an instance would keep the old password, and so never finish the change.
func hasOlderAgent(st api.Status, path string) bool {
	return slices.ContainsFunc(st.Instances, func(i api.Instance) bool {
		return i.OlderAgent && model.Within(path, i.Path)
	})
}

// switchToPassword gives the services a password that the database accepts, and then makes it the only one.
func (s *session) switchToPassword(ctx context.Context, password string, release int) error {
	q := api.GeneratedRequest{Path: s.database.path, Name: passwordVariable}
	q.Content = strings.NewReader(password)
	if err := client.Post(ctx, s.deployment.Client, api.PostGenerated, q); err != nil {
		return err
	}

	if err := up.Reapply(ctx, s.streams, s.host, s.request(), release); err != nil {
		return err
	}

	if err := s.checkUsersUpdated(ctx); err != nil {
		return err
	}

	// The agent asks the manager before each command, unless it is running a recipe.
	const attempts = 30
	for attempt := 1; ; attempt++ {
		err := s.passwordStep(ctx, "keep", password)
		if failure, hasFailed := errors.AsType[*stepError](err); !hasFailed || failure.code != staleAgentCode {
			return err
		}

		if attempt == attempts {
			return i18n.Errorf("the agent of %s has not received the new password", s.database.word)
		}

		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(time.Second):
		}
	}
}

// checkUsersUpdated returns an error if a service may still run with the old password.
func (s *session) checkUsersUpdated(ctx context.Context) error {
	st, err := s.deployment.Status(ctx)
	if err != nil {
		return err
	}

	at := slices.IndexFunc(st.Instances, func(i api.Instance) bool {
		return i.Unknown || i.Unreachable != nil || (i.Upgrade != "" && i.Started() && !i.Job)
	})
	if at >= 0 {
		return i18n.Errorf("%s is outdated or unreachable, so it may still need the old password",
			names.Label(st, st.Instances[at].Path))
	}

	return ctx.Err()
}

func (s *session) passwordStep(ctx context.Context, step, password string) error {
	return s.database.run(ctx, strings.NewReader(password+"\n"), io.Discard, passwordScript, step)
}
