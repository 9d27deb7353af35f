package operate

import (
	"cmp"
	"fmt"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// HistoryCommand returns roboconf history.
func HistoryCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	var format string
	cmd := &cobra.Command{
		Use:   "history [DIR|NAME]",
		Short: "List the releases of a deployment",
		Long: "Lists the releases, the oldest first. Each up, push or back that applies other files makes one.\n" +
			fmt.Sprintf("The last %d are kept, the last good one, and those that instances still run.\n",
				release.Kept) +
			"roboconf back --release N returns to one. roboconf logs --actions shows everything that users did.\n" +
			"\n" +
			"Results: good (every instance ran it), applied (some instances kept older files), failed, aborted,\n" +
			"replaced (by the next one, before it had a result).",
		Example: "  roboconf history samples/lamp\n  roboconf history --at staging --format json",
		Args:    cli.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			f, err := h.FindDeployed(cmd.Context(), appdir.Of(args))
			if err != nil {
				return err
			}
			list, err := client.Get(cmd.Context(), f.Client, api.GetReleases, api.None{})
			switch {
			case err != nil:
				return err
			case format == "json":
				return cli.WriteJSON(s.Out, list, "")
			case len(list) == 0:
				s.Say("no release yet; the next change of the files makes the first one")
				return nil
			}
			var rows [][]string
			for _, r := range list {
				rows = append(rows, []string{
					strconv.Itoa(r.Number), r.Applied.Local().Format(time.DateTime), cmp.Or(r.By, "-"),
					cmp.Or(r.Version, "-"), s.Text(present.ReleaseState(r)),
					s.Text(present.ReleaseChanges(r, template.LockFile)),
				})
			}
			head := s.Texts("RELEASE", "APPLIED", "BY", "VERSION", "RESULT", "CHANGES")
			out := s.Cleaned().Out
			err = s.Styles().Table(out, head, rows, nil)
			for _, r := range list {
				if r.Result == api.ReleaseAborted && r.Reason != "" {
					s.Cleaned().Print("release %d was aborted: %s", r.Number, r.Reason)
				}
			}
			return err
		},
	}
	cli.FormatFlag(cmd, &format, "text or json", "text", "json")
	return cmd
}
