package ssh

import (
	"bytes"
	"context"
	"crypto/sha256"
	_ "embed"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/linuxbin"
	"github.com/roboconf/workbench/runtime/target"
)

// machineScript is the script that the handler runs on hosts. Its first argument is a command, such as "status".
//
//go:embed machine.sh
var machineScript string

// hostState is what a host reports about itself.
type hostState struct {
	processor      string // the output of uname -m
	address        string // the address at which its SSH server was reached
	announced      string // the address that the target gave to its agent
	identity       string // the same for all addresses of a host
	expired        bool   // another machine may replace the lease
	missingProgram string // a required program that is missing
	leased         bool
	lease                      // identifies its machine
	agent          string      // "", "running" or "stopped"
	reason         string      // the last line that a stopped agent printed
	storedAgents   []string    // digests of the agents that are stored there
	otherMachine   bool        // the command was for another machine
	failed         bool        // the program of the command "run" failed
	term           target.Term // the highest term that its machine has seen
	superseded     bool        // the command had a lower term
	volumes        []Volume
	lost           bool // its machine was given up; only set by runReadOnly
	probeFacts          // only set by the command "probe"
}

// lease is the record on a host that says which machine it serves.
type lease struct {
	target.Key
	Origin target.Origin
}

// runCommand runs a command of machineScript on a host, and returns the state that the host reports.
func (h *Handler) runCommand(
	ctx context.Context, s settings, to host, in io.Reader, command string, arguments ...string,
) (hostState, error) {
	h.beforeStep(command)

	c, err := h.connect(ctx, s, to)
	if err != nil {
		return hostState{}, err
	}

	if command == "status" {
		if err := c.checkPassword(ctx, s.password); err != nil {
			return hostState{}, i18n.Errorf("%s on %s: %w", command, to.ID(), err)
		}

		if text, _ := c.queryStatus(ctx, s); text != "" { // otherwise a new session reports the error
			if st, err := parseStateOf(to, text); !errors.Is(err, ErrHidden) {
				return st, err
			}
			c.closeStatusShell(ctx) // the account may have got sudo since
		}
	}

	term := fmt.Sprintf("term=%d\n", h.Term)
	if s.foreign {
		term = "term=\n"
	}

	text, err := c.runScript(ctx, s, in, term+machineScript, command, arguments...)

	if command == "take" || command == "end" { // the lease decides which account runs the script
		c.closeStatusShell(ctx)
	}

	var st hostState
	if err == nil {
		st, err = parseStateOf(to, text)
	}
	if st.superseded && command != "claim" {
		err = target.ErrSuperseded
	}

	if err != nil {
		return hostState{}, i18n.Errorf("%s on %s: %w", command, to.ID(), err)
	}

	return st, nil
}

// ErrHidden means that the machine on a host cannot be seen. Such a machine must not be treated as absent.
var ErrHidden = i18n.Errorf("it has a machine of root, and the account has no sudo")

// outputMark is the first line that the script prints.
const outputMark = "roboconf-output\n"

// parseStateOf is like parseState, and also gives the volumes the current name of their host.
func parseStateOf(on host, text string) (hostState, error) {
	st, err := parseState(text)
	for i := range st.volumes {
		st.volumes[i].Host = on.ID()
	}
	return st, err
}

// parseState parses the name=value lines that the script on a host prints, and ignores any output before outputMark. It
// returns ErrHidden if the script has printed "hidden".
func parseState(text string) (st hostState, err error) {
	if _, own, marked := strings.Cut(text, outputMark); marked {
		text = own
	}

	for line := range strings.Lines(text) {
		name, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "=")
		switch name {
		case "processor":
			st.processor = value

		case "address":
			st.address = value

		case "given":
			st.announced = value

		case "identity":
			st.identity = value

		case "expired":
			st.expired = true

		case "hidden":
			return st, ErrHidden

		case "lacks":
			st.missingProgram = value

		case "lease":
			st.leased = true
			if err := json.Unmarshal([]byte(value), &st.lease); err != nil {
				return st, i18n.Errorf("read the lease: %w", err)
			}

		case "volume":
			v, err := parseVolume(value)
			if err != nil {
				return st, err
			}
			st.volumes = append(st.volumes, v)

		case "agent":
			st.agent = value

		case "reason":
			st.reason = value

		case "has":
			st.storedAgents = append(st.storedAgents, value)

		case "term":
			if _, err := fmt.Sscan(value, &st.term); err != nil {
				return st, i18n.Errorf("read the term: %w", err)
			}

		case "superseded":
			st.superseded = true

		case "other":
			st.otherMachine = true

		case "failed":
			st.failed = true

		default:
			st.probeFacts.parseLine(name, value)
		}
	}

	return st, nil
}

// hostAnswer is the result of querying one host.
type hostAnswer struct {
	state hostState
	err   error
}

// isSilent reports whether the host did not answer. It may answer later, unlike a host that refuses this account.
func (answer hostAnswer) isSilent() bool {
	class := target.ClassOf(classifyError("", target.Spec{}, answer.err))
	return class == target.Unavailable || class == target.Timeout
}

// maxParallelHosts is how many hosts are queried at a time.
const maxParallelHosts = 16

// scan is one query of all hosts, which several callers share.
type scan struct {
	answers []hostAnswer
	done    chan struct{} // closed when the answers are there
}

// scanHosts returns the state of every host, in the order of the hosts. The answers are never older than the call.
// Callers that wait for the same hosts share the answers, because otherwise n machines would query n hosts n times.
func (h *Handler) scanHosts(ctx context.Context, s settings) []hostAnswer {
	key := fmt.Sprint(s.hosts, s.user, s.keyFile, digestOf([]byte(s.password)))

	h.mu.Lock()
	next := h.pendingScans[key]
	if next == nil { // no scan is pending
		next = &scan{done: make(chan struct{})}
		h.pendingScans[key] = next

		turn := h.scanLocks[key]
		if turn == nil {
			turn = new(sync.Mutex)
			h.scanLocks[key] = turn
		}

		go func() {
			turn.Lock()
			defer turn.Unlock()

			h.mu.Lock()
			delete(h.pendingScans, key) // later callers need later answers
			h.mu.Unlock()

			next.answers = forEachHost(s.hosts, func(to host) hostAnswer {
				return h.runReadOnly(context.WithoutCancel(ctx), s, to, "status")
			})
			close(next.done)
		}()
	}

	h.mu.Unlock()

	select {
	case <-next.done:
		return next.answers
	case <-ctx.Done():
		return slices.Repeat([]hostAnswer{{err: ctx.Err()}}, len(s.hosts))
	}
}

// silentTimeout is how long a host has to answer if it did not answer the last time.
const silentTimeout = 2 * time.Second

// runReadOnly runs a read-only command on a host. A silent host must not delay every new machine, so it is not waited
// for much longer than other hosts need. Its connection is opened in the background, so that a slow host is used from
// the next time on.
func (h *Handler) runReadOnly(
	ctx context.Context, s settings, to host, command string, arguments ...string,
) (f hostAnswer) {
	h.mu.Lock()
	limit := dialTimeout
	if h.silent[to.Address()] {
		limit = silentTimeout
	}
	h.mu.Unlock()

	answer := make(chan hostAnswer, 1)
	go func() {
		st, err := h.runCommand(ctx, s, to, nil, command, arguments...)
		_, st.lost = h.findLost(to.ID(), st.lease)
		answer <- hostAnswer{st, err}
	}()

	select {
	case f = <-answer:
	case <-time.After(limit):
		f.err = i18n.Errorf("ask %s: no answer within %s: %w", to.ID(), limit, context.DeadlineExceeded)
	}

	h.mu.Lock()
	defer h.mu.Unlock()

	h.silent[to.Address()] = f.isSilent()
	return f
}

// forEachHost calls do for many hosts concurrently, and returns the results in the order of the hosts.
func forEachHost[T any](hosts []host, do func(host) T) []T {
	results := make([]T, len(hosts))
	slots := make(chan struct{}, maxParallelHosts)
	var work sync.WaitGroup
	for i, to := range hosts {
		work.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			results[i] = do(to)
		})
	}

	work.Wait()
	return results
}

// errNoProgram means that there is no agent for the CPU architecture of a host.
var errNoProgram = i18n.Errorf("there is no agent for its CPU architecture")

// loadAgent returns the agent executable for a CPU architecture, with its digest.
func (h *Handler) loadAgent(ctx context.Context, s settings, processor string) (agentProgram, error) {
	name := linuxbin.Processor(processor)
	path := s.agents[name]
	args := s.args
	if path == "" && name == ownProcessor {
		path = s.agent
	}

	if path == "" && name != "" && h.FindAgent != nil {
		command, err := h.FindAgent(ctx, name)
		if err != nil {
			return agentProgram{}, i18n.Errorf("%w: %w", errNoProgram, err)
		}
		path = command[0]
		args = command[1:]
	}

	if path == "" {
		return agentProgram{}, i18n.Errorf("%w, %s; set embedded.agent.%s", errNoProgram, processor, name)
	}

	text, err := ReadAgent(path)
	if err != nil {
		return agentProgram{}, err
	}

	return agentProgram{text, digestOf(text), args}, nil
}

// digestOf returns what sha256sum prints for a text.
func digestOf(text []byte) string {
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:])
}

// ReadAgent reads the executable of an agent. It refuses any other file, because the file is copied to other hosts, and
// another person may have chosen its path.
func ReadAgent(path string) ([]byte, error) {
	text, err := os.ReadFile(expandHome(path))
	if err != nil {
		return nil, i18n.Errorf("read the agent: %w", err)
	}
	if !bytes.HasPrefix(text, []byte("\x7fELF")) && !bytes.HasPrefix(text, []byte("#!")) {
		return nil, i18n.Errorf("read the agent: %s is no program for Linux", path)
	}

	return text, nil
}

type agentProgram struct {
	text   []byte
	digest string
	args   []string
}

func (p agentProgram) reader() io.Reader { return bytes.NewReader(p.text) }
