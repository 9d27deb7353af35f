package operate

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/display"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
)

type logsOptions struct {
	site, format string
	follow       bool
	actions      bool
}

// LogsCommand returns roboconf logs.
func LogsCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	o := logsOptions{}
	cmd := &cobra.Command{
		Use:   "logs [DIR|NAME] [PATH]",
		Short: "Show the output of recipes and services",
		Long: "Shows the output of recipes and services: of the instance at PATH and everything below it, or of all\n" +
			"instances. Lines with \"run\" are those of a service. Lines with \"probe\" say what its probes measure.",
		Example: "  roboconf logs /vm/server\n  roboconf logs --follow",
		Args:    cli.MaximumNArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 1 {
				return i18n.Errorf("name one instance at most; the output of those below it is shown too")
			}

			path := ""
			if len(args) > 0 {
				path = args[0]
			}

			return o.run(cmd.Context(), s, h, path)
		},
	}

	cmd.Flags().StringVar(&o.site, "site", "", appdir.SiteUsage)
	cmd.Flags().BoolVarP(&o.follow, "follow", "f", false, "keep printing new output, until the deployment is removed")
	cmd.Flags().BoolVar(&o.actions, "actions", false, "show what users did to the deployment instead, and who")
	cmd.Flags().StringVar(&o.format, "format", "text", "text or json (one object per line)")
	cli.CompleteWords(cmd, "format", "text", "json")

	return cmd
}

// run prints the log of the instance at path and of the instances below it, or of all instances if path is "".
func (o logsOptions) run(ctx context.Context, s cli.Streams, h *reach.Host, path string) error {
	if o.format != "text" && o.format != "json" {
		return i18n.Errorf("unknown format %q: use one of text, json", o.format)
	}

	d, err := h.Choose(ctx, o.site)
	if err == nil {
		path = addLeadingSlash(ctx, d, path)
	}

	if path != "" && !strings.HasPrefix(path, "/") {
		return i18n.Errorf("%q is not the path of an instance, such as /vm/server, and names no application", path)
	} else if err != nil {
		return err
	}

	printed := false
	write := func(l api.LogLine) error {
		if l.Note != "" {
			s.Notify("%s", l.Note)
			return nil
		}

		printed = true
		display.ReportSkipped(s, l)

		if o.format == "json" {
			return cli.WriteJSON(s.Out, l, "")
		}

		_, err := fmt.Fprintln(s.Out, display.LogLine(s, l))
		return err
	}

	q := api.LogQuery{Path: path, Actions: o.actions, Follow: o.follow, Stay: o.follow}
	err = client.Stream(ctx, d.Client, api.GetLogs, q, write)

	if o.follow && ctx.Err() != nil {
		return nil // stopped with Ctrl-C
	}

	if err == nil && !printed && o.actions {
		s.Notify("nobody did anything yet")
	} else if err == nil && !printed {
		st, unread := d.Status(ctx)
		// an unreadable status is no error, because the log was read
		if err := checkInstance(st, path); err != nil && unread == nil {
			return err
		}

		if st.Recipes == deployment.Simulated {
			s.Notify("no output yet: recipes are only simulated; to run them, use roboconf up --recipes run")
		} else {
			s.Notify("no output yet")
		}
	}

	return err
}

// addLeadingSlash adds the first slash to the path of an instance that lacks it, as the name of a service in Compose
// does. It returns the path unchanged if no such instance exists.
func addLeadingSlash(ctx context.Context, d reach.Deployed, path string) string {
	if path == "" || strings.HasPrefix(path, "/") {
		return path
	}

	if st, err := d.Status(ctx); err == nil && checkInstance(st, "/"+path) == nil {
		return "/" + path
	}

	return path
}

// checkInstance returns an error if a deployment has no instance at a path. The paths "" and "/" stand for all
// instances.
func checkInstance(st api.Status, path string) error {
	paths := []string{""}
	for _, i := range st.Instances {
		paths = append(paths, i.Path)
	}

	if slices.Contains(paths, strings.TrimSuffix(path, "/")) {
		return nil
	}

	advice := i18n.Text("roboconf status lists them")
	if similar := near.Names(path, paths); len(similar) > 0 {
		advice = i18n.Textf("did you mean %s?", similar[0])
	}

	return i18n.Errorf("find %s in %s: no such instance; %s", path, st.Name, advice)
}
