package databases

import (
	"cmp"
	"context"
	_ "embed"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/names"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/cmd/roboconf/internal/up"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/debian"
	"github.com/roboconf/workbench/runtime/api"
)

//go:embed scripts/convert.sh
var convertScript string

const upgradeHelp = "Upgrades PostgreSQL to a new major version. First put that version into your files: change the " +
	"image, such as postgres:16 to postgres:17, or for the package postgresql set docker.debian = 13 in " +
	"target.properties. This command prepares the running server, and then deploys your files.\n" +
	"\n" +
	"The new server converts a copy of the data before it starts, so the database is unavailable meanwhile. If that " +
	"fails or is interrupted, the old data are unchanged. They are kept until you run --delete-old.\n" +
	"\n" +
	"To return to them, put the old version back into your files, and run --undo. They lack what was written after " +
	"the upgrade."

func upgradeCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	cmd := &cobra.Command{
		Use:               "upgrade [SERVICE]",
		Short:             "Upgrade PostgreSQL to a new major version",
		Long:              upgradeHelp,
		Example:           "  roboconf db upgrade -e prod\n  roboconf db upgrade --delete-old -e prod",
		Args:              cli.MaximumNArgs(1),
		ValidArgsFunction: names.CompleteFirst(h),
		RunE: func(cmd *cobra.Command, args []string) error {
			session, err := open(cmd, s, h, cmp.Or(args...))
			if err != nil {
				return err
			}

			return session.runUpgrade(cmd.Context())
		},
	}

	cmd.Flags().Bool("undo", false, "return to the data of the old version")
	cmd.Flags().Bool("delete-old", false, "delete the data of the old version")
	cmd.MarkFlagsMutuallyExclusive("undo", "delete-old")

	return cmd
}

func (s *session) runUpgrade(ctx context.Context) error {
	kind, err := s.database.identify(ctx)
	switch {
	case err != nil:
		return err
	case kind.isCluster:
		return s.clusterError()
	case !kind.isPostgres:
		return i18n.Errorf("%s is neither the package postgresql nor the image postgres, which this command upgrades",
			s.database.word)
	case kind.isOutdated:
		return s.outdatedPackageError()
	}

	before, err := s.database.step(ctx, nil, postgresScript, "describe")
	switch {
	case err != nil:
		return err
	case s.isSet("delete-old"):
		return s.deleteOldVersion(ctx, before)
	case s.isSet("undo"):
		return s.undoUpgrade(ctx, before)
	case before.has("kept"):
		return i18n.Errorf("%s runs PostgreSQL %s, and still has the data of version %s from its last upgrade. "+
			"Before another upgrade, delete those: %s",
			s.database.service, before["version"], before["kept"], s.advice("upgrade", "--delete-old"))
	case kind.isPackage && before.number("version") >= int64(debian.Newest.PostgreSQL()):
		s.streams.Print("%s runs PostgreSQL %s, the newest version that its package has.",
			s.database.service, before["version"])
		return nil
	}

	return s.upgrade(ctx, kind, before)
}

func (s *session) upgrade(ctx context.Context, kind server, before results) error {
	service, old := s.database.service, before["version"]

	s.streams.Notify("Preparing PostgreSQL %s for the upgrade. It keeps running.", old)
	err := s.database.run(ctx, strings.NewReader(convertScript), io.Discard, postgresScript, "upgrade-prepare")
	if err != nil {
		return i18n.Errorf("prepare the upgrade of %s: %w", service, err)
	}

	after, err := s.deployVersion(ctx)
	if err != nil {
		return err
	}

	if after.has("kept") {
		s.streams.Print("%s was upgraded from PostgreSQL %s to %s.", service, old, after["version"])
		s.streams.Notify("The old data are kept (%s). Once you trust the new version, delete them: %s",
			megabytes(after.number("kit")), s.advice("upgrade", "--delete-old"))
		return nil
	}

	if after["version"] != old {
		return i18n.Errorf("%s runs PostgreSQL %s, but without the data of version %s, because its volume or its data "+
			"directory has changed too. Roll back, and change only the version", service, after["version"], old)
	}

	if !after.has("undone") {
		_ = s.database.postgres(ctx, "upgrade-forget") // what stays only takes space
	}

	if kind.isPackage {
		return i18n.Errorf("%s still runs PostgreSQL %s. Set %s = %s in target.properties, and run this command again",
			service, old, debian.Key, debian.Newest.Number())
	}

	return i18n.Errorf("%s still runs PostgreSQL %s. Give it a newer image in your files, and run this command again",
		service, old)
}

// deployVersion deploys the files, and describes the server that runs afterwards.
func (s *session) deployVersion(ctx context.Context) (results, error) {
	q := s.request()
	q.Intended = func(change api.ServiceChange) bool { return change.Name == s.database.service }
	if err := up.Apply(ctx, s.streams, s.host, q); err != nil {
		return nil, err
	}

	return s.database.step(ctx, nil, postgresScript, "describe")
}

func (s *session) undoUpgrade(ctx context.Context, before results) error {
	service, old := s.database.service, before["kept"]
	if old == "" {
		return i18n.Errorf("%s has no data from before an upgrade", service)
	}

	action := i18n.Textf("return %s to the data of PostgreSQL %s, which lack what was written since the upgrade",
		service, old)
	if err := s.confirm(ctx, action); err != nil {
		return err
	}

	if err := s.database.postgres(ctx, "upgrade-allow-undo"); err != nil {
		return err
	}

	after, err := s.deployVersion(ctx)
	if err == nil && after["version"] == old {
		s.streams.Print("%s runs PostgreSQL %s again, with its data from before the upgrade.", service, old)
		s.streams.Notify("The data of version %s are kept. To delete them: %s",
			before["version"], s.advice("upgrade", "--delete-old"))
		return nil
	}

	// After Ctrl-C, the manager continues the rollout, which needs the permission.
	if ctx.Err() == nil {
		_ = s.database.postgres(ctx, "upgrade-deny-undo") // this fails if the old version is about to use it
	}

	return cmp.Or(err, i18n.Errorf("%s still runs PostgreSQL %s. Put version %s back into your files, "+
		"and run this command again", service, after["version"], old))
}

func (s *session) deleteOldVersion(ctx context.Context, before results) error {
	service := s.database.service
	if !before.has("kit") {
		return i18n.Errorf("%s has no data from before an upgrade", service)
	}

	if err := s.confirm(ctx, i18n.Textf("delete the data that %s has kept from its last upgrade", service)); err != nil {
		return err
	}

	if err := s.database.postgres(ctx, "upgrade-forget"); err != nil {
		return err
	}

	s.streams.Print("Deleted the data that %s had kept (%s).", service, megabytes(before.number("kit")))

	return nil
}
