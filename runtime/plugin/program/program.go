// Package program describes how the agent runs the program of a container image.
//
// The description is made with the plan, from the image and the keys of its recipe. The machine gets it in a variable,
// so that a changed description replaces the machine.
package program

import (
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/confine"
)

// LabVariable names the variable that is true on the machines of a lab, unless the model sets it.
const LabVariable = "ROBOCONF_LAB"

// VariablePrefix begins the names that Variable returns.
const VariablePrefix = "ROBOCONF_PROGRAM_"

// Variable returns the name of the machine's variable that holds the program of a component. See Encode.
func Variable(component string) string { return fmt.Sprintf("%s%X", VariablePrefix, component) }

// ComponentOf is the inverse of Variable. It returns "" for any other variable.
func ComponentOf(variable string) string {
	encoded, isProgram := strings.CutPrefix(variable, VariablePrefix)
	component, err := hex.DecodeString(encoded)
	if !isProgram || err != nil {
		return ""
	}

	return string(component)
}

// PeersVariable names the variable of a machine that lists the machines that are created with it, separated by commas.
const PeersVariable = "ROBOCONF_PEERS"

// SucceedsVariable names the variable of a successor that holds the path of the machine that it will become. See
// model.DockerSuccessor.
const SucceedsVariable = "ROBOCONF_SUCCEEDS"

// WritableVariable names the variable of a machine that holds the value of image.LabelWritable, because the engine of a
// cluster does not show the labels of an image.
const WritableVariable = "ROBOCONF_WRITABLE"

// OptionalPortsVariable names the variable of a machine that is true if its program may leave its ports closed.
const OptionalPortsVariable = "ROBOCONF_OPTIONAL_PORTS"

// MaxEncoded limits the size of an encoded program, because Linux allows 128 KiB for one variable (MAX_ARG_STRLEN in
// execve(2)).
const MaxEncoded = 120 << 10

// Program is the command of an image with its environment, its files and its other settings. Fields are only ever
// added.
type Program struct {
	// Args are the entry point and the command. The first one is searched in the PATH of Env.
	Args []string `json:"args,omitempty"`
	// Env has the variables of the image and of the recipe as NAME=VALUE. In a value, {{name}} stands for a variable of
	// the instance, if the instance has that variable.
	Env []string `json:"env,omitempty"`
	// TextTags marks the {{name}} tags in Env that are literal text. It maps the name of a variable to the indexes of
	// these tags among all tags of its value.
	TextTags map[string][]int `json:"textTags,omitempty"`
	// Unset are variables of the image that the program does not get.
	Unset []string `json:"unset,omitempty"`
	// Secrets are values that are masked in the output.
	Secrets    []string `json:"secrets,omitempty"`
	Dir        string   `json:"dir,omitempty"`  // "" for the root; it is created if it is missing
	User       string   `json:"user,omitempty"` // USER[:GROUP], by name or number; "" for root
	StopSignal string   `json:"stopSignal,omitempty"`
	TTY        bool     `json:"tty,omitempty"`
	Stdin      bool     `json:"stdin,omitempty"`  // its input stays open
	Always     bool     `json:"always,omitempty"` // exit code 0 is a failure too
	Health     *Health  `json:"health,omitempty"`
	// Ports are the TCP ports that the program should listen on. Without Health, the program is ready when one of them
	// accepts connections.
	Ports []uint16 `json:"ports,omitempty"`
	Files []File   `json:"files,omitempty"`
	Web   *Web     `json:"web,omitempty"`
	// Localhost maps a port of the loopback addresses to the HOST:PORT to which the agent relays it.
	Localhost map[uint16]string `json:"localhost,omitempty"`
	// Restrictions apply to the program, to its health check, and to the commands that run beside it.
	Restrictions confine.Restrictions `json:"restrictions,omitzero"`
	// ProcessOne means that the program is process 1, so that its container stops when it exits.
	ProcessOne bool `json:"processOne,omitempty"`
	// PostStart runs after each start of the program.
	PostStart []Hook `json:"postStart,omitempty"`

	Configured map[string]string `json:"-"` // see Configure
}

// Hook is a command that runs beside a program. Empty fields have the values of the program.
type Hook struct {
	Args []string `json:"args"`
	User string   `json:"user,omitempty"`
	Dir  string   `json:"dir,omitempty"`
	Env  []string `json:"env,omitempty"` // more variables, as NAME=VALUE
}

// strictPrefix begins an encoded program that an earlier agent must not run, because it would ignore some fields. It
// is not base64, so such an agent refuses the program.
const strictPrefix = "2-"

// TrustedProxiesVariable names the variable with the address from which the proxy of one server calls a machine.
const TrustedProxiesVariable = "ROBOCONF_TRUSTED_PROXIES"

// OutputVariable names the variable of a machine whose agent copies the output of the program to its own standard
// output, which is the log of the container.
const OutputVariable = "ROBOCONF_COPY_OUTPUT"

// Web says how a program should serve HTTP. The agent relays the port to where the program really listens.
type Web struct {
	Port uint16 `json:"port"`
	// Path and Host describe the request whose response shows that the program is ready, unless the program has another
	// check.
	Path string `json:"path"`
	Host string `json:"host"`
}

// Health is a health check, with the meaning that it has in a Dockerfile. All defaults are filled in.
type Health struct {
	Args          []string      `json:"args"` // with the shell, if it needs one
	Interval      time.Duration `json:"interval"`
	Timeout       time.Duration `json:"timeout"`
	Retries       int           `json:"retries"`
	StartPeriod   time.Duration `json:"startPeriod,omitempty"`
	StartInterval time.Duration `json:"startInterval"`
}

// File is a secret or a config of Compose, which is written before the program starts.
type File struct {
	Path    string `json:"path"`
	Content []byte `json:"content"`
	Owner   string `json:"owner,omitempty"` // like Program.User
	Mode    uint32 `json:"mode"`
}

// Encode encodes a program as the value of the variable that Variable names. The result has no character with a special
// meaning in properties files.
func Encode(p Program) (string, error) {
	text, err := json.Marshal(p)
	if err != nil {
		return "", err
	}

	if size := base64.StdEncoding.EncodedLen(len(text)); size > MaxEncoded {
		return "", i18n.Errorf("its variables and files take %d KiB, and the limit is %d; mount large files instead",
			size>>10, MaxEncoded>>10)
	}

	encoded := base64.StdEncoding.EncodeToString(text)
	if p.Restrictions != (confine.Restrictions{}) || p.ProcessOne || len(p.PostStart) > 0 {
		encoded = strictPrefix + encoded
	}

	return encoded, nil
}

// Decode reverses Encode.
func Decode(value string) (p Program, err error) {
	text, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(value, strictPrefix))
	if err == nil {
		err = json.Unmarshal(text, &p)
	}

	if err != nil {
		return Program{}, i18n.Errorf("read the description of the program: %w", err)
	}

	return p, nil
}
