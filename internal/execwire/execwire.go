// Package execwire is the protocol of the helper that serves roboconf exec or forward on a machine.
//
// The helper is the agent's binary. A client starts it like any command of roboconf shell, and exchanges frames with it
// over its standard input and output. Terminals, signals and disconnections therefore work the same way on every
// platform.
package execwire

import (
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"
)

// Link is the path of the link to a running agent's binary, relative to the agent's folder.
const Link = "session/roboconf"

// Program is the absolute path of Link in a container. Platforms whose agents have another folder replace it.
const Program = "/var/lib/roboconf-agent/" + Link

// Subcommand makes the program roboconf run as an agent. The program roboconf-agent ignores it before the flag of a
// helper.
const Subcommand = "__agent"

// Flag makes the agent's binary run as the helper. Its number is the version of the protocol.
const Flag = "--session-1"

// Greeting precedes the frames of the helper, because the start-up files of an SSH account may print something.
const Greeting = "roboconf-session\n"

// Mode selects what the helper does.
type Mode string

// These are the modes of the helper.
const (
	Describe  Mode = "describe"  // only sends Info
	Pipes     Mode = "pipes"     // runs the arguments as a command
	Terminal  Mode = "terminal"  // takes a Size as first argument, and runs the rest in a terminal
	Plain     Mode = "plain"     // like Pipes, with the account, folder and variables of the helper itself
	Connect   Mode = "connect"   // connects to the TCP port in the argument; 0 means Info.Port
	Multiplex Mode = "multiplex" // serves the sessions of a Mux
	Flush     Mode = "flush"     // makes servers save their data; the arguments are instances
	// Health has no frames. The helper exits with 0 if the service of its container is ready. It is the health check that
	// an engine runs, so that the real check runs only once.
	Health Mode = "health"

	// These modes have no frames either. They serve the manager in a cluster, which cannot unset the variables of
	// process 1 for a command. An older helper prints Greeting instead of their answer.
	SearchFolders   Mode = "search-folders"   // prints a JSON array with a dbscan.Result for each argument
	ListWritten     Mode = "list-written"     // prints a JSON array of the files written outside of volumes
	ReplaceSettings Mode = "replace-settings" // reads new user data, whose size is the argument
)

// Request asks for a session with an instance.
type Request struct {
	Mode Mode
	Path string
	Args []string
	// Options only apply to the modes Pipes and Terminal. An older helper refuses a request that has any.
	Options Options
}

// Command returns the command that starts the helper. Its second word is needed where the agent is the roboconf binary
// itself.
func (r Request) Command() []string {
	start := []string{Program, Subcommand, Flag}
	if r.Options.IsZero() {
		return slices.Concat(start, []string{string(r.Mode), r.Path}, r.Args)
	}

	return slices.Concat(start, []string{withOptions, r.Path}, r.Options.words(), []string{string(r.Mode)}, r.Args)
}

// IsHelper reports whether a command is the result of Request.Command.
func IsHelper(command []string) bool { return len(command) > 0 && command[0] == Program }

// IsForwarding reports whether a command starts a helper that serves roboconf forward.
func IsForwarding(command []string) bool {
	if !IsHelper(command) {
		return false
	}

	q, _ := ParseRequest(command[1:])
	return q.Mode == Connect || q.Mode == Multiplex
}

// agentScript is the name under which the shell runs the script of AsAgent.
const agentScript = "roboconf-as-agent"

// AsAgent returns the command that runs a shell script under the agent's account, even where that needs sudo.
func AsAgent(script string, args ...string) []string {
	return append([]string{"sh", "-c", script, agentScript}, args...)
}

// IsAsAgent reports whether a command is a result of AsAgent.
func IsAsAgent(command []string) bool { return len(command) > 3 && command[3] == agentScript }

// ParseRequest returns the request in the command-line arguments of an agent, and false if they contain none.
func ParseRequest(args []string) (r Request, found bool) {
	if len(args) < 4 || args[1] != Flag {
		return r, false
	}

	r = Request{Mode: Mode(args[2]), Path: args[3], Args: args[4:]}
	if options, rest := parseOptions(r.Args); r.Mode == withOptions && len(rest) > 0 {
		r = Request{Mode: Mode(rest[0]), Path: r.Path, Args: rest[1:], Options: options}
	}

	return r, true
}

// Info describes how an instance is reached.
type Info struct {
	// Port is the default port of the instance.
	Port uint16 `json:"port,omitempty"`
	// URL is the value of the instance's export "url". It may contain a password.
	URL string `json:"url,omitempty"`
	// Network is the result of the function Network in the helper.
	Network string `json:"network"`
	// ReadOnly are the folders that a one-off container cannot write to, because a database server has its files there.
	ReadOnly []string `json:"readOnly,omitempty"`
}

// Network returns a text that is equal for processes that share a loopback interface (random(4), namespaces(7)).
func Network() string {
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		name, _ := os.Hostname() // A system without this file has only one network.
		return name
	}

	namespace, _ := os.Readlink("/proc/self/ns/net") // The kernel may have no namespaces.
	return string(boot) + namespace
}

// Size encodes the size of a terminal for the protocol.
func Size(width, height int) string { return fmt.Sprint(width, " ", height) }

// Kind is the type of a frame. Frames of an unknown kind are ignored.
type Kind byte

// A client sends these frames. The end of its stream is a disconnection, which stops the program.
const (
	Input     Kind = 'i'
	InputEnd  Kind = 'z'
	Resize    Kind = 's' // the payload is a Size
	Interrupt Kind = 'c'
)

// The helper sends these frames.
const (
	Ready     Kind = 'R' // the first frame; for Describe, it has Info as JSON
	Consumed  Kind = 'A' // acknowledges an Input
	Output    Kind = 'O'
	ErrOutput Kind = 'E'
	OutputEnd Kind = 'Z'
	Exit      Kind = 'X' // the last frame: one byte for the exit code, then the packed text of a failure
)

// Window limits the number of unacknowledged Input frames. The helper can therefore always read, and sees an Interrupt
// or a disconnection even if the program reads nothing.
const Window = 64

const maxPayload = 32 << 10

// ReadFrame reads one frame: a kind, a length of two bytes, and a payload of that length.
func ReadFrame(r io.Reader) (Kind, []byte, error) {
	var head [3]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return 0, nil, err
	}

	payload := make([]byte, binary.BigEndian.Uint16(head[1:]))
	_, err := io.ReadFull(r, payload)
	return Kind(head[0]), payload, err
}

// Sender writes frames. It is safe for concurrent use.
type Sender struct {
	To io.Writer
	mu sync.Mutex
}

// Send writes a frame, or several for a long payload.
func (s *Sender) Send(kind Kind, payload []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	for {
		n := min(len(payload), maxPayload)
		_, err := s.To.Write(append([]byte{byte(kind), byte(n >> 8), byte(n)}, payload[:n]...))
		payload = payload[n:]
		if err != nil || len(payload) == 0 {
			return err
		}
	}
}

// Stream returns a writer that sends frames of one kind.
func (s *Sender) Stream(kind Kind) io.Writer { return stream{s, kind} }

type stream struct {
	sender *Sender
	kind   Kind
}

func (s stream) Write(p []byte) (int, error) { return len(p), s.sender.Send(s.kind, p) }
