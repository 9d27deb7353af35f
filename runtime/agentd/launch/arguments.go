package launch

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/runtime/target/userdata"
)

// arguments are the command-line arguments of the program.
type arguments struct {
	values               values
	help, version, print bool
}

// parseArguments parses the arguments of the program, which have the forms --NAME=VALUE and --NAME VALUE.
func (p *Program) parseArguments() (a arguments, err error) {
	a.values = values{}
	for k := 0; k < len(p.Args); k++ {
		name, dashed := strings.CutPrefix(p.Args[k], "--")
		if !dashed {
			return a, fmt.Errorf("%q is not an option; --help lists all options", p.Args[k])
		}

		switch name {
		case "help":
			a.help = true
			continue
		case "version":
			a.version = true
			continue
		case "print-config":
			a.print = true
			continue
		}

		name, value, joined := strings.Cut(name, "=")
		s, ok := findSetting(name)
		switch {
		case !ok:
			return a, fmt.Errorf("unknown option --%s; --help lists all options", name)
		case s.secret:
			return a, fmt.Errorf("--%s: all users of the machine can read arguments; use %s, a file or user data "+
				"instead", name, envName(name))
		case !joined && k+1 == len(p.Args):
			return a, errors.New("--" + name + " needs a value")
		case !joined:
			k++
			value = p.Args[k]
		}

		a.values[name] = value
	}

	return a, nil
}

// printUsage prints the help text with all settings.
func (p *Program) printUsage(w io.Writer) {
	fmt.Fprint(w, "roboconf-agent deploys and runs the parts of an application on one machine.\n\n"+
		"Each setting can be given as --NAME VALUE, ROBOCONF_AGENT_NAME,\nNAME = VALUE in a file or agent.NAME = VALUE in user data:\n\n")

	for _, s := range allSettings() {
		fmt.Fprintf(w, "  %-36s %s", s.name, s.help)
		if s.defaultValue != "" {
			fmt.Fprintf(w, " (%s)", s.defaultValue)
		}
		fmt.Fprintln(w)
	}

	fmt.Fprint(w,
		"\n  --print-config   print the resulting settings, without secrets\n  --version        print the version\n\n"+
			"SIGTERM finishes the current recipe, then ends the agent. SIGHUP reloads the settings.\n"+
			"Exit codes: 0 ended on request, 1 error, 2 invalid settings.\n")
}

// print prints the resulting settings in the form of a settings file, with masked secrets.
func (r *resolvedSettings) print(w io.Writer) {
	shown := r.data
	for _, secret := range []*string{&shown.Broker.Password, &shown.Broker.Key} {
		if *secret != "" {
			*secret = "••••"
		}
	}

	if strings.Contains(shown.Broker.Cert, "PRIVATE KEY") {
		shown.Broker.Cert = "••••"
	}

	shown.Agent = nil
	var lines []string
	for _, name := range slices.Sorted(maps.Keys(r.values)) {
		if s, ok := findSetting(name); ok && s.key == "" && r.values[name] != "" {
			lines = append(lines, name+" = "+r.values[name])
		}
	}

	if r.values["ip-address-of-the-agent"] == "" {
		lines = append(lines, "ip-address-of-the-agent = "+r.config.Address)
	}

	slices.Sort(lines)
	for line := range strings.Lines(userdata.Format(shown)) {
		if strings.HasPrefix(line, userdata.Embedded) {
			name, _, _ := strings.Cut(line, " = ")
			line = name + " = (embedded)\n"
		}
		lines = append(lines, strings.TrimSuffix(line, "\n"))
	}

	fmt.Fprintln(w, strings.Join(lines, "\n"))
}
