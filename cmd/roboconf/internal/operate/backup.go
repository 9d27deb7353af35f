package operate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/agefile"
	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/backup"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/environment/remote"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/server"
)

// backupOptions are the flags of manage backup and manage restore.
type backupOptions struct {
	site, passphraseFile string
	withoutMachines      bool
}

// addFlags adds the file argument and the flags that backup and restore share to cmd, and returns cmd.
func (o *backupOptions) addFlags(cmd *cobra.Command, s cli.Streams) *cobra.Command {
	cmd.Args = cli.ExactArgs(1)
	cmd.Flags().StringVar(&o.site, "site", "", "folder of the application (default: this folder)")
	cmd.Flags().StringVar(&o.passphraseFile, "passphrase-file", "", "read the passphrase of the backup from this file")
	reach.AddEnvironmentFlag(s, cmd)
	return cmd
}

// readPassphrase reads the file that --passphrase-file names. It returns "" if the flag is not set.
func (o *backupOptions) readPassphrase(cmd *cobra.Command) (string, error) {
	if !cmd.Flags().Changed("passphrase-file") {
		return "", nil
	}

	file, err := os.Open(o.passphraseFile)
	if err != nil {
		return "", i18n.Errorf("read the passphrase: %w", err)
	}
	defer file.Close()

	text, err := secret.ReadAll(file, secret.MaxSize)
	if phrase := strings.TrimRight(text, "\r\n"); phrase != "" {
		return phrase, nil
	}

	return "", i18n.Errorf("read the passphrase: %w", cmp.Or(err, i18n.Errorf("%s is empty", o.passphraseFile)))
}

func backupCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	o := &backupOptions{}
	return o.addFlags(&cobra.Command{
		Use:   "backup FILE",
		Short: "Back up a running manager",
		Long: "Saves the state, history, releases, files, secrets and tokens of a manager to a new file. The manager " +
			"keeps running.\n\n" +
			"The file contains credentials, and is not encrypted unless you use --passphrase-file.",
		Example: "  roboconf manage backup shop.backup -e staging --passphrase-file ~/.phrase",
		RunE:    func(cmd *cobra.Command, args []string) error { return o.writeBackup(cmd, s, h, args[0]) },
	}, s)
}

// writeBackup downloads a backup of the manager into a new file, which is encrypted if a passphrase is given.
func (o *backupOptions) writeBackup(cmd *cobra.Command, s cli.Streams, h *reach.Host, file string) error {
	if _, err := os.Lstat(file); err == nil {
		return i18n.Errorf("%s already exists; choose another file name", file)
	}

	passphrase, err := o.readPassphrase(cmd)
	if err != nil {
		return err
	}

	d, err := h.Choose(cmd.Context(), o.site)
	if err != nil {
		return err
	}

	var m backup.Manifest
	err = atomicfile.WriteFunc(file, 0o600, func(w io.Writer) error {
		return agefile.Encrypt(w, passphrase, func(w io.Writer) (err error) {
			m, err = downloadBackup(cmd.Context(), d.Client, w)
			return err
		})
	})
	if err != nil {
		return i18n.Errorf("write %s: %w", file, err)
	}

	if passphrase == "" {
		s.Notify("the file contains passwords and keys, and is not encrypted; use --passphrase-file to encrypt it")
	}
	if m.Immovable != "" {
		s.Notify("it can only be restored with --without-machines: %s", m.Immovable)
	}

	_, err = fmt.Fprintln(s.Out, s.Clean(s.Text("%s contains the backup of %s", file,
		deployment.In(m.Application, m.Environment))))
	return err
}

// downloadBackup writes a backup of the manager to w, and verifies it while it is written.
func downloadBackup(ctx context.Context, c *client.Client, w io.Writer) (backup.Manifest, error) {
	in, out := io.Pipe()
	copied := make(chan error, 1)
	go func() {
		copied <- client.Copy(ctx, c, api.GetBackup, api.None{}, io.MultiWriter(w, out))
		_ = out.Close() // closing a pipe does not fail
	}()

	m, err := backup.Verify(in)
	_ = in.CloseWithError(err)
	return m, cmp.Or(<-copied, err)
}

// restoreManagerCommand returns the command "manage restore", which starts a manager from a backup file. The new
// manager takes over the running agents, unless --without-machines is set.
func restoreManagerCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	o := &backupOptions{}
	cmd := &cobra.Command{
		Use:   "restore FILE",
		Short: "Restore a manager and take over the running services",
		Long: "Restores a manager from a backup, on this computer or on the host that the environment currently " +
			"names. The new manager takes over the servers and cloud machines that it can reach over SSH. No service " +
			"is restarted, and the previous manager exits. An existing deployment is never overwritten.\n\n" +
			"If the folder given with -C does not exist, it is created with the application's files from the " +
			"backup.\n\n" +
			reach.ConfirmHelp +
			"\nExit code: 0 restored; 1 restored, but some agents do not respond; 2 the restore has failed.",
		Example: "  roboconf manage restore shop.backup -C shop -e staging",
		RunE:    func(cmd *cobra.Command, args []string) error { return o.restore(cmd, s, h, args[0]) },
	}

	cmd.Flags().BoolVar(&o.withoutMachines, "without-machines",
		false, "do not take over any machines, so that nothing is deployed after the restore")
	reach.AddConfirm(cmd)

	return o.addFlags(cmd, s)
}

// backupFile is a backup whose content was verified.
type backupFile struct {
	backup.Manifest
	// reads the decrypted content from the start
	open func() io.Reader
}

// readBackup decrypts and verifies a backup file.
func readBackup(f *os.File, passphrase string) (b backupFile, err error) {
	info, err := f.Stat()
	if err == nil {
		b.open, err = agefile.Decrypt(f, info.Size(), passphrase)
	}
	if err == nil {
		b.Manifest, err = backup.Verify(b.open())
	}
	if errors.Is(err, agefile.ErrEncrypted) {
		err = i18n.Errorf("%w; add --passphrase-file", err)
	}

	return b, err
}

// restore verifies a backup file, and starts a manager from it. If the folder of the application does not exist, it is
// created from the backup.
func (o *backupOptions) restore(cmd *cobra.Command, s cli.Streams, h *reach.Host, file string) error {
	passphrase, err := o.readPassphrase(cmd)
	if err != nil {
		return err
	}

	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()

	b, err := readBackup(f, passphrase)
	if err != nil {
		return i18n.Errorf("read %s: %w", file, err)
	}

	dir, environment := deployment.SplitReference(cmp.Or(o.site, appdir.Current()))
	if environment != b.Environment {
		return i18n.Errorf("%s is a backup of %s; restore it %s", file, deployment.In(b.Application, b.Environment),
			b.atFlagAdvice())
	}

	if reach.UsesLogin(deployment.In(dir, environment)) {
		return i18n.Errorf("a restore needs access to the host of the new manager, but you are connected with a " +
			"token; log out or unset ROBOCONF_MANAGER, then set manager = ssh://USER@HOST or run this command on " +
			"that host")
	}

	if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
		if err := b.writeFiles(dir); err != nil {
			return i18n.Errorf("write the files of %s: %w", b.Application, err)
		}
		s.Notify("%s now contains the files of %s from the backup", dir, b.Application)
	}

	c, disconnect, err := connectForRestore(cmd.Context(), s, h, dir, environment)
	if err != nil {
		return err
	}
	defer disconnect()

	reach.EnableConfirmation(cmd, s, c)

	if err := b.sendToManager(cmd.Context(), *c, o.withoutMachines, s.Report); err != nil {
		return err
	}

	return b.reportRestored(cmd.Context(), s, h, c, dir)
}

// atFlagAdvice returns a text that says which --at the restore of this backup needs.
func (b backupFile) atFlagAdvice() i18n.Text {
	if b.Environment == "" {
		return "without -e"
	}
	return i18n.Textf("with -e %s", shellword.Join(b.Environment))
}

// writeFiles creates the folder of the application with the files from the backup.
func (b backupFile) writeFiles(dir string) error {
	tempDir, err := os.MkdirTemp(filepath.Dir(filepath.Clean(dir)), ".roboconf-restore-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(tempDir)

	if _, err := backup.Unpack(b.open(), tempDir); err != nil {
		return err
	}

	return os.Rename(filepath.Join(tempDir, backup.Files, b.Application), dir)
}

// connectForRestore returns a client for the host that the files name for the manager, regardless of where the previous
// manager runs. The caller must call disconnect.
func connectForRestore(
	ctx context.Context, s cli.Streams, h *reach.Host, dir, environment string,
) (_ *client.Client, disconnectAll func(), err error) {
	var r *remote.Application
	if environment != "" {
		if r, err = h.OpenRemote(dir, environment, remote.Options{Progress: s.Report}); err != nil {
			return nil, nil, err
		}
	}

	if r == nil {
		var g *server.Gateway
		if g, err = h.LocalGateway(deployment.In(dir, environment)); err != nil {
			return nil, nil, err
		}
		c, disconnect := g.Connect()
		return c, func() { _ = disconnect() }, nil // the requests have already reported relevant errors
	}

	takeBack, err := r.Lend(ctx, true)
	disconnectAll = func() {
		if takeBack != nil {
			if err := takeBack(context.WithoutCancel(ctx)); err != nil {
				s.Notify("%v", err)
			}
		}
		_ = r.Close() // as above
	}

	if err != nil {
		disconnectAll()
	}

	return r.Client(), disconnectAll, err
}

// sendToManager uploads the backup to be restored. If the server asks for a confirmation, it asks the user and uploads
// the backup again, because the client cannot repeat a request that has a body.
func (b backupFile) sendToManager(
	ctx context.Context, c client.Client, withoutMachines bool, progress func(i18n.Text),
) error {
	ask := c.Confirm
	for c.Confirm = nil; ; {
		q := api.RestoreRequest{Body: api.Body{Content: b.open()}, WithoutMachines: withoutMachines}
		err := client.Stream(ctx, &c, api.PostRestore, q,
			func(r api.Report) error {
				progress(r.Text)
				return nil
			})
		if !errors.Is(err, api.ErrConfirm) {
			return err
		}

		answer, err := ask(ctx, err)
		if err != nil {
			return err
		}

		c.Caller.Confirmed = cmp.Or(answer, " ") // an empty answer counts as a wrong answer
	}
}

// reportRestored prints the result of a restore and the next steps. It returns cli.ErrProblems if some agents have not
// answered.
func (b backupFile) reportRestored(
	ctx context.Context, s cli.Streams, h *reach.Host, c *client.Client, dir string,
) error {
	v, err := c.View(ctx)
	if err != nil {
		return err
	}

	started, _ := v.App.Info()
	fmt.Fprintln(s.Out, s.Clean(s.Text("%s is restored from the backup of %s: %d of %d started",
		deployment.In(b.Application, b.Environment), b.Time.Local().Format(time.DateTime),
		started[lifecycle.DeployedStarted], len(v.App.Statuses))))

	if selector := appdir.SelectorOf(dir, b.Environment); b.Environment == "" {
		s.Notify("to deploy it, run %s", selector.Command("up"))
	} else {
		s.Notify("next, deploy your current files; %s shows what would change", selector.Command("plan"))
	}

	if root, err := deployment.Root(os.Getenv); err == nil && b.Environment != "" {
		e, _ := environment.Open(dir, b.Environment) // the restore has already read it
		if f, err := h.At(root).Find(deployment.In(dir, b.Environment)); err == nil &&
			e.Manager != (environment.Host{}) {
			s.Notify("to reach the new manager from this host, first delete the state of the previous one: %s",
				f.Dir)
		}
	}

	if silent := v.App.SilentMachines(); silent != nil {
		s.Notify("the agents of %s have not responded, so their states come from the backup",
			strings.Join(silent, ", "))
		return cli.ErrProblems
	}

	return nil
}
