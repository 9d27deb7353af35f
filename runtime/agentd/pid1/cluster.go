package pid1

import (
	"encoding/base64"
	"fmt"
	"os"
	"slices"
	"strings"
)

// The variables of a first process in a cluster. The agent does not get them.
const (
	// SettingsVariable names the user data of the agent. The variables in them are comments, see VariableLine.
	SettingsVariable = Variable + "_SETTINGS"
	// LocksVariable names a folder. Each folder in it is locked before the agent starts, and until the container ends.
	LocksVariable = Variable + "_LOCKS"
	// FillVariable is a JSON array of Volume. The process fills them and ends, without an agent.
	FillVariable = Variable + "_FILL"
)

const variableMark = "#env "

// VariableLine returns the line of a settings file that sets an environment variable.
func VariableLine(name, value string) string {
	return variableMark + base64.StdEncoding.EncodeToString([]byte(name+"="+value))
}

// loadSettings sets the variables that the agent gets from a settings file.
func loadSettings(file string) error {
	settings, err := os.ReadFile(file)
	if err != nil {
		return err
	}

	variables, err := variablesIn(string(settings))
	if err != nil {
		return fmt.Errorf("read %s: %w", file, err)
	}

	variables["ROBOCONF_AGENT_PARAMETERS"] = "file://" + file

	// In a swarm, the route to the manager leaves by a bridge whose addresses repeat on each node.
	hosts, _ := os.ReadFile("/etc/hosts") // without an address, the agent takes that of the route
	hostname, _ := os.Hostname()
	if address := addressIn(string(hosts), hostname); address != "" {
		variables["ROBOCONF_AGENT_IP_ADDRESS_OF_THE_AGENT"] = address
	}

	for name, value := range variables {
		if err := os.Setenv(name, value); err != nil {
			return fmt.Errorf("set the variable %q: %w", name, err)
		}
	}

	return nil
}

func variablesIn(settings string) (map[string]string, error) {
	variables := map[string]string{}
	for line := range strings.SplitSeq(settings, "\n") {
		if encoded, ok := strings.CutPrefix(line, variableMark); ok {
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

// addressIn returns the first address of a name in the text of /etc/hosts that is no loopback address; "" for none.
func addressIn(hosts, name string) string {
	for line := range strings.Lines(hosts) {
		f := strings.Fields(line)
		if len(f) > 1 && slices.Contains(f[1:], name) && f[0] != "::1" &&
			f[0][0] != '#' && !strings.HasPrefix(f[0], "127.") {
			return f[0]
		}
	}

	return ""
}

// Volume is a volume of an engine that does not fill new ones from the image, as Docker does.
type Volume struct {
	Folder string `json:"folder"` // of the image
	Copy   string `json:"copy"`   // on the volume; it is left alone if it exists
}
