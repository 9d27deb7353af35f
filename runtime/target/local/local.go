// Package local provides machines as processes of this host, for hosts without a container engine.
//
// A machine is a folder with a record, the user data, a log and the agent's data, and a process in its own session
// that outlives the manager. All state is in the folder; nothing is kept in memory.
package local

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// Name is the value of the property "handler".
const Name = "local"

// Marker is the environment variable with the machine's native id in every process of a machine. It identifies
// daemons, whose parent process has changed.
const Marker = "ROBOCONF_MACHINE"

// The properties of the target.
const (
	keyDir      = "dir"
	keyAgent    = "agent"
	keyArgs     = "agent.args"
	keyRecipes  = "recipes"
	keyAddress  = "address"
	keyGrace    = "grace"
	keyRestarts = "restarts"
	keySettle   = "settle"
	keyEnv      = "env.<NAME>"
)

// The values of the property "recipes". Recipes really run only if the user sets that.
const (
	recipesPretend = "pretend"
	recipesRun     = "run"
)

// autoAddress selects an address that no other machine of the folder has.
const autoAddress = "auto"

// Options configures the handler. The zero value is usable.
type Options struct {
	// Root is the folder for machines of targets without the property "dir". When empty, it is a folder of the user:
	// $XDG_STATE_HOME/roboconf/machines.
	Root string
	// Now is the clock; time.Now when nil.
	Now func() time.Time
	// Resolve replaces the references in a text by their values, and also returns these values. It is needed to restart
	// an agent for a caller whose target.Spec lacks them. It may be nil.
	Resolve func(text string) (resolved string, secrets []string, err error)
}

// Handler implements target.Handler. It keeps no state between calls. Several processes may use one folder at the
// same time.
type Handler struct {
	root       string
	now        func() time.Time
	restartGap time.Duration // the pause before the first restart
	// beforeStep is called before each external step. Tests kill the process there (TG-111, TG-120).
	beforeStep func(what string)
	resolve    func(text string) (string, []string, error) // see Options
}

var _ target.Handler = (*Handler)(nil)

// New returns a handler.
func New(o Options) *Handler {
	h := &Handler{
		root:       o.Root,
		now:        o.Now,
		resolve:    o.Resolve,
		restartGap: firstRestartGap,
		beforeStep: func(string) {},
	}
	if h.now == nil {
		h.now = time.Now
	}
	return h
}

// Describe returns the name of the handler and the properties that it reads (TG-110).
func (h *Handler) Describe() target.Description {
	return target.Description{
		Handler: Name,
		Help:    "machines are processes of this host, each with its own folder",
		Nested:  true,
		Properties: []target.Property{
			{Key: keyAgent, Type: target.TypePath, Required: true, Help: "the agent's program"},
			{Key: keyArgs, Type: target.TypeText, Help: "arguments of the program, separated by spaces"},
			{Key: keyDir, Type: target.TypePath, Help: "the folder for the machines; by default a folder of the user"},
			{
				Key:     keyRecipes,
				Type:    target.TypeText,
				Default: recipesPretend,
				Help:    "pretend: recipes are simulated; run: they really run, on this host",
			},
			{
				Key:     keyAddress,
				Type:    target.TypeText,
				Default: autoAddress,
				Help:    "the address of a machine, 127.x.y.z; auto: each machine gets its own, if the system supports that",
			},
			{
				Key:     keyGrace,
				Type:    target.TypeSeconds,
				Default: "5",
				Help:    "how long the agent may take to end when its machine is destroyed",
			},
			{
				Key:     keyRestarts,
				Type:    target.TypeInt,
				Default: "5",
				Help:    "how many times a crashed agent is restarted within ten minutes",
			},
			{
				Key:     keySettle,
				Type:    target.TypeSeconds,
				Default: "0.05",
				Help:    "how long a new agent must run before its machine is ready",
			},
			{
				Key:  keyEnv,
				Type: target.TypeText,
				Help: "an environment variable for the agent; it inherits PATH, HOME, USER and LANG from the manager",
			},
			target.Waits(),
		},
	}
}

// settings are the parsed properties.
type settings struct {
	root     string // absolute path
	agent    string // as the user wrote it
	args     []string
	recipes  string
	address  string // auto or an address
	grace    time.Duration
	restarts int
	settle   time.Duration
	env      map[string]string
}

// readSettings parses the properties. The returned reader holds the errors.
func (h *Handler) readSettings(properties map[string]string) (settings, *target.Reader) {
	r := target.Read(h.Describe(), properties)
	s := settings{
		agent:    r.Text(keyAgent),
		args:     strings.Fields(r.Text(keyArgs)),
		recipes:  r.OneOf(keyRecipes, recipesPretend, recipesRun),
		address:  r.Text(keyAddress),
		grace:    r.Seconds(keyGrace),
		restarts: r.Int(keyRestarts, 0),
		settle:   r.Seconds(keySettle),
		env:      r.Family(keyEnv),
	}

	if ip, err := netip.ParseAddr(s.address); s.address != autoAddress && (err != nil || !ip.IsLoopback()) {
		r.Wrong(keyAddress, fmt.Sprintf("must be auto or a loopback address such as 127.0.0.1, not %q", s.address))
	}

	for name := range s.env {
		if strings.ContainsAny(name, "=\x00 ") || name == Marker || strings.Contains(s.env[name], "\x00") {
			r.Wrong(strings.TrimSuffix(keyEnv, "<NAME>")+name, "is not a valid environment variable")
		}
	}

	root, err := filepath.Abs(cmp.Or(r.Text(keyDir), h.root, userRoot()))
	if err != nil {
		r.Wrong(keyDir, err.Error())
	}

	s.root = root
	return s, r
}

// userRoot returns the default folder for the machines of the current user.
func userRoot() string {
	state := os.Getenv("XDG_STATE_HOME")
	if !filepath.IsAbs(state) {
		home, err := os.UserHomeDir()
		if err != nil {
			home = os.TempDir()
		}
		state = filepath.Join(home, ".local", "state")
	}

	return filepath.Join(state, "roboconf", "machines")
}

// Check validates the properties (TG-110). It does not access the disk.
func (h *Handler) Check(properties map[string]string) []target.Finding {
	_, r := h.readSettings(properties)
	_, waits := target.LimitsOf(properties, target.DefaultLimits())
	all := append(r.Findings(), waits...)
	return append(all, r.Unknown()...)
}

// Probe checks that the program of the agent exists and that the folder is writable. It creates nothing.
func (h *Handler) Probe(_ context.Context, properties map[string]string) error {
	s, r := h.readSettings(properties)
	if err := r.Err("probe the local target", ""); err != nil {
		return err
	}

	if _, err := resolveProgram(s.agent); err != nil {
		return classifyError("probe the local target", target.Spec{}, err)
	}

	return classifyError("probe the local target", target.Spec{}, checkWritable(s.root))
}

// List returns the machines of a folder (TG-140). A machine whose record cannot be read is an error, because its
// owner is unknown.
func (h *Handler) List(ctx context.Context, properties map[string]string, domain string) ([]target.Machine, error) {
	s, _ := h.readSettings(properties) // the agent is not needed here
	entries, err := os.ReadDir(s.root)
	if err != nil && !os.IsNotExist(err) {
		return nil, classifyError(i18n.Textf("list the machines of %s", s.root), target.Spec{}, err)
	}

	var all []target.Machine
	for _, e := range entries {
		if err := ctx.Err(); err != nil {
			return nil, i18n.Errorf("list the machines of %s: %w", s.root, err)
		}

		if !e.IsDir() || strings.HasPrefix(e.Name(), ".") {
			continue
		}

		f := folder(filepath.Join(s.root, e.Name()))
		rec, err := f.readRecord()
		switch {
		case os.IsNotExist(err) && !f.exists(): // destroyed meanwhile

		case os.IsNotExist(err): // another folder of the user

		case err != nil:
			return nil, classifyError(i18n.Textf("list the machines of %s", s.root), target.Spec{}, err)

		case domain == "" || rec.Key.Domain == domain:
			m, err := h.readState(f, rec)
			if err != nil {
				return nil, classifyError(i18n.Textf("list the machines of %s", s.root), target.Spec{Key: rec.Key}, err)
			}

			if m.Phase != target.Absent {
				m.Origin = target.OriginOf(rec.Labels)
				all = append(all, m)
			}
		}
	}

	return all, nil
}

// Dir returns the folder of a machine, whether it exists or not.
func (h *Handler) Dir(s target.Spec) string {
	config, _ := h.readSettings(s.Properties) // only the folder is needed
	return string(config.folder(s.Key))
}

// hasLoopbackRange reports whether all addresses in 127.0.0.0/8 work without configuration.
func hasLoopbackRange() bool { return runtime.GOOS == "linux" }
