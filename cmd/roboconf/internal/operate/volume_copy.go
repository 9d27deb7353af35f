package operate

import (
	"compress/gzip"
	"context"
	_ "embed"
	"io"
	"os"
	"path"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/names"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
)

// exportScript writes a folder to standard output as an archive. GNU tar fails if a file changes while it is read
// (tar(1), RETURN VALUE).
const exportScript = `cd "$1" && exec tar -czf - .`

//go:embed volume_import.sh
var importScript string

// keptFilesExitCode is the exit code of importScript after it has printed the files that it did not replace.
const keptFilesExitCode = 3

// folderScript runs a script on a folder of a machine. It returns an error for any exit code other than 0.
type folderScript func(script string, in io.Reader, out io.Writer) (exit int, err error)

// volumeCopyCommands returns roboconf volume export and import.
func volumeCopyCommands(s cli.Streams, h *reach.Host) []*cobra.Command {
	list := []*cobra.Command{
		setUpFolderCommand(s, h, exportFolder, &cobra.Command{
			Use:   "export SERVICE FOLDER FILE",
			Short: "Copy a folder of a service to a file",
			Long: "Writes a folder of a service to FILE, as a compressed tar archive. FILE is only replaced once the " +
				"archive is complete. The service keeps running, so export the dumps of a database, and not the " +
				"files that it has open.",
			Example: "  roboconf volume export -e prod postgresql /var/backups/postgresql db.tgz",
		}),
		setUpFolderCommand(s, h, importFolder, &cobra.Command{
			Use:   "import SERVICE FOLDER FILE",
			Short: "Add the files of an export to a folder of a service",
			Long: "Adds the files of an export to a folder of a service. Existing files are never replaced.\n\n" +
				"Exit code: 0 if all files are imported, 1 if some already exist with different content, 2 if the " +
				"command failed.",
			Example: "  roboconf volume import -e prod postgresql /var/backups/postgresql db.tgz",
		}),
	}

	reach.AddEnvironmentFlag(s, list...)
	return list
}

// setUpFolderCommand adds the arguments SERVICE FOLDER FILE to cmd, makes it call do with them, and returns cmd.
func setUpFolderCommand(
	s cli.Streams, h *reach.Host, do func(cli.Streams, folderScript, string) error, cmd *cobra.Command,
) *cobra.Command {
	named := cmd.Flags().String("site", "", appdir.SiteUsage)
	cmd.Args = cli.ExactArgs(3)
	cmd.ValidArgsFunction = func(cmd *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
		if len(args) == 2 { // FILE
			return nil, cobra.ShellCompDirectiveDefault
		}

		return names.CompleteFirst(h)(cmd, args, typed)
	}

	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !path.IsAbs(args[1]) {
			return i18n.Errorf("%q is no absolute path: name a folder of machine.volumes", args[1])
		}

		d, err := h.Choose(cmd.Context(), *named)
		if err != nil {
			return err
		}

		machine, err := onlyMachineOf(cmd.Context(), d, args[0])
		if err != nil {
			return err
		}

		return do(s, newFolderScript(cmd.Context(), d.Client, machine, args[1]), args[2])
	}

	return cmd
}

// newFolderScript returns a folderScript that runs scripts on a machine, with folder as their argument.
func newFolderScript(ctx context.Context, c *client.Client, machine, folder string) folderScript {
	return func(script string, in io.Reader, out io.Writer) (int, error) {
		var complaints strings.Builder
		q := api.ShellRequest{Path: machine, Command: execwire.AsAgent(script, folder)}
		exit, err := c.Shell(ctx, q, client.Streams{In: in, Out: out, Err: &complaints})
		if err == nil && exit != 0 {
			err = i18n.Errorf("copy %s of %s: exit code %d: %s",
				folder, machine, exit, strings.TrimSpace(complaints.String()))
		}

		return exit, err
	}
}

// exportFolder writes the archive of a folder to a file. The file is only replaced by a complete archive.
func exportFolder(s cli.Streams, run folderScript, file string) error {
	err := atomicfile.WriteFunc(file, 0o600, func(to io.Writer) error {
		r, w := io.Pipe()
		defer r.Close()

		go func() {
			_, err := run(exportScript, strings.NewReader(""), w)
			w.CloseWithError(err)
		}()

		return checkArchive(io.TeeReader(r, to))
	})

	if err == nil {
		s.Notify("exported to %s", file)
	}

	return err
}

// checkArchive reads a gzip stream to its end, which verifies its checksum.
func checkArchive(r io.Reader) error {
	content, err := gzip.NewReader(r)
	if err == nil {
		_, err = io.Copy(io.Discard, content)
	}
	return err
}

// importFolder adds the files of an archive to a folder. It returns cli.ErrProblems if some of them already exist with
// a different content.
func importFolder(s cli.Streams, run folderScript, file string) error {
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()

	if err := checkArchive(f); err != nil {
		return i18n.Errorf("%s is no complete export: %w", file, err)
	}

	if _, err := f.Seek(0, io.SeekStart); err != nil {
		return err
	}

	var kept strings.Builder
	exit, err := run(importScript, f, &kept)
	if exit == keptFilesExitCode {
		s.Notify("imported %s, except for what exists with another content: %s", file,
			strings.ReplaceAll(strings.TrimSpace(kept.String()), "\n", ", "))
		return cli.ErrProblems
	}

	if err == nil {
		s.Notify("imported %s", file)
	}

	return err
}
