package operate

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/display"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// ReleasesCommand returns roboconf releases.
func ReleasesCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	var format string
	var q api.DiffQuery
	cmd := &cobra.Command{
		Use:   "releases [DIR|NAME]",
		Short: "List the releases of a deployment",
		Long: fmt.Sprintf("Lists the releases, oldest first. Every up, deploy or rollback that changes something "+
			"creates a release. Roboconf keeps the last %d, the last successful one, and any that is still "+
			"running. Use roboconf rollback N to return to one, and roboconf logs --actions to see who did what.\n\n"+
			"Results:\n"+
			"  good      every service ran it\n"+
			"  applied   some services still ran an older release\n"+
			"  failed    it did not start\n"+
			"  aborted   it was stopped before it was complete\n"+
			"  replaced  the next release began before it had a result", release.Kept),
		Example: "  roboconf releases\n  roboconf releases -e staging --release 3",
		Args:    cli.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			f, err := h.Choose(cmd.Context(), appdir.Named(args))
			if err != nil {
				return err
			}

			switch flags := cmd.Flags(); {
			case flags.Changed("release") && q.Release < 1, flags.Changed("from") && q.From < 1:
				return i18n.Errorf("release numbers start at 1; roboconf releases lists them")
			case q == api.DiffQuery{}:
				return listReleases(cmd.Context(), s, f, format)
			}

			d, err := client.Get(cmd.Context(), f.Client, api.GetDiff, q)
			if err == nil && format == "json" {
				return cli.WriteJSON(s.Out, d, "")
			} else if err == nil {
				display.Diff(s, d)
			}

			return err
		},
	}

	cmd.Flags().IntVar(&q.Release, "release", 0, "show the commit of this release, and the values and lines it changed")
	cmd.Flags().IntVar(&q.From, "from", 0, "show what has changed since this release")
	cli.FormatFlag(cmd, &format, "text or json", "text", "json")

	return cmd
}

// listReleases fetches the releases of a deployment, and prints them as JSON, or as a table followed by the reasons of
// aborted releases.
func listReleases(ctx context.Context, s cli.Streams, d reach.Deployed, format string) error {
	list, err := client.Get(ctx, d.Client, api.GetReleases, api.None{})
	switch {
	case err != nil:
		return err
	case format == "json":
		return cli.WriteJSON(s.Out, list, "")
	case len(list) == 0:
		s.Notify("no release yet; the next change of the files makes the first one")
		return nil
	}

	d.Project.NameSources(ctx, list)
	head := s.Texts("RELEASE", "APPLIED", "BY", "VERSION", "RESULT", "CHANGES")
	if slices.ContainsFunc(list, func(r api.Release) bool { return r.Origin.Commit != "" }) {
		head = append(head, "COMMIT")
	}

	var rows [][]string
	for _, r := range list {
		r.Returns = api.OriginalRelease(list, r.Returns)
		rows = append(rows, []string{
			strconv.Itoa(r.Number), r.Applied.Local().Format(time.DateTime), cmp.Or(r.By, "-"),
			cmp.Or(r.Version, "-"), s.Text(present.ReleaseState(r)),
			s.Text(present.ReleaseChanges(r, template.LockFile)), s.Text(cmp.Or(present.Commit(r.Origin), "-")),
		}[:len(head)])
	}

	err = s.Styles().Table(s.Cleaned().Out, head, rows, nil)

	if last := list[len(list)-1]; last.Returns != 0 {
		st := api.Status{Release: last.Name(), Restores: api.OriginalRelease(list, last.Returns)}
		s.Notify("Current release: %s", present.RunningVersion(st))
	}

	for _, r := range list {
		if r.Result == api.ReleaseAborted && r.Reason != "" {
			s.Cleaned().Print("release %d was aborted: %s", r.Number, r.Reason)
		}
	}

	return err
}
