package simulate

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/simulator/capacity"
	"github.com/roboconf/workbench/simulator/capacity/stored"
	"github.com/roboconf/workbench/simulator/weak"
	"github.com/roboconf/workbench/workflow/loadrun"
)

// loadTestOptions are the flags of load-test.
type loadTestOptions struct {
	file, method, body string
	rate, service      string
	headers            []string
	duration           time.Duration
	hasDuration        bool
	force, json        bool
}

// LoadTestCommand returns roboconf load-test. Its first argument is the application, which may be "".
func LoadTestCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	var o loadTestOptions
	cmd := &cobra.Command{
		Use:   "load-test [[METHOD] PATH]...",
		Short: "Measure the capacity of each service in the lab",
		Long: "Sends HTTP requests to the running lab, and measures the CPU time that they cost each service. The load " +
			"rises until the lab is saturated, unless you give a --rate. The result is saved in the application's " +
			".roboconf/capacity.json, from which roboconf what-if --rate predicts the capacity of any design with " +
			"these services.\n\n" +
			"Without a PATH, it sends the requests of .roboconf/load.properties, or else requests the home page. " +
			"Load only goes to the lab on this computer. Requests such as POST change the data of the lab.\n\n" +
			"Exit code: 0 if the result was saved, 1 if requests failed or a service restarted, 2 on any other error.",
		Example: "  roboconf load-test\n  roboconf load-test / /about --duration 30s\n" +
			"  roboconf load-test POST /notes --body note=pizza\n  roboconf what-if --rate 500",
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			o.hasDuration = cmd.Flags().Changed("duration")

			err := o.run(cmd.Context(), s, h, args[0], args[1:])
			if errors.Is(err, loadrun.ErrInvalid) {
				s.Notify("%s: %v", cmd.CommandPath(), err)
				return cli.ErrProblems
			}

			return err
		},
	}

	flags := cmd.Flags()
	flags.StringVar(&o.rate, "rate", "", "requests per second (default: raise the load until the lab is saturated)")
	cli.DurationFlag(cmd, &o.duration, "duration", loadrun.DefaultDuration, "how long to measure")
	flags.StringVarP(&o.method, "method", "X", "", "method of the paths without one (default: GET, or POST with --body)")
	flags.StringArrayVarP(&o.headers, "header", "H", nil, "header of all requests, as NAME:VALUE; can be repeated")
	flags.StringVar(&o.body, "body", "", "body of the requests that write, or @FILE")
	flags.StringVar(&o.file, "file", "", "file that describes the load, in place of .roboconf/load.properties")
	flags.StringVar(&o.service, "service", "", "send the requests to the published port of this service")
	flags.BoolVar(&o.force, "force", false, "measure even if your files have changed since the lab was updated")
	cli.JSONFlag(cmd, &o.json)

	return cmd
}

// run measures the lab of an application, and saves and prints the result.
func (o loadTestOptions) run(ctx context.Context, s cli.Streams, h *reach.Host, named string, words []string) error {
	d, err := chooseLab(ctx, h, named)
	if err != nil {
		return err
	}

	project, err := openProject(s, d.Source, weak.Options{})
	if err != nil {
		return err
	}

	load, err := o.describe(ctx, s, project, words)
	if err != nil {
		return err
	}

	if !o.force && isBehind(ctx, d) {
		return i18n.Errorf("your files have changed since the lab was updated; run roboconf up -d first, or add --force")
	}

	design, err := project.Design(ctx)
	if err != nil {
		return err
	}

	test := loadrun.Test{Lab: d.Client, Design: design, Load: load, Progress: s.Report}
	test.Development = loadrun.ServicesOf(project.Subject.Services, d.InDevelopment())

	for _, warning := range test.Warnings() {
		s.Notify("warning: %s", warning)
	}

	result, err := test.Run(ctx)
	if err != nil {
		if ctx.Err() != nil {
			s.Notify("%s is unchanged", capacity.File)
		}

		return err
	}

	if err := stored.Write(project.Dir, result.Measurement); err != nil {
		return err
	}

	for _, warning := range result.Warnings {
		s.Notify("warning: %s", warning)
	}

	if o.json {
		return cli.WriteJSON(s.Out, result, "")
	}

	return printLoadTest(s, project, result, capacity.Predict(design, result.Measurement, capacity.Options{}))
}

// chooseLab connects to the lab of an application. It refuses an environment before any connection is made.
func chooseLab(ctx context.Context, h *reach.Host, named string) (reach.Deployed, error) {
	reference := cmp.Or(named, appdir.Current())
	if _, environment := deployment.SplitReference(reference); environment != "" || reach.UsesLogin(reference) {
		return reach.Deployed{}, loadrun.ErrNotLab
	}

	d, err := h.Choose(ctx, named)
	if err == nil && (d.Environment != "" || d.Remote != nil || d.Manager != nil) {
		return reach.Deployed{}, loadrun.ErrNotLab
	}

	return d, err
}

// isBehind reports whether the files of an application are known to differ from the last release of its lab.
func isBehind(ctx context.Context, d reach.Deployed) bool {
	plan, err := client.Get(ctx, d.Client, api.GetPlan, api.PlanQuery{Restart: true})
	if api.Arg(err, api.ArgUnbuilt) != "" || (err == nil && !plan.Same && !plan.Empty) {
		return true
	}

	releases, _ := client.Get(ctx, d.Client, api.GetReleases, api.None{}) // the test reports a lab that does not answer
	return len(releases) > 0 && d.Project.SourceDiffers(ctx, releases[len(releases)-1].Origin)
}

// describe returns the load that the arguments or a file describe, with the changes that the flags make.
func (o loadTestOptions) describe(
	ctx context.Context, s cli.Streams, project stored.Project, words []string,
) (load loadrun.Description, err error) {
	switch {
	case len(words) > 0 && o.file != "":
		return load, i18n.Errorf("give either paths or --file, not both")
	case len(words) > 0:
		load, err = o.describeArguments(words)
	case o.method != "" || o.body != "":
		return load, i18n.Errorf("--method and --body need a path, such as /notes")
	case o.file != "":
		load, err = readLoadFile(ctx, s, o.file)
	default:
		load, _, err = loadrun.Read(project.Files)
	}

	if err != nil {
		return load, err
	}

	for _, header := range o.headers {
		name, value, found := strings.Cut(header, ":")
		if !found {
			return load, i18n.Errorf("--header needs NAME:VALUE, such as Accept:text/html")
		}

		if err := load.SetHeader(name, value); err != nil {
			return load, err
		}
	}

	if o.rate != "" {
		if load.Rate, err = loadrun.ParseRate(o.rate); err != nil {
			return load, err
		}
	}

	if o.hasDuration {
		load.Duration = o.duration
	}

	load.Service = cmp.Or(o.service, load.Service)
	return load, load.Check()
}

func readLoadFile(ctx context.Context, s cli.Streams, file string) (loadrun.Description, error) {
	text, _, err := cli.ReadText(ctx, s, file)
	if err != nil {
		return loadrun.Description{}, err
	}

	return loadrun.Parse(file, text)
}

// describeArguments returns the load of the requests on the command line.
func (o loadTestOptions) describeArguments(words []string) (loadrun.Description, error) {
	load := loadrun.Default()

	method := http.MethodGet
	if o.body != "" {
		method = http.MethodPost
	}

	var err error
	if load.Requests, err = loadrun.ParseRequests(strings.Join(words, " "), cmp.Or(o.method, method)); err != nil {
		return load, err
	}

	body := o.body
	if file, ok := strings.CutPrefix(body, "@"); ok {
		data, err := os.ReadFile(file)
		if err != nil {
			return load, i18n.Errorf("read %s: %w", file, cli.Cause(err))
		}

		body = string(data)
	}

	if body != "" && load.WriteWarning() == "" {
		return load, i18n.Errorf("--body needs a request that writes, such as POST /notes")
	}

	for k, r := range load.Requests {
		if r.Writes() {
			load.Requests[k].Body = body
		}
	}

	return load, nil
}

// printLoadTest prints a result, the limits that follow from it, and the next step.
func printLoadTest(s cli.Streams, project stored.Project, result *loadrun.Result, prediction *capacity.Prediction) error {
	file := filepath.Join(project.Dir, filepath.FromSlash(capacity.File))
	if here, err := os.Getwd(); err == nil {
		file = strings.TrimPrefix(file, here+string(filepath.Separator))
	}

	p := page{Streams: s}
	p.addLines(0, result.Lines()...)
	p.addCapacityTable(prediction)
	p.addParagraph(prediction.Notes()...)
	p.addParagraph(i18n.Textf("Saved in %s. Commit it with your application.", file),
		"Next: roboconf what-if --rate N predicts what N requests a second need.")

	return p.flush()
}
