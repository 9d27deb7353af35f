package operate

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/names"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

const cpHelp = "Copies a file or a folder between a service and this computer. Write the side of the service as " +
	"SERVICE:PATH. A relative PATH starts in the working directory of the service.\n" +
	"\n" +
	"If the destination is an existing folder, the copy is placed inside it. Otherwise the destination " +
	"is the name of the copy. A source that ends with /. stands for the contents of the folder.\n" +
	"\n" +
	"A copy to a service reaches all of its replicas, and is lost when a container is replaced, unless " +
	"it is in a volume. The copy runs as the user of the service, and needs tar in the container."

// CpCommand returns roboconf cp.
func CpCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	c := copier{streams: s}
	cmd := &cobra.Command{
		Use:   "cp SOURCE DESTINATION",
		Short: "Copy files between a service and this computer",
		Long:  cpHelp,
		Example: "  roboconf cp web:/app/report.csv .\n  roboconf cp ./fixtures web:/tmp\n" +
			"  roboconf cp -e prod web:/var/log/app ./logs",
		Args:              cli.ExactArgs(2),
		ValidArgsFunction: names.CompleteLocation(h),
		RunE: func(cmd *cobra.Command, args []string) error {
			return c.run(cmd.Context(), h, parseLocation(args[0]), parseLocation(args[1]))
		},
	}

	cmd.Flags().StringVar(&c.site, "site", "", appdir.SiteUsage)
	cmd.Flags().IntVar(&c.index, "index", 0, "the number of the replica (default: copy from one, and to all)")
	cmd.Flags().StringVarP(&c.user, "user", "u", "", "read or write the files in the container as this user")

	return cmd
}

// location is an argument of roboconf cp. service is "" on this computer.
type location struct{ service, path string }

// parseLocation parses SERVICE:PATH or a local path. As in Docker, a local name with a colon must begin with . or /.
func parseLocation(arg string) location {
	service, rest, hasColon := strings.Cut(arg, ":")
	if !hasColon || service == "" || filepath.IsAbs(arg) || strings.HasPrefix(arg, ".") {
		return location{path: arg}
	}

	return location{service, rest}
}

// copier is one run of roboconf cp.
type copier struct {
	sessionOptions
	user     string
	streams  cli.Streams
	deployed reach.Deployed
}

func (c copier) run(ctx context.Context, h *reach.Host, from, to location) (err error) {
	switch {
	case (from.service == "") == (to.service == ""):
		return i18n.Errorf("write exactly one side as SERVICE:PATH, as in: roboconf cp web:/app/report.csv .")
	case from.path == "" || to.path == "":
		return i18n.Errorf("a path is missing; write . for the working directory")
	case from == location{path: "-"} || to == location{path: "-"}:
		return i18n.Errorf("cp does not use the standard input or output; for that, run cat or tar with roboconf exec")
	}

	if c.deployed, err = h.Choose(ctx, c.site); err != nil {
		return err
	}

	if from.service != "" {
		return c.download(ctx, from, to.path)
	}

	return c.upload(ctx, from.path, to)
}

// download copies from one replica to this computer.
func (c copier) download(ctx context.Context, from location, to string) error {
	instance, err := c.chooseInstance(ctx, c.streams, c.deployed, from.service, nil)
	if err != nil {
		return err
	}

	dir, name := splitRemote(from.path)
	archive, writer := io.Pipe()
	sent := make(chan error, 1)
	go func() {
		err := c.exec(ctx, instance, strings.NewReader(""), writer, "tar", "-c", "-f", "-", "-C", dir, "./"+name)
		writer.CloseWithError(err)
		sent <- err
	}()

	skipped, err := unpack(archive, name, to)
	if err == nil {
		_, err = io.Copy(io.Discard, archive) // tar pads the archive, and reports its errors at the end
	}

	archive.CloseWithError(err)
	if sendErr := <-sent; err != nil || sendErr != nil {
		if _, isOfProgram := errors.AsType[*programError](sendErr); isOfProgram || err == nil {
			err = sendErr
		}
		return i18n.Errorf("copy %s to %s: %w", from.service+":"+from.path, to, err)
	}

	c.reportCopied(from.service+":"+from.path, to, skipped)
	return nil
}

// splitRemote splits a path in a container into a folder and a name. The name is "." for the contents of the folder.
func splitRemote(file string) (dir, name string) {
	name = path.Base(file)
	if name == "." || name == ".." || name == "/" {
		return file, "."
	}

	return path.Dir(strings.TrimRight(file, "/")), name
}

// upload copies from this computer to each selected replica that has a container.
func (c copier) upload(ctx context.Context, from string, to location) error {
	info, err := os.Stat(from)
	if err != nil {
		return err
	}

	st, err := c.deployed.Status(ctx)
	if err != nil {
		return err
	}

	found, err := c.candidates(st, to.service)
	if err != nil {
		return err
	}
	if err := names.CheckReplicas(st, to.service, found); err != nil {
		return err
	}

	found = slices.DeleteFunc(found, func(i api.Instance) bool { return i.Machine || i.State == lifecycle.NotDeployed })
	if len(found) == 0 {
		return i18n.Errorf("%s is not running.", to.service)
	}

	for _, instance := range found {
		target := names.Label(st, instance.Path) + ":" + to.path

		skipped, err := c.uploadTo(ctx, instance.Path, from, info.IsDir(), to.path)
		if err != nil {
			return i18n.Errorf("copy %s to %s: %w", from, target, err)
		}

		c.reportCopied(from, target, skipped)
	}

	return nil
}

// uploadTo copies to one instance, and returns the names of the special files that it has left out.
func (c copier) uploadTo(ctx context.Context, instance, from string, isDir bool, to string) ([]string, error) {
	dir, name, err := c.placeOfUpload(ctx, instance, from, isDir, to)
	if err != nil {
		return nil, err
	}

	var skipped []string
	archive, writer := io.Pipe()
	packed := make(chan error, 1)
	go func() {
		var err error
		skipped, err = pack(writer, from, name)
		writer.CloseWithError(err)
		packed <- err
	}()

	// With -o, the files belong to the user who extracts them.
	err = c.exec(ctx, instance, archive, io.Discard, "tar", "-x", "-o", "-f", "-", "-C", dir)
	_ = archive.Close() // it never fails

	if packErr := <-packed; packErr != nil && !errors.Is(packErr, io.ErrClosedPipe) {
		return nil, packErr
	}

	return skipped, err
}

// placeOfUpload returns the folder of the container that receives a copy, and the name of the copy.
func (c copier) placeOfUpload(
	ctx context.Context, instance, from string, isDir bool, to string,
) (dir, name string, err error) {
	if !path.IsAbs(to) {
		to = "./" + to // so that it is not read as a flag
	}

	isFolder, err := c.test(ctx, instance, "-d", to)
	if err != nil || isFolder {
		return to, localName(from), err
	}

	exists, err := c.test(ctx, instance, "-e", to)
	switch {
	case err != nil:
		return "", "", err
	case exists && isDir:
		return "", "", errFolderOntoFile
	case !isDir && strings.HasSuffix(to, "/"):
		return "", "", errNoSuchFolder
	}

	dir, name = splitRemote(to)
	return dir, name, nil
}

// localName returns the last name in a local path, or "." if the path stands for the contents of a folder.
func localName(file string) string {
	_, name := splitRemote(filepath.ToSlash(file))
	return name
}

// test runs test(1) in an instance, and returns its answer.
func (c copier) test(ctx context.Context, instance, operator, file string) (bool, error) {
	err := c.exec(ctx, instance, strings.NewReader(""), io.Discard, "test", operator, file)
	if failed, ok := errors.AsType[*programError](err); ok && failed.code == 1 {
		return false, nil
	}

	return err == nil, err
}

// programError is the failure of a program in a container.
type programError struct {
	code   int
	output string
}

func (e *programError) Error() string { return e.Words().String() }

// Words returns the text of the error.
func (e *programError) Words() i18n.Text {
	return i18n.Textf("the copy is missing or incomplete (exit code %d)\n  | %s", e.code,
		strings.ReplaceAll(strings.TrimSpace(e.output), "\n", "\n  | "))
}

// exec runs a command in an instance. It returns a programError if the command fails.
func (c copier) exec(ctx context.Context, instance string, in io.Reader, out io.Writer, command ...string) error {
	q := execwire.Request{Mode: execwire.Pipes, Path: instance, Args: command, Options: execwire.Options{User: c.user}}

	var output bytes.Buffer
	code := 0
	session, err := openSession(ctx, c.deployed.Client, q)
	if err == nil {
		code, err = session.Run(in, out, &output)
	}

	const commandNotFound = 127
	failure, isFailure := errors.AsType[*execwire.Failure](err)
	switch {
	case code == commandNotFound || (isFailure && failure.Code == commandNotFound):
		return i18n.Errorf("cp needs the program %s in the container, but the image does not have it", command[0])
	case err == nil && code != 0:
		return &programError{code, output.String()}
	}

	return err
}

func (c copier) reportCopied(from, to string, skipped []string) {
	if len(skipped) > 0 {
		c.streams.Notify("warning: devices, sockets and pipes are not copied: %s", api.Few(skipped))
	}

	c.streams.Notify("Copied %s to %s.", from, to)
}
