// Package program describes how the agent runs the program of a container image.
//
// The description is made with the plan, from the image and the keys of its recipe. The machine gets it in a variable,
// so that another description is another machine.
package program

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

// LabVariable is true on the machines of a lab, unless the model sets it.
const LabVariable = "ROBOCONF_LAB"

// VariablePrefix begins the name of Variable.
const VariablePrefix = "ROBOCONF_PROGRAM_"

// Variable returns the variable of a machine that has the program of a component, see Encode.
func Variable(component string) string { return fmt.Sprintf("%s%X", VariablePrefix, component) }

// PeersVariable is the variable of a machine with the names of the machines that are created with it, separated by
// commas.
const PeersVariable = "ROBOCONF_PEERS"

// MaxEncoded limits the value of Variable, because Linux allows 128 KiB for one (MAX_ARG_STRLEN in execve(2)).
const MaxEncoded = 120 << 10

// Program is the command of an image with all that it gets. Fields are only ever added.
type Program struct {
	// Args are the entry point and the command. The first one is searched in the PATH of Env.
	Args []string `json:"args,omitempty"`
	// Env has the variables of the image and of the recipe as NAME=VALUE. In a value, {{name}} stands for a variable of
	// the instance, if it has that one.
	Env []string `json:"env,omitempty"`
	// TextTags has the {{name}} in Env that are text: by the name of the variable, their indexes among its tags.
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
	// Ports are the TCP ports that it should listen on. Without Health, it is ready when one of them accepts
	// connections.
	Ports []uint16 `json:"ports,omitempty"`
	Files []File   `json:"files,omitempty"`
	Web   *Web     `json:"web,omitempty"`
	// Localhost has the HOST:PORT to which the agent relays a port of the loopback addresses.
	Localhost map[uint16]string `json:"localhost,omitempty"`

	Configured map[string]string `json:"-"` // see Configure
}

// Web says how a program should serve HTTP. The agent relays the port to where the program really listens.
type Web struct {
	Port uint16 `json:"port"`
	// Path and Host are those of the request whose answer shows that the program is ready, unless it has another check.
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

// File is written before the program starts: a secret or a config of Compose.
type File struct {
	Path    string `json:"path"`
	Content []byte `json:"content"`
	Owner   string `json:"owner,omitempty"` // like Program.User
	Mode    uint32 `json:"mode"`
}

// Encode returns the value of Variable for a program. It has no character with a meaning in properties.
func Encode(p Program) (string, error) {
	text, err := json.Marshal(p)
	if err != nil {
		return "", err
	}

	if size := base64.StdEncoding.EncodedLen(len(text)); size > MaxEncoded {
		return "", i18n.Errorf("its variables and files take %d KiB, and the limit is %d; mount large files instead",
			size>>10, MaxEncoded>>10)
	}

	return base64.StdEncoding.EncodeToString(text), nil
}

// Decode reverses Encode.
func Decode(value string) (p Program, err error) {
	text, err := base64.StdEncoding.DecodeString(value)
	if err == nil {
		err = json.Unmarshal(text, &p)
	}

	if err != nil {
		return Program{}, i18n.Errorf("read the description of the program: %w", err)
	}

	return p, nil
}
