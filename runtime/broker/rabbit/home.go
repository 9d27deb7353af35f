//go:build unix

package rabbit

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/internal/sys/freeport"
)

// These are the names of the files in the folder, and of the Erlang node.
const (
	stateFile   = "server.json"    // ports and credentials
	processFile = "processes.json" // running processes
	lockFile    = "lock"
	outFile     = "output.txt" // output of the processes, except the log
	logDir      = "log"
	logName     = "rabbit.log"
	nodeName    = "roboconf@localhost"
)

// administrator is the only user of a new server.
const administrator = "administrator"

// state is what stays the same between starts in a folder.
type state struct {
	Port, DistPort, EpmdPort int
	User, Password           string
	Cookie                   string // gives full control over the server to anyone who can reach DistPort
}

// home is the folder of a server.
type home struct {
	dir   string
	ip    string
	state state
	isNew bool // the folder contained no server before
}

// newHome validates opt and fills in its defaults, which includes searching for the RabbitMQ program. It then creates
// the folder if necessary and reads the state of an earlier server from it, or generates new credentials and ports.
func newHome(opt *Options) (*home, error) {
	if opt.Dir == "" {
		return nil, errors.New("start RabbitMQ: the folder for its data is missing")
	}

	if opt.Program == "" {
		found, err := Find()
		if err != nil {
			return nil, err
		}
		opt.Program = found
	}

	if opt.IP == "" {
		opt.IP = "127.0.0.1"
	}
	if opt.MemoryLimit == 0 {
		opt.MemoryLimit = 2 << 30
	}

	if net.ParseIP(opt.IP) == nil {
		return nil, fmt.Errorf("start RabbitMQ: %q is not an IP address to listen on", opt.IP)
	}

	dir, err := filepath.Abs(opt.Dir)
	if err != nil {
		return nil, fmt.Errorf("start RabbitMQ: %w", err)
	}

	// Erlang splits its settings at spaces and its configuration at quotes.
	if strings.ContainsAny(dir, " \t\n\"'\\#") {
		return nil, fmt.Errorf("start RabbitMQ: the path of its folder must not contain spaces or quotes: %q", dir)
	}

	h := &home{dir: dir, ip: opt.IP}
	if err := h.loadState(); err != nil {
		return nil, fmt.Errorf("start RabbitMQ in %s: %w", dir, err)
	}

	if opt.Port != 0 {
		h.state.Port = opt.Port
	}

	return h, nil
}

// Find returns the path of an installed rabbitmq-server. It prefers the original program to Debian's wrapper in
// /usr/sbin, which refuses ordinary users.
func Find() (string, error) {
	for _, pattern := range []string{
		"/usr/lib/rabbitmq/lib/rabbitmq_server-*/sbin/rabbitmq-server",
		"/opt/homebrew/opt/rabbitmq/sbin/rabbitmq-server",
	} {
		installed, _ := filepath.Glob(pattern) // the patterns are well formed
		if len(installed) > 0 {
			return installed[len(installed)-1], nil
		}
	}

	path, err := exec.LookPath("rabbitmq-server")
	if err != nil {
		return "", errors.New("find RabbitMQ: rabbitmq-server is not installed: install it (Debian: " +
			"rabbitmq-server), or use the embedded broker")
	}

	return path, nil
}

// findErlang returns the path of a program of the Erlang installation.
func findErlang(name string) (string, error) {
	if path, err := exec.LookPath(name); err == nil {
		return path, nil
	}

	if erl, err := exec.LookPath("erl"); err == nil {
		if real, err := filepath.EvalSymlinks(erl); err == nil {
			erl = real
		}

		found, _ := filepath.Glob(filepath.Join(filepath.Dir(erl), "..", "erts-*", "bin", name))
		if len(found) > 0 {
			return found[len(found)-1], nil
		}
	}

	return "", fmt.Errorf("find %s: the Erlang installation, which RabbitMQ needs, does not contain it", name)
}

// loadState reads the state of an earlier server, or creates a new state.
func (h *home) loadState() error {
	if err := os.MkdirAll(h.dir, 0o700); err != nil {
		return err
	}

	text, err := os.ReadFile(filepath.Join(h.dir, stateFile))
	switch {
	case err == nil:
		if err := json.Unmarshal(text, &h.state); err != nil || h.state.Password == "" || h.state.Cookie == "" {
			return fmt.Errorf("read %s: it is damaged: remove the folder to start with an empty broker", stateFile)
		}
		return nil
	case !errors.Is(err, os.ErrNotExist):
		return err
	}

	h.isNew = true
	h.state = state{User: administrator, Password: rand.Text(), Cookie: rand.Text()}
	return h.choosePorts()
}

// choosePorts replaces the three ports of the state by free ones.
func (h *home) choosePorts() error {
	h.state.Port = 0
	h.state.DistPort = 0
	h.state.EpmdPort = 0
	for _, p := range []struct {
		ip   string
		port *int
	}{{h.ip, &h.state.Port}, {"127.0.0.1", &h.state.DistPort}, {"127.0.0.1", &h.state.EpmdPort}} {
		l, err := freeport.Listen(p.ip) // RabbitMQ opens it seconds later, and again at each start
		if err != nil {
			return fmt.Errorf("find a free port on %s: %w", p.ip, err)
		}
		defer l.Close() // closed at the end, so that the ports differ
		*p.port = l.Addr().(*net.TCPAddr).Port
	}

	return nil
}

// checkPortsFree returns an error that names an occupied port. The error of RabbitMQ would be hard to find in its log.
func (h *home) checkPortsFree() error {
	for _, p := range []struct {
		ip   string
		port int
	}{{h.ip, h.state.Port}, {"127.0.0.1", h.state.DistPort}, {"127.0.0.1", h.state.EpmdPort}} {
		address := net.JoinHostPort(p.ip, strconv.Itoa(p.port))
		l, err := net.Listen("tcp", address)
		if err != nil {
			return fmt.Errorf("%w %s: stop that program, or choose another port: %w", ErrPort, address, err)
		}
		l.Close()
	}

	return nil
}

func (h *home) address() string { return net.JoinHostPort(h.ip, strconv.Itoa(h.state.Port)) }

// path returns the path of a file or folder of the home.
func (h *home) path(name string) string { return filepath.Join(h.dir, name) }

// writeConfig writes the configuration files. It runs at each start because they depend on the options.
func (h *home) writeConfig(opt *Options) error {
	for _, dir := range []string{"home", "data", logDir, "generated", "expanded", "tls"} {
		if err := os.MkdirAll(h.path(dir), 0o700); err != nil {
			return err
		}
	}

	text, err := json.MarshalIndent(h.state, "", "  ")
	if err != nil {
		return err
	}

	files := map[string]string{
		stateFile:             string(text),
		"rabbitmq.conf":       h.config(opt),
		"advanced.config":     "[].\n",
		"enabled_plugins":     "[rabbitmq_auth_mechanism_ssl].\n",
		"inetrc":              inetrc,
		"home/.erlang.cookie": h.state.Cookie,
	}

	if opt.TLS != nil {
		files["tls/ca.pem"] = opt.TLS.CA
		files["tls/cert.pem"] = opt.TLS.Cert
		files["tls/key.pem"] = opt.TLS.Key
	}

	for name, text := range files {
		if err := atomicfile.Write(h.path(name), []byte(text), 0o600); err != nil {
			return err
		}
	}

	return h.linkPlugins(opt.Program)
}

// inetrc prevents DNS queries of Erlang, which take 5 s each if no server answers. The node needs only localhost.
const inetrc = `{hosts_file, ""}.
{resolv_conf, ""}.
{host, {127,0,0,1}, ["localhost"]}.
{lookup, [file]}.
`

// config returns rabbitmq.conf for a single node with one administrator.
func (h *home) config(opt *Options) string {
	var b strings.Builder
	line := func(key, value string) { fmt.Fprintf(&b, "%s = %s\n", key, value) }
	if opt.TLS == nil {
		line("listeners.tcp.1", h.address())
	} else {
		line("listeners.tcp", "none")
		line("listeners.ssl.1", h.address())
		line("ssl_options.cacertfile", h.path("tls/ca.pem"))
		line("ssl_options.certfile", h.path("tls/cert.pem"))
		line("ssl_options.keyfile", h.path("tls/key.pem"))
		line("ssl_options.verify", "verify_peer")
		line("ssl_options.fail_if_no_peer_cert", strconv.FormatBool(opt.TLS.Demand))
		line("ssl_options.versions.1", "tlsv1.3")
		line("ssl_options.versions.2", "tlsv1.2")
		line("auth_mechanisms.3", "EXTERNAL")
		line("ssl_cert_login_from", "common_name")
	}

	line("auth_mechanisms.1", "PLAIN")
	line("auth_mechanisms.2", "AMQPLAIN")

	// With another default user, the user guest is never created.
	line("default_user", h.state.User)
	line("default_pass", h.state.Password)
	line("default_user_tags.administrator", "true")
	line("loopback_users", "none")
	line("heartbeat", "10")
	line("max_message_size", strconv.Itoa(16<<20)) // twice the limit of the agent protocol (MS-50)
	line("vm_memory_high_watermark.absolute", strconv.FormatInt(opt.MemoryLimit, 10))
	line("disk_free_limit.absolute", "50MB")
	line("collect_statistics", "none")
	line("tcp_listen_options.nodelay", "true")
	line("tcp_listen_options.backlog", "1024") // for a thousand agents that reconnect at the same time
	line("log.console", "false")
	line("log.file", logName)
	line("log.file.level", "info")
	line("log.connection.level", "warning")
	line("log.file.rotation.size", strconv.Itoa(8<<20))
	line("log.file.rotation.count", "2")

	return b.String()
}

// env returns the complete environment of the processes. They inherit no other variables and ignore the configuration
// of a system-wide RabbitMQ.
func (h *home) env() []string {
	env := []string{
		"PATH=" + os.Getenv("PATH"),
		"LANG=C.UTF-8",
		"HOME=" + h.path("home"),
		"RABBITMQ_CONF_ENV_FILE=/dev/null",
		"RABBITMQ_NODENAME=" + nodeName,
		"RABBITMQ_DIST_PORT=" + strconv.Itoa(h.state.DistPort),
		"ERL_EPMD_PORT=" + strconv.Itoa(h.state.EpmdPort),
		"ERL_EPMD_ADDRESS=127.0.0.1",
		"ERL_INETRC=" + h.path("inetrc"),
		"ERL_CRASH_DUMP=" + h.path("crash.dump"),
		"ERL_CRASH_DUMP_BYTES=1048576", // a complete one would be as large as the memory
		"RABBITMQ_MNESIA_BASE=" + h.path("data"),
		"RABBITMQ_LOG_BASE=" + h.path(logDir),
		"RABBITMQ_PID_FILE=" + h.path("rabbitmq.pid"),
		"RABBITMQ_CONFIG_FILE=" + h.path("rabbitmq.conf"),
		"RABBITMQ_ADVANCED_CONFIG_FILE=" + h.path("advanced.config"),
		"RABBITMQ_ENABLED_PLUGINS_FILE=" + h.path("enabled_plugins"),
		"RABBITMQ_GENERATED_CONFIG_DIR=" + h.path("generated"),
		"RABBITMQ_PLUGINS_EXPAND_DIR=" + h.path("expanded"),
		"RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS=-kernel inet_dist_use_interface {127,0,0,1}",
		// The script then replaces itself with Erlang, so that there is only one process to watch.
		"RUNNING_UNDER_SYSTEMD=true",
	}

	if scripts := h.path("program/sbin"); isDir(scripts) {
		env = append(env, "RABBITMQ_SCRIPTS_DIR="+scripts, "RABBITMQ_PLUGINS_DIR="+h.path("program/plugins"))
	}

	return env
}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// errorWithLogs returns an error that contains the end of the logs.
func (h *home) errorWithLogs(what string) error {
	var b strings.Builder
	for _, file := range []string{filepath.Join(logDir, logName), outFile} {
		text, err := os.ReadFile(h.path(file))
		if err != nil || len(text) == 0 {
			continue
		}

		lines := strings.Split(strings.TrimSpace(string(text)), "\n")
		if len(lines) > 12 {
			lines = lines[len(lines)-12:]
		}

		fmt.Fprintf(&b, "\n%s:\n  %s", h.path(file), strings.Join(lines, "\n  "))
	}

	if b.Len() == 0 {
		return fmt.Errorf("%s without any output", what)
	}

	return fmt.Errorf("%s; the end of its log:%s", what, strings.ReplaceAll(b.String(), h.state.Password, "…"))
}
