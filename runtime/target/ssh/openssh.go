package ssh

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/knownhosts"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sshargs"
)

// controlMaster is a running ssh program whose connection this process uses through a socket (PROTOCOL.mux of OpenSSH).
type controlMaster struct {
	*childProcess
	folder   string // contains its sockets
	forwards atomic.Int32
}

func (m *controlMaster) socket() string { return filepath.Join(m.folder, "s") }

// plainFolder matches folders that are short enough for sockets (unix(7)), and that ssh reads as they are written.
var plainFolder = regexp.MustCompile(`^/[\w/.+-]{0,54}$`)

// connectOpenSSH logs in with the ssh program.
func (l login) connectOpenSSH(ctx context.Context) (c *connection, err error) {
	m := &controlMaster{}
	parent := os.TempDir()
	if !plainFolder.MatchString(parent) {
		parent = "/tmp"
	}

	m.folder, err = os.MkdirTemp(parent, "rbc-")
	if err != nil {
		return nil, err
	}

	log := &sshLog{entered: make(chan struct{})}
	args, err := l.masterArguments(m)
	if err == nil {
		m.childProcess, err = startChild(m.folder, l.agent, log, args...)
	}

	if err != nil {
		_ = os.RemoveAll(m.folder)
		return nil, i18n.Errorf("start ssh: %w", err)
	}

	select {
	case <-log.entered:
	case <-m.done:
		return nil, l.explainFailure(log, m.stop())
	case <-ctx.Done():
		m.stop()
		return nil, ctx.Err()
	}

	client, err := m.attach(ctx)
	if err != nil {
		m.stop()
		return nil, i18n.Errorf("%w: %w", errLost, err)
	}

	c = newConnection(client, l.account)
	c.stop = func() { m.stop() }
	c.listen = m.listen

	c.hostKey = func(ctx context.Context) (ssh.PublicKey, error) {
		ctx, cancel := context.WithTimeout(ctx, dialTimeout)
		defer cancel()
		return l.findKey(ctx, log.fingerprint)
	}

	return c, nil
}

// masterArguments returns the command line of ssh. Its options override the configuration (ssh_config(5)).
func (l login) masterArguments(m *controlMaster) ([]string, error) {
	options := []string{
		"ControlMaster=yes", "ControlPersist=no", "BatchMode=yes", "ClearAllForwardings=yes", "PermitLocalCommand=no",
		"UpdateHostKeys=no", "LogLevel=DEBUG1", "FingerprintHash=sha256", "ServerAliveCountMax=1",
		fmt.Sprint("ServerAliveInterval=", keepAliveInterval.Seconds()),
	}

	if l.option("forkafterauthentication") == "yes" { // versions before 8.7 refuse the option
		options = append(options, "ForkAfterAuthentication=no")
	}

	keys := filesInOverriddenHome(defaultKeys...)
	if l.keyFile != "" {
		keys = []string{l.keyFile}
		options = append(options, "IdentitiesOnly=yes")
	}

	for _, file := range keys {
		options = append(options, "IdentityFile="+configWords(strings.ReplaceAll(file, "%", "%%")))
	}

	trust, err := l.trustOptions(m.folder)
	args := slices.Concat(
		[]string{"ssh", "-N", "-T", "-a", "-x", "-S", m.socket(), "-E", "/dev/stdout"},
		sshargs.Options(options...),
		sshargs.Options(trust...),
		l.destinationArguments(l.account),
	)

	return args, err
}

// trustOptions returns the options for what the target says about the identity of the host.
func (l login) trustOptions(folder string) (options []string, err error) {
	switch {
	case l.anyHost:
		return []string{
			"StrictHostKeyChecking=no", "UserKnownHostsFile=/dev/null", "GlobalKnownHostsFile=/dev/null",
		}, nil

	case l.pinned != nil:
		file := filepath.Join(folder, "known_hosts")
		options = []string{
			"StrictHostKeyChecking=yes", "UserKnownHostsFile=" + file, "GlobalKnownHostsFile=/dev/null",
			"HostKeyAlias=pinned", "CheckHostIP=no", "VerifyHostKeyDNS=no", "NoHostAuthenticationForLocalhost=no",
			"HostKeyAlgorithms=" + strings.Join(algorithmsOf(l.pinned), ","),
		}

		if l.option("knownhostscommand") != "" {
			options = append(options, "KnownHostsCommand=none")
		}

		return options, os.WriteFile(file, append([]byte("pinned "), ssh.MarshalAuthorizedKey(l.pinned)...), 0o600)

	case l.fromTarget:
		options = []string{"HostKeyAlias=" + knownhosts.Normalize(l.knownAddress())}
	}

	// ssh never writes to global files
	if more := slices.Concat(l.knownHostsFiles, filesInOverriddenHome(knownHostsFile)); len(more) > 0 {
		files := append(more, strings.Fields(l.option("globalknownhostsfile"))...)
		options = append(options, "GlobalKnownHostsFile="+configWords(files...))
	}

	return options, nil
}

// configWords quotes the arguments of an option of ssh.
func configWords(words ...string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(word) + `"`
	}
	return strings.Join(quoted, " ")
}

// attach returns a client for sessions on the connection.
func (m *controlMaster) attach(ctx context.Context) (*ssh.Client, error) {
	raw, err := (&net.Dialer{}).DialContext(ctx, "unix", m.socket())
	if err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, func() { _ = raw.Close() })()

	conn, channels, requests, err := ssh.NewControlClientConn(raw)
	if err != nil {
		_ = raw.Close()
		return nil, err
	}

	return ssh.NewClient(conn, channels, requests), nil
}

// listen makes the host forward an address to a socket of this process. The client from attach cannot ask for that,
// because ssh does not pass on the answers to global requests (channel_proxy_upstream in channels.c).
func (m *controlMaster) listen(ctx context.Context, address string) (net.Listener, error) {
	socket := filepath.Join(m.folder, fmt.Sprint("f", m.forwards.Add(1)))
	l, err := net.Listen("unix", socket)
	if err != nil {
		m.stop() // its folder is gone
		return nil, errors.Join(errLost, err)
	}

	control := func(ctx context.Context, command string) error {
		ctx, cancel := context.WithTimeout(ctx, dialTimeout)
		defer cancel()

		args := []string{"-F", "/dev/null", "-S", m.socket(), "-O", command, "-R", address + ":" + socket, "host"}
		said, err := exec.CommandContext(ctx, "ssh", args...).CombinedOutput()
		if err == nil || strings.Contains(string(said), "forwarding request failed") {
			return err
		}

		m.stop() // it is not known what the host forwards
		return i18n.Errorf("%w: %s", errLost, cmp.Or(lastLine(string(said)), err.Error()))
	}

	if err := control(context.WithoutCancel(ctx), "forward"); err != nil {
		_ = l.Close()
		if !errors.Is(err, errLost) {
			err = i18n.Errorf("the request is refused")
		}
		return nil, err
	}

	return forwardListener{l, sync.OnceValue(func() error {
		return errors.Join(l.Close(), control(context.WithoutCancel(ctx), "cancel"))
	})}, nil
}

// forwardListener is a listener that cancels a port forwarding when it is closed.
type forwardListener struct {
	net.Listener
	cancel func() error
}

func (f forwardListener) Close() error { return f.cancel() }
