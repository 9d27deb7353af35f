package build

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/mattn/go-shellwords"

	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/scalar"
	"github.com/roboconf/workbench/runtime/plugin/program"
)

// These are the possible first words of the test of a health check (HealthConfig in the API of Docker).
const (
	testNone  = "NONE"
	testExec  = "CMD"
	testShell = "CMD-SHELL"
)

var (
	defaultShell = []string{"/bin/sh", "-c"}
	account      = regexp.MustCompile(`^[\w.$@-]*(:[\w.$@-]*)?$`)
	webHost      = regexp.MustCompile(`^\w[\w.-]*(:\d+)?$`)
	signalName   = regexp.MustCompile(`^[A-Za-z0-9+-]*$`)
)

// readProgram reads the recipe keys that describe the program: its command, user, variables, health check and files.
func (c *component) readProgram() {
	defer func() { c.inProgram = false }()

	// Forget the external values of the build, because the program does not get them.
	c.outside = nil
	c.inProgram = true
	c.entrypoint, c.command = c.words(image.KeyEntrypoint), c.words(image.KeyCommand)

	p := &c.program
	p.Dir, p.User, p.StopSignal = c.value(image.KeyWorkdir), c.user(image.KeyUser), c.value(image.KeyStopSignal)
	if p.Dir != "" && !path.IsAbs(p.Dir) {
		c.fail(image.KeyWorkdir, "%q does not begin with /", p.Dir)
	}
	if !signalName.MatchString(p.StopSignal) {
		c.fail(image.KeyStopSignal, "%q is no signal, such as SIGINT", p.StopSignal)
	}

	p.TTY, p.Stdin = parsed(c, image.KeyTTY, scalar.Bool), parsed(c, image.KeyStdin, scalar.Bool)
	p.Always = c.value(image.KeyRestart) == image.RestartAlways
	c.readEnv()
	c.readHealth()
	c.readWeb()
	c.readLocalhost()

	for _, name := range c.names(image.KeyFile) {
		p.Files = append(p.Files, c.file(name))
	}

	p.Secrets = secretsIn(c.outside)
	c.private = c.private || len(c.outside) > 0
}

// parseValue parses the interpolated value of a key, and records an error as a problem. It returns the zero value if
// the value is empty.
func parsed[T any](c *component, key string, parse func(string) (T, error)) (value T) {
	text := c.value(key)
	if text == "" {
		return value
	}

	value, err := parse(text)
	if err != nil {
		c.fail(key, "%q: %w", text, err)
	}

	return value
}

// readUser returns the value of a key, and records a problem unless it is USER or USER:GROUP.
func (c *component) user(key string) string {
	user := c.value(key)
	if !account.MatchString(user) {
		c.fail(key, "%q is not USER or USER:GROUP, by name or number", user)
	}
	return user
}

// readCommand returns the words of the command in a key, or nil if the key is missing. The value is a JSON array or a
// line. A line is split after interpolation, as ShellCommand of compose-go does.
func (c *component) words(key string) []string {
	if !c.has(key) {
		return nil
	}

	words, ok := image.Array(c.spec.Values[key])
	for n := range words {
		words[n] = c.interpolate(key, words[n])
	}

	if !ok {
		var err error
		if words, err = shellwords.Parse(c.value(key)); err != nil {
			c.fail(key, "its quotes or parentheses do not match; write a JSON array, such as %s", `["sh", "-c", "..."]`)
		}
	}

	return append([]string{}, words...)
}

func (c *component) readHealth() {
	h := &c.health
	if _, ok := image.Array(c.spec.Values[image.KeyHealth]); ok {
		h.Test = append([]string{testExec}, c.words(image.KeyHealth)...)
	} else if line := c.value(image.KeyHealth); line == image.NoHealth {
		h.Test = []string{testNone}
	} else if line != "" {
		h.Test = []string{testShell, line}
	}

	for key, field := range map[string]*time.Duration{
		image.KeyHealthInterval: &h.Interval, image.KeyHealthTimeout: &h.Timeout,
		image.KeyHealthStartPeriod: &h.StartPeriod, image.KeyHealthStartInterval: &h.StartInterval,
	} {
		*field = parsed(c, key, scalar.Seconds)
		if *field < 0 {
			c.fail(key, "it is negative")
		}
	}

	h.Retries = parsed(c, image.KeyHealthRetries, func(text string) (int, error) { return number(text, 10, 30) })
}

// readWeb reads the port, path and host name at which the program serves web pages.
func (c *component) readWeb() {
	text := c.value(image.KeyWeb)
	if text == "" {
		return
	}

	port, page, err := image.ParseWeb(text)
	if err != nil {
		c.fail(image.KeyWeb, "%q %w", text, err)
	}

	// The default is the host in the address that a lab prints.
	host := cmp.Or(c.value(image.KeyWebHost), fmt.Sprint("127.0.0.1:", port))
	if !webHost.MatchString(host) {
		c.fail(image.KeyWebHost, "%q is no host name, such as shop.example.com", host)
	}

	c.program.Web = &program.Web{Port: port, Path: page, Host: host}
	c.program.Ports = append(c.program.Ports, port)
}

// readLocalhost reads the ports on the container's localhost that are forwarded to another address.
func (c *component) readLocalhost() {
	for _, item := range c.list(image.KeyLocalhost) {
		port, to, err := image.ParseForward(item)
		if err != nil {
			c.fail(image.KeyLocalhost, "%q %w", item, err)
		} else if c.program.Localhost[port] != "" || slices.Contains(c.program.Ports, port) {
			c.fail(image.KeyLocalhost, "the port %d has another use in this container", port)
		}

		if c.program.Localhost == nil {
			c.program.Localhost = map[uint16]string{}
		}

		c.program.Localhost[port] = to
	}
}

// parseUnsigned parses an unsigned number that fits into the given number of bits.
func number(text string, base, bits int) (int, error) {
	n, err := strconv.ParseUint(text, base, bits)
	return int(n), errors.Unwrap(err)
}

// readProgramFile reads the keys of a file that the program gets at the path name. The content comes from a text, a
// variable or a file of this host.
func (c *component) file(name string) program.File {
	f := program.File{Path: path.Clean(name), Owner: c.user(image.KeyFileOwner + name), Mode: 0o444}
	if c.value(image.KeyFileMode+name) != "" {
		f.Mode = uint32(parsed(c, image.KeyFileMode+name, func(text string) (int, error) { return number(text, 8, 9) }))
	}

	key := image.KeyFile + name
	if !path.IsAbs(name) {
		c.fail(key, "the path %s does not begin with /", name)
	}

	source := c.value(key)
	if text, ok := strings.CutPrefix(source, image.FromText); ok {
		f.Content = []byte(text)
	} else if variable, ok := strings.CutPrefix(source, image.FromVariable); ok {
		value, set := c.lookup(variable)
		f.Content = []byte(value)
		if !set {
			c.fail(key, "the variable %s is not set; %s", variable, c.whereToSet())
		}
	} else if file, ok := strings.CutPrefix(source, image.FromFile); ok {
		var err error
		file = c.path(file, &c.reads)
		c.private = true
		c.inputs = append(c.inputs, file)

		f.Content, err = readFile(file)
		if errors.Is(err, fs.ErrNotExist) {
			c.fail(key, "%s", c.missing(file))
		} else if err != nil {
			c.fail(key, "%w", err)
		}

		if content := strings.TrimSpace(string(f.Content)); !strings.Contains(content, "\n") {
			// A path such as /run/secrets/db shows that the content is a secret.
			c.recordExternalValue(name, content)
		}
	} else {
		c.fail(key, "begin with %s, %s or %s", image.FromFile, image.FromVariable, image.FromText)
	}

	return f
}

// s6Init is the entry point of s6-overlay, which exits unless it is process 1 (s6-overlay-suexec.c).
const s6Init = "/init"

// mergedProgram returns the program of the recipe, completed with the defaults of the image. It records a problem if
// the result cannot run.
func (c *component) mergedProgram() program.Program {
	p := c.program
	of := c.config
	p.Args = c.args()
	p.Health = c.mergedHealth()
	p.Dir = cmp.Or(p.Dir, of.Dir)
	p.User = cmp.Or(p.User, of.User)
	p.StopSignal = cmp.Or(p.StopSignal, of.StopSignal)
	c.addEnv(&p)

	if len(p.Ports) == 0 && c.runsUsualProgram() {
		for _, exposed := range of.Exposed {
			if port, err := strconv.ParseUint(strings.TrimSuffix(exposed, "/tcp"), 10, 16); err == nil {
				p.Ports = append(p.Ports, uint16(port))
			}
		}
	}

	p.Ports = slices.Compact(slices.Sorted(slices.Values(p.Ports)))
	key := image.KeyImage
	if c.build != nil {
		key = image.KeyBuild
	}

	switch {
	case c.has("run"): // The recipe has its own program.
	case len(p.Args) == 0:
		c.fail(key, "the image has no ENTRYPOINT and no CMD; set %s", image.KeyCommand)
	case p.Args[0] == s6Init:
		c.fail(key, "its entry point %s is s6-overlay, which only runs as process 1, and that is the agent here; "+
			"set %s to the program itself, or use an image without s6", s6Init, image.KeyEntrypoint)
	}

	return p
}

// addEnv adds the variables of the image and of the recipe to p. The recipe takes precedence.
func (c *component) addEnv(p *program.Program) {
	p.TextTags = maps.Clone(p.TextTags)

	env := map[string]string{}
	for _, item := range c.config.Env {
		name, value, _ := strings.Cut(item, "=")
		env[name] = value
	}
	maps.Copy(env, c.env)

	for _, name := range slices.Sorted(maps.Keys(env)) {
		if slices.Contains(p.Unset, name) {
			continue
		}

		p.Env = append(p.Env, name+"="+env[name])
		if _, isOwn := c.env[name]; !isOwn {
			p.KeepTags(name, textTags(env[name]))
		}
	}
}

// mergedArgs returns the entry point followed by the command. An entry point in the recipe drops the command of the
// image, unless that entry point has no words (merge in daemon/commit.go of moby). A single empty word means no entry
// point (mergeAndVerifyConfig in moby).
func (c *component) args() []string {
	entrypoint := c.entrypoint
	command := c.command
	if command == nil && len(entrypoint) == 0 {
		command = c.config.Cmd
	}
	if entrypoint == nil {
		entrypoint = c.config.Entrypoint
	}
	if slices.Equal(entrypoint, []string{""}) {
		entrypoint = nil
	}

	return slices.Concat(entrypoint, command)
}

// runsDefaultProgram reports whether the component runs the default program of a pulled image, so that the image's
// EXPOSE can be trusted. A built image may inherit EXPOSE from its base, and another command may be a client or a
// worker.
func (c *component) runsUsualProgram() bool {
	if c.built || (c.entrypoint != nil && !slices.Equal(c.entrypoint, c.config.Entrypoint)) {
		return false
	}
	own := c.config.Cmd
	return len(c.command) == 0 || strings.HasPrefix(c.command[0], "-") ||
		(len(own) > 0 && path.Base(c.command[0]) == path.Base(own[0]))
}

// mergedHealth returns the health check, or nil if there is none. Each field that the recipe leaves empty comes from
// the image, as in merge of moby.
func (c *component) mergedHealth() *program.Health {
	own := c.health
	of := c.config.Health

	test := own.Test
	shell := c.config.Shell
	if len(test) == 0 {
		test = of.Test
	}

	if len(test) < 2 || test[0] == testNone {
		return nil
	}

	args := test[1:]
	if test[0] == testShell {
		if len(shell) == 0 || len(own.Test) > 0 {
			shell = defaultShell
		}
		args = slices.Concat(shell, args)
	}

	return &program.Health{
		Args:          args,
		Interval:      cmp.Or(own.Interval, of.Interval, image.DefaultHealthInterval),
		Timeout:       cmp.Or(own.Timeout, of.Timeout, image.DefaultHealthTimeout),
		Retries:       cmp.Or(own.Retries, of.Retries, image.DefaultHealthRetries),
		StartPeriod:   cmp.Or(own.StartPeriod, of.StartPeriod),
		StartInterval: cmp.Or(own.StartInterval, of.StartInterval, image.DefaultHealthStartInterval),
	}
}
