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
	defaultShell      = []string{"/bin/sh", "-c"}
	userPattern       = regexp.MustCompile(`^[\w.$@-]*(:[\w.$@-]*)?$`)
	webHostPattern    = regexp.MustCompile(`^\w[\w.-]*(:\d+)?$`)
	signalNamePattern = regexp.MustCompile(`^[A-Za-z0-9+-]*$`)
)

// readProgram reads the recipe keys that describe the program: its command, user, variables, health check and files.
func (c *component) readProgram() {
	defer func() { c.readingProgram = false }()

	// Forget the external values of the build, because the program does not get them.
	c.externalValues = nil
	c.readingProgram = true
	c.entrypoint, c.command = c.readCommand(image.KeyEntrypoint), c.readCommand(image.KeyCommand)

	p := &c.program
	p.Dir, p.User, p.StopSignal = c.value(image.KeyWorkdir), c.readUser(image.KeyUser), c.value(image.KeyStopSignal)
	if p.Dir != "" && !path.IsAbs(p.Dir) {
		c.addProblem(image.KeyWorkdir, "%q does not begin with /", p.Dir)
	}
	if !signalNamePattern.MatchString(p.StopSignal) {
		c.addProblem(image.KeyStopSignal, "%q is not a signal name, such as SIGINT", p.StopSignal)
	}

	p.TTY, p.Stdin = parseValue(c, image.KeyTTY, scalar.Bool), parseValue(c, image.KeyStdin, scalar.Bool)
	p.Always = c.value(image.KeyRestart) == image.RestartAlways
	c.readEnv()
	c.readHealth()
	c.readWeb()
	c.readLocalhost()
	c.readPostStart()

	for _, name := range c.keySuffixes(image.KeyFile) {
		p.Files = append(p.Files, c.readProgramFile(name))
	}

	p.Secrets = secretsIn(c.externalValues)
	c.hasPrivateValues = c.hasPrivateValues || len(c.externalValues) > 0
}

// parseValue parses the interpolated value of a key, and records an error as a problem. It returns the zero value if
// the value is empty.
func parseValue[T any](c *component, key string, parse func(string) (T, error)) (value T) {
	text := c.value(key)
	if text == "" {
		return value
	}

	value, err := parse(text)
	if err != nil {
		c.addProblem(key, "%q: %w", text, err)
	}

	return value
}

// readUser returns the value of a key, and records a problem unless it is USER or USER:GROUP.
func (c *component) readUser(key string) string {
	user := c.value(key)
	if !userPattern.MatchString(user) {
		c.addProblem(key, "%q is not USER or USER:GROUP, by name or number", user)
	}
	return user
}

// readCommand returns the words of the command in a key, or nil if the key is missing. The value is a JSON array or a
// line. A line is split after interpolation, as ShellCommand of compose-go does.
func (c *component) readCommand(key string) []string {
	if !c.hasKey(key) {
		return nil
	}

	words, ok := image.Array(c.spec.Values[key])
	for n := range words {
		words[n] = c.interpolate(key, words[n])
	}

	if !ok {
		var err error
		if words, err = shellwords.Parse(c.value(key)); err != nil {
			c.addProblem(key, "its quotes or parentheses do not match; write a JSON array, such as %s",
				`["sh", "-c", "..."]`)
		}
	}

	return append([]string{}, words...)
}

// readHealth fills c.health with the command, the durations and the retries of the health check that the values of the
// component specify. It records invalid values as problems of the component.
func (c *component) readHealth() {
	h := &c.health
	if _, ok := image.Array(c.spec.Values[image.KeyHealth]); ok {
		h.Test = append([]string{testExec}, c.readCommand(image.KeyHealth)...)
	} else if line := c.value(image.KeyHealth); line == image.NoHealth {
		h.Test = []string{testNone}
	} else if line != "" {
		h.Test = []string{testShell, line}
	}

	for key, field := range map[string]*time.Duration{
		image.KeyHealthInterval: &h.Interval, image.KeyHealthTimeout: &h.Timeout,
		image.KeyHealthStartPeriod: &h.StartPeriod, image.KeyHealthStartInterval: &h.StartInterval,
	} {
		*field = parseValue(c, key, scalar.Seconds)
		if *field < 0 {
			c.addProblem(key, "it is negative")
		}
	}

	h.Retries = parseValue(c, image.KeyHealthRetries, func(text string) (int, error) {
		return parseUnsigned(text, 10, 30)
	})
}

// readWeb reads the port, path and host name at which the program serves web pages.
func (c *component) readWeb() {
	text := c.value(image.KeyWeb)
	if text == "" {
		return
	}

	port, page, err := image.ParseWeb(text)
	if err != nil {
		c.addProblem(image.KeyWeb, "%q %w", text, err)
	}

	// The default is the host in the address that a lab prints.
	host := cmp.Or(c.value(image.KeyWebHost), fmt.Sprint("127.0.0.1:", port))
	if !webHostPattern.MatchString(host) {
		c.addProblem(image.KeyWebHost, "%q is not a valid host name, such as shop.example.com", host)
	}

	c.program.Web = &program.Web{Port: port, Path: page, Host: host}
	c.program.Ports = append(c.program.Ports, port)
}

// readLocalhost reads the ports on the container's localhost that are forwarded to another address.
func (c *component) readLocalhost() {
	for _, item := range c.listValue(image.KeyLocalhost) {
		port, to, err := image.ParseForward(item)
		if err != nil {
			c.addProblem(image.KeyLocalhost, "%q %w", item, err)
		} else if c.program.Localhost[port] != "" || slices.Contains(c.program.Ports, port) {
			c.addProblem(image.KeyLocalhost, "port %d is already used for something else in this container", port)
		}

		if c.program.Localhost == nil {
			c.program.Localhost = map[uint16]string{}
		}

		c.program.Localhost[port] = to
	}
}

// parseUnsigned parses an unsigned number that fits into the given number of bits.
func parseUnsigned(text string, base, bits int) (int, error) {
	n, err := strconv.ParseUint(text, base, bits)
	return int(n), errors.Unwrap(err)
}

// readProgramFile reads the keys of a file that the program gets at the path name. The content comes from a text, a
// variable or a file of this host.
func (c *component) readProgramFile(name string) program.File {
	f := program.File{Path: path.Clean(name), Owner: c.readUser(image.KeyFileOwner + name), Mode: 0o444}
	if c.value(image.KeyFileMode+name) != "" {
		f.Mode = uint32(parseValue(c, image.KeyFileMode+name, func(text string) (int, error) {
			return parseUnsigned(text, 8, 9)
		}))
	}

	key := image.KeyFile + name
	if !path.IsAbs(name) {
		c.addProblem(key, "the path %s does not begin with /", name)
	}

	source := c.value(key)
	if text, ok := strings.CutPrefix(source, image.FromText); ok {
		f.Content = []byte(text)
	} else if variable, ok := strings.CutPrefix(source, image.FromVariable); ok {
		value, set := c.lookupVariable(variable)
		f.Content = []byte(value)
		if !set {
			c.addProblem(key, "the variable %s is not set; %s", variable, c.whereToSet())
		}
	} else if file, ok := strings.CutPrefix(source, image.FromFile); ok {
		var err error
		file = c.resolveReadPath(file, &c.externalReads)
		c.hasPrivateValues = true
		c.inputFiles = append(c.inputFiles, file)

		f.Content, err = readFile(file)
		if errors.Is(err, fs.ErrNotExist) {
			c.addProblem(key, "%s", c.missingFileMessage(file))
		} else if err != nil {
			c.addProblem(key, "%w", err)
		}

		if content := strings.TrimSpace(string(f.Content)); !strings.Contains(content, "\n") {
			// A path such as /run/secrets/db shows that the content is a secret.
			c.recordExternalValue(name, content)
		}
	} else {
		c.addProblem(key, "begin with %s, %s or %s", image.FromFile, image.FromVariable, image.FromText)
	}

	return f
}

// mergedProgram returns the program of the recipe, completed with the defaults of the image. It records a problem if
// the result cannot run.
func (c *component) mergedProgram() program.Program {
	p := c.program
	fromImage := c.imageConfig
	p.Args = c.mergedArgs()
	p.Health = c.mergedHealth()
	p.Dir = cmp.Or(p.Dir, fromImage.Dir)
	p.User = cmp.Or(p.User, fromImage.User)
	p.StopSignal = cmp.Or(p.StopSignal, fromImage.StopSignal)
	p.Restrictions, _ = restrictionsFor(c.droppedCapabilities(), p.User)
	p.ProcessOne = c.needsProcessOne(p.Args)
	c.addEnv(&p)

	if len(p.Ports) == 0 && c.runsDefaultProgram() {
		for _, exposed := range fromImage.Exposed {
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
	case c.hasKey("run"): // The recipe has its own program.
	case len(p.Args) == 0:
		c.addProblem(key, "the image has no ENTRYPOINT and no CMD; set %s", image.KeyCommand)
	case p.ProcessOne && c.Template.App.Graph.Policy(c.name).Job:
		c.addProblem(key, "a job cannot be process 1, because its exit code would be lost; set %s to the program itself",
			image.KeyEntrypoint)
	}

	return p
}

// addEnv adds the variables of the image and of the recipe to p. The recipe takes precedence.
func (c *component) addEnv(p *program.Program) {
	p.TextTags = maps.Clone(p.TextTags)

	env := map[string]string{}
	for _, item := range c.imageConfig.Env {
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
			p.KeepTags(name, literalTagIndexes(env[name]))
		}
	}
}

// mergedArgs returns the entry point followed by the command. An entry point in the recipe drops the command of the
// image, unless that entry point has no words (merge in daemon/commit.go of moby). A single empty word means no entry
// point (mergeAndVerifyConfig in moby).
func (c *component) mergedArgs() []string {
	entrypoint := c.entrypoint
	command := c.command
	if command == nil && len(entrypoint) == 0 {
		command = c.imageConfig.Cmd
	}
	if entrypoint == nil {
		entrypoint = c.imageConfig.Entrypoint
	}
	if slices.Equal(entrypoint, []string{""}) {
		entrypoint = nil
	}

	return slices.Concat(entrypoint, command)
}

// runsDefaultProgram reports whether the component runs the default program of a pulled image, so that the image's
// EXPOSE can be trusted. A built image may inherit EXPOSE from its base, and another command may be a client or a
// worker.
func (c *component) runsDefaultProgram() bool {
	if c.built || (c.entrypoint != nil && !slices.Equal(c.entrypoint, c.imageConfig.Entrypoint)) {
		return false
	}
	imageCommand := c.imageConfig.Cmd
	return len(c.command) == 0 || strings.HasPrefix(c.command[0], "-") ||
		(len(imageCommand) > 0 && path.Base(c.command[0]) == path.Base(imageCommand[0]))
}

// mergedHealth returns the health check, or nil if there is none. Each field that the recipe leaves empty comes from
// the image, as in merge of moby.
func (c *component) mergedHealth() *program.Health {
	fromRecipe := c.health
	fromImage := c.imageConfig.Health

	test := fromRecipe.Test
	shell := c.imageConfig.Shell
	if len(test) == 0 {
		test = fromImage.Test
	}

	if len(test) < 2 || test[0] == testNone {
		return nil
	}

	args := test[1:]
	if test[0] == testShell {
		if len(shell) == 0 || len(fromRecipe.Test) > 0 {
			shell = defaultShell
		}
		args = slices.Concat(shell, args)
	}

	return &program.Health{
		Args:          args,
		Interval:      cmp.Or(fromRecipe.Interval, fromImage.Interval, image.DefaultHealthInterval),
		Timeout:       cmp.Or(fromRecipe.Timeout, fromImage.Timeout, image.DefaultHealthTimeout),
		Retries:       cmp.Or(fromRecipe.Retries, fromImage.Retries, image.DefaultHealthRetries),
		StartPeriod:   cmp.Or(fromRecipe.StartPeriod, fromImage.StartPeriod),
		StartInterval: cmp.Or(fromRecipe.StartInterval, fromImage.StartInterval, image.DefaultHealthStartInterval),
	}
}
