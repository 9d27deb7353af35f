package local

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"hash/fnv"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/runtime/target"
)

// The names of other entries in the root folder of the machines.
const (
	draftFolder     = ".new"       // a machine that is being written, protected by the lock of the root
	garbagePrefix   = ".gone-"     // prefix of a machine that is being removed
	addressesFolder = ".addresses" // files that name the owner of each address
)

// nameLimit is the maximum length of a folder name.
const nameLimit = 60

func (s settings) folder(k target.Key) folder {
	return folder(filepath.Join(s.root, k.Name(nameLimit)))
}

// Create writes the folder with its labels first, then starts the agent (TG-120). An existing machine is returned
// unchanged.
func (h *Handler) Create(ctx context.Context, s target.Spec) (target.Machine, error) {
	m, err := h.create(ctx, s)
	return m, classifyError("create the machine", s, err)
}

// create creates the folder of a machine if it is missing, starts the agent if it has never been started, and returns
// the state of the machine. It returns an error that allows a retry while the machine is being destroyed.
func (h *Handler) create(ctx context.Context, s target.Spec) (target.Machine, error) {
	none := target.Machine{Key: s.Key}

	config, r := h.readSettings(s.Properties)
	if err := r.Err("create the machine", s.Key.Scope); err != nil {
		return none, err
	}

	if s.Key.App == "" || !strings.HasPrefix(s.Key.Scope, "/") {
		return none, &target.Error{
			Op:     i18n.Key("create the machine"),
			Target: Name,
			Scope:  s.Key.Scope,
			Class:  target.Invalid,
			Err:    i18n.Errorf("%s is not a valid key of a machine", s.Key),
		}
	}

	agent, err := resolveProgram(config.agent)
	if err != nil {
		return none, err
	}

	config.agent = agent
	f := config.folder(s.Key)
	if !f.exists() {
		if err := h.createFolder(ctx, config, s, f); err != nil {
			return none, err
		}
	}

	unlock, err := lockFolder(ctx, string(f))
	if err != nil {
		return none, err
	}
	defer unlock()

	rec, err := f.ownRecord(s.Key)
	if err != nil {
		return none, err
	}

	if f.isDestroying() {
		return none, &target.Error{
			Op:     i18n.Key("create the machine"),
			Target: Name,
			Scope:  s.Key.Scope,
			Class:  target.Conflict,
			Retry:  true,
			Err:    i18n.Errorf("it is being destroyed"),
			Fix:    "wait until it is gone",
		}
	}

	if last, err := f.readRunState(); err != nil {
		return none, err
	} else if last.Starts == nil {
		if err := h.startAgent(f, rec, last, s); err != nil {
			return none, err
		}
	}

	return h.readState(f, rec)
}

// ownRecord reads the record of a machine and checks that it belongs to the key, because the 8 hash characters in the
// folder name could collide.
func (f folder) ownRecord(k target.Key) (record, error) {
	rec, err := f.readRecord()
	if err == nil && rec.Key != k {
		err = &target.Error{
			Op:     i18n.Key("inspect the machine"),
			Target: Name,
			Scope:  k.Scope,
			Class:  target.Conflict,
			Err:    i18n.Errorf("%s belongs to %s", f, rec.Key),
			Fix:    "use another folder with the property dir",
		}
	}

	return rec, err
}

// createFolder creates the folder of a machine atomically. Another process may have created it meanwhile.
func (h *Handler) createFolder(ctx context.Context, config settings, s target.Spec, f folder) error {
	h.beforeStep("make the root")

	if err := os.MkdirAll(config.root, 0o700); err != nil {
		return err
	}

	unlock, err := lockFolder(ctx, config.root)
	if err != nil {
		return err
	}
	defer unlock()

	if f.exists() {
		return nil
	}

	draft := folder(filepath.Join(config.root, draftFolder))
	if err := removeAll(string(draft)); err != nil { // left by a process that died
		return err
	}

	h.beforeStep("make the draft")

	if err := h.fillDraft(draft, config, s, f); err != nil {
		_ = removeAll(string(draft)) // the first error counts; the next creation removes the rest
		return err
	}

	h.beforeStep("rename the draft")
	return os.Rename(string(draft), string(f))
}

// fillDraft writes the files of a new machine into draft, which later becomes the folder f.
func (h *Handler) fillDraft(draft folder, config settings, s target.Spec, f folder) error {
	for _, dir := range []string{"", "data", "tmp"} {
		if err := os.Mkdir(draft.path(dir), 0o700); err != nil {
			return err
		}
	}

	h.beforeStep("write the user data")

	if err := os.WriteFile(draft.path("user-data"), []byte(s.UserData), 0o600); err != nil {
		return err
	}

	h.beforeStep("take an address")

	address, err := h.reserveAddress(config, s.Key, f)
	if err != nil {
		return err
	}

	var id [6]byte
	_, _ = rand.Read(id[:]) // never fails
	rec := record{
		Format:   recordFormat,
		Labels:   s.Labels(),
		ID:       filepath.Base(string(f)) + "." + hex.EncodeToString(id[:]),
		Created:  h.now().UTC(),
		Address:  address,
		Agent:    append([]string{config.agent}, config.args...),
		Recipes:  config.recipes,
		Env:      config.env,
		Grace:    config.grace,
		Restarts: config.restarts,
		Settle:   config.settle,
	}

	rec.hideSecrets(s)

	text, err := rec.marshal()
	if err != nil {
		return err
	}

	h.beforeStep("write the labels")
	return os.WriteFile(draft.path("machine.json"), text, 0o600)
}

// marshal returns the content of machine.json.
func (r record) marshal() ([]byte, error) {
	text, err := json.MarshalIndent(r, "", "  ")
	return append(text, '\n'), err
}

// reserveAddress reserves an address that no other machine of the root has, and returns it. The caller must hold the
// lock of the root. The address is reserved before the machine exists. An address whose owner does not exist is free
// again.
func (h *Handler) reserveAddress(config settings, k target.Key, f folder) (string, error) {
	if config.address != autoAddress {
		return config.address, nil
	}
	if !hasLoopbackRange() {
		return "127.0.0.1", nil
	}

	dir := filepath.Join(config.root, addressesFolder)
	owner := filepath.Base(string(f))
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", err
	}

	start := fnv.New32a()
	_, _ = start.Write([]byte(config.root + "\x00" + k.String())) // a hash never fails
	for n := range uint32(1 << 16) {
		ip := loopbackAddress(start.Sum32() + n)
		path := filepath.Join(dir, ip)
		text, err := os.ReadFile(path)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return "", err
		}

		other := string(text)
		if err == nil && other != owner && folder(filepath.Join(config.root, other)).exists() && other != "" {
			continue
		}

		return ip, atomicfile.Write(path, []byte(owner), 0o600)
	}

	return "", &target.Error{
		Op:     i18n.Key("create the machine"),
		Target: Name,
		Scope:  k.Scope,
		Class:  target.Quota,
		Err:    i18n.Errorf("no address of the loopback is free"),
		Fix:    "use another folder with the property dir",
	}
}

// loopbackAddress maps numbers to addresses in 127.64.0.0/10, which other services rarely use. No address ends in 0 or
// 255.
func loopbackAddress(n uint32) string {
	const hosts = 254
	last := n % hosts
	n /= hosts
	return netip.AddrFrom4([4]byte{127, byte(64 + n>>8%64), byte(n), byte(1 + last)}).String()
}
