package pid1

import (
	"encoding/base64"
	"fmt"
	"os"
	"slices"
	"strings"
)

// These variables configure the first process of a container in a cluster. The agent does not get them.
const (
	// SettingsVariable names the file with the user data of the agent. Environment variables are stored in it as
	// comments; see VariableLine.
	SettingsVariable = Variable + "_SETTINGS"
	// LocksVariable names a folder. Each folder in it is locked before the agent starts, and stays locked until the
	// container stops.
	LocksVariable = Variable + "_LOCKS"
	// FillVariable holds a JSON array of Volume. The process fills these volumes and exits without starting an agent.
	FillVariable = Variable + "_FILL"
)

const variableLinePrefix = "#env "

// VariableLine returns the line of a settings file that sets an environment variable.
func VariableLine(name, value string) string {
	return variableLinePrefix + base64.StdEncoding.EncodeToString([]byte(name+"="+value))
}

// loadSettings sets the variables that the agent gets from a settings file.
func loadSettings(file string) error {
	settings, err := os.ReadFile(file)
	if err != nil {
		return err
	}

	variables, err := parseVariables(string(settings))
	if err != nil {
		return fmt.Errorf("read %s: %w", file, err)
	}

	variables["ROBOCONF_AGENT_PARAMETERS"] = "file://" + linkSettings(file)

	// In a swarm, the route to the manager leaves by a bridge whose addresses repeat on each node.
	hosts, _ := os.ReadFile("/etc/hosts") // without an address, the agent uses the address of the route
	hostname, _ := os.Hostname()
	if address := findHostAddress(string(hosts), hostname); address != "" {
		variables["ROBOCONF_AGENT_IP_ADDRESS_OF_THE_AGENT"] = address
	}

	for name, value := range variables {
		if err := os.Setenv(name, value); err != nil {
			return fmt.Errorf("set the variable %q: %w", name, err)
		}
	}

	return nil
}

func parseVariables(settings string) (map[string]string, error) {
	variables := map[string]string{}
	for line := range strings.SplitSeq(settings, "\n") {
		if encoded, ok := strings.CutPrefix(line, variableLinePrefix); ok {
			text, err := base64.StdEncoding.DecodeString(encoded)
			if err != nil {
				return nil, err
			}
			name, value, _ := strings.Cut(string(text), "=")
			variables[name] = value
		}
	}

	return variables, nil
}

// findHostAddress returns the first address of a name in the text of /etc/hosts that is not a loopback address, or "".
func findHostAddress(hosts, name string) string {
	for line := range strings.Lines(hosts) {
		f := strings.Fields(line)
		if len(f) > 1 && slices.Contains(f[1:], name) && f[0] != "::1" &&
			f[0][0] != '#' && !strings.HasPrefix(f[0], "127.") {
			return f[0]
		}
	}

	return ""
}

// Volume is a volume that must be filled from the image, because its engine does not do that for new volumes as Docker
// does.
type Volume struct {
	Folder string `json:"folder"` // the folder in the image; "" to copy nothing
	Copy   string `json:"copy"`   // the path on the volume; it is left alone if it has files
}
