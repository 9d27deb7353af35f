// Package execwire is the protocol of the helper that serves roboconf exec or forward on a machine.
//
// The helper is the program of the agent. A client starts it like any command of roboconf shell, and exchanges frames
// with it on its input and output. So terminals, signals and disconnections work alike on every platform.
package execwire

import (
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"
)

// Link is where a running agent links to its program, within its folder.
const Link = "session/roboconf"

// Program is Link in a container. Platforms whose agents have another folder replace it.
const Program = "/var/lib/roboconf-agent/" + Link

// Flag makes the program of an agent the helper. Its number is the version of the protocol.
const Flag = "--session-1"

// Greeting precedes the frames of the helper, because the start-up files of an SSH account may print something.
const Greeting = "roboconf-session\n"

// Mode is what the helper does.
type Mode string

// The modes.
const (
	Describe  Mode = "describe"  // it only sends Info
	Pipes     Mode = "pipes"     // it runs the arguments
	Terminal  Mode = "terminal"  // the first argument is a Size; it runs the others in a terminal
	Connect   Mode = "connect"   // it connects to the TCP port in the argument; 0 stands for Info.Port
	Multiplex Mode = "multiplex" // it serves the sessions of a Mux
	Flush     Mode = "flush"     // it makes the servers of a machine save; the arguments are its instances
)

// Request asks for a session with an instance.
type Request struct {
	Mode Mode
	Path string
	Args []string
}

// Command returns the command of the helper. Its second word is for agents that are the program roboconf.
func (r Request) Command() []string {
	return slices.Concat([]string{Program, "__agent", Flag, string(r.Mode), r.Path}, r.Args)
}

// IsHelper reports whether a command is that of a Request.
func IsHelper(command []string) bool { return len(command) > 0 && command[0] == Program }

// agentScript is the name under which the shell runs the script of AsAgent.
const agentScript = "roboconf-as-agent"

// AsAgent returns the command that runs a shell script with the account of the agent, also where that needs sudo.
func AsAgent(script string, args ...string) []string {
	return append([]string{"sh", "-c", script, agentScript}, args...)
}

// IsAsAgent reports whether a command is a result of AsAgent.
func IsAsAgent(command []string) bool { return len(command) > 3 && command[3] == agentScript }

// ParseRequest returns the request in the arguments of an agent's program.
func ParseRequest(args []string) (r Request, found bool) {
	if len(args) < 4 || args[1] != Flag {
		return r, false
	}
	return Request{Mode(args[2]), args[3], args[4:]}, true
}

// Info describes how an instance is reached.
type Info struct {
	Port    uint16 `json:"port,omitempty"` // its usual one
	URL     string `json:"url,omitempty"`  // its export url, which may have a password
	Network string `json:"network"`        // Network of the helper
}

// Network returns a text that is equal for processes with the same loopback interface (random(4), namespaces(7)).
func Network() string {
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		name, _ := os.Hostname() // such a system has one network
		return name
	}

	namespace, _ := os.Readlink("/proc/self/ns/net") // a kernel may have none
	return string(boot) + namespace
}

// Size returns the size of a terminal as it is sent.
func Size(width, height int) string { return fmt.Sprint(width, " ", height) }

// Kind is the type of a frame. Unknown ones are ignored.
type Kind byte

// The frames of a client. The end of its stream is a disconnection, which ends the program.
const (
	Input     Kind = 'i'
	InputEnd  Kind = 'z'
	Resize    Kind = 's' // with a Size
	Interrupt Kind = 'c'
)

// The frames of the helper.
const (
	Ready     Kind = 'R' // the first one; for Describe with Info as JSON
	Consumed  Kind = 'A' // answers an Input
	Output    Kind = 'O'
	ErrOutput Kind = 'E'
	OutputEnd Kind = 'Z'
	Exit      Kind = 'X' // the last one, with a byte for the exit code, and the packed text of a failure
)

// Window limits the Input frames without an answer. So the helper can always read, and sees an Interrupt or a
// disconnection even if the program reads nothing.
const Window = 64

const maxPayload = 32 << 10

// ReadFrame reads a kind, a length of two bytes, and that many bytes.
func ReadFrame(r io.Reader) (Kind, []byte, error) {
	var head [3]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return 0, nil, err
	}

	payload := make([]byte, binary.BigEndian.Uint16(head[1:]))
	_, err := io.ReadFull(r, payload)
	return Kind(head[0]), payload, err
}

// Sender writes frames for several goroutines.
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
