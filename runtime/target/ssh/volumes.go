package ssh

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// Owner is the machine that data belong to. It names no deployment, because each clone of an application has its own.
type Owner struct {
	App         string `json:"app"`
	Environment string `json:"environment"`
	Scope       string `json:"scope"`
}

func (o Options) owner(k target.Key) Owner { return Owner{k.App, o.Origin.Environment, k.Scope} }

// Volume is a folder of a host with the data of a machine. The host keeps this record after the machine is destroyed.
type Volume struct {
	Version int `json:"version"`
	Owner
	Domain string    `json:"domain"` // the deployment that used it last
	Host   string    `json:"host"`
	Folder string    `json:"folder"`
	Since  time.Time `json:"since"` // when the machine came to this host

	Stays    i18n.Text `json:"-"` // why it cannot be removed; only set by FreeVolumes
	hadFiles bool      // the folder had files before it was recorded, and is not empty
}

// parseVolume parses what the script prints of a volume.
func parseVolume(text string) (v Volume, err error) {
	origin, record, _ := strings.Cut(text, " ")
	if err := json.Unmarshal([]byte(record), &v); err != nil {
		return v, i18n.Errorf("read the record of a volume: %w", err)
	}

	if v.Version > ledgerVersion {
		return v, i18n.Errorf("a later release has recorded the volume %s; upgrade roboconf", v.Folder)
	}

	v.hadFiles = origin != "made"
	return v, nil
}

// overlaps reports whether one of two folders contains the other.
func (v Volume) overlaps(folder string) bool {
	return strings.HasPrefix(v.Folder+"/", folder+"/") || strings.HasPrefix(folder, v.Folder+"/")
}

func (v Volume) isSame(other Volume) bool {
	return v.Owner == other.Owner && v.Host == other.Host && v.Folder == other.Folder
}

// latestVolume returns the volume of an owner on the host that its machine used last. Among equally old volumes, it
// returns the first.
func latestVolume(owner Owner, list []Volume) (last Volume, ok bool) {
	for _, v := range list {
		if v.Owner == owner && (!ok || v.Since.After(last.Since)) {
			last = v
			ok = true
		}
	}
	return last, ok
}

func (o Options) volumesOf(s settings, host string, key target.Key, since time.Time) (list []Volume) {
	for _, folder := range s.folders {
		list = append(list, Volume{
			Version: ledgerVersion,
			Owner:   o.owner(key),
			Domain:  key.Domain,
			Host:    host,
			Folder:  folder,
			Since:   since.UTC(),
		})
	}

	return list
}

// recordVolumes records that a host has the latest data of its machine, first on the host and then in the ledger.
func (h *Handler) recordVolumes(ctx context.Context, s settings, on host, st hostState, key target.Key) error {
	if len(s.folders) == 0 {
		return nil
	}

	l, err := h.readLedger()
	if err != nil {
		return err
	}

	owner := h.owner(key)
	last, _ := latestVolume(owner, slices.Concat(st.volumes, l.Volumes))
	since := last.Since
	if last.Host != on.ID() || l.moveOf(key.App, key.Scope) != "" {
		since = slices.MaxFunc([]time.Time{time.Now(), since.Add(time.Second)}, time.Time.Compare)
	}

	volumes := h.volumesOf(s, on.ID(), key, since)
	for _, v := range volumes {
		same := func(has Volume) bool { return has.isSame(v) && has.Domain == v.Domain && has.Since.Equal(since) }
		record, err := json.Marshal(v)
		if err == nil && !slices.ContainsFunc(st.volumes, same) {
			_, err = h.runCommand(ctx, s, on, nil, "keep", key.Token(),
				digestOf([]byte(v.Folder)), v.Folder, string(record))
		}

		if err != nil {
			return err
		}
	}

	return h.changeLedger(func(l *ledger) {
		l.Volumes = append(slices.DeleteFunc(l.Volumes, func(v Volume) bool { return v.Owner == owner }), volumes...)
		l.Moves = slices.DeleteFunc(l.Moves, func(m move) bool { return m.App == key.App && m.Scope == key.Scope })
	})
}

// AllowMoves lets new machines of an application take hosts without their latest data. hosts maps the scope of each
// machine to its host.
func (h *Handler) AllowMoves(app string, hosts map[string]string) error {
	return h.changeLedger(func(l *ledger) {
		l.Moves = slices.DeleteFunc(l.Moves, func(m move) bool { return m.App == app })
		for scope, host := range hosts { // the order does not matter
			l.Moves = append(l.Moves, move{app, scope, host})
		}
	})
}

// KnownVolumes returns the latest volumes of the machines of an application. It asks no host.
func (h *Handler) KnownVolumes(app string) ([]Volume, error) {
	l, err := h.readLedger()
	return slices.DeleteFunc(l.Volumes, func(v Volume) bool { return v.App != app }), err
}

// FreeVolumes returns the volumes of an application in this environment that no machine uses. For hosts that cannot be
// queried, it returns the known volumes.
func (h *Handler) FreeVolumes(ctx context.Context, properties map[string]string, app string) ([]Volume, error) {
	s, r := h.readSettings(properties)
	known, err := h.KnownVolumes(app)
	if err := errors.Join(err, r.Err("list the volumes", "")); err != nil {
		return nil, err
	}

	var list []Volume
	silent := target.Unanswered{}
	for i, answer := range h.scanHosts(ctx, s) {
		id := s.hosts[i].ID()
		if answer.err != nil {
			silent[id] = answer.err
		}

		for _, v := range known {
			if answer.err != nil && v.Host == id {
				v.Stays = "its host does not answer"
				list = append(list, v)
			}
		}

		for _, v := range answer.state.volumes {
			if v.App == app && v.Environment == h.Origin.Environment && !answer.state.uses(v) {
				v.Stays = answer.state.reasonToKeep(v)
				list = append(list, v)
			}
		}
	}

	if list == nil && len(silent) == len(s.hosts) {
		return nil, classifyError("list the volumes", target.Spec{}, silent)
	}

	return list, nil
}

func (st hostState) uses(v Volume) bool { return st.leased && st.App == v.App && st.Scope == v.Scope }

// reasonToKeep returns why the files of a volume must not be deleted, or "" if they may be.
func (st hostState) reasonToKeep(v Volume) i18n.Text {
	for _, other := range st.volumes {
		if other.Owner != v.Owner && other.overlaps(v.Folder) {
			return i18n.Textf("it shares files with %s of %s in %s", other.Scope, other.App, other.Environment)
		}
	}

	if v.hadFiles {
		return "the folder had files before it was recorded as a volume; delete them on the host"
	}

	return ""
}

var errVolumeUsed = i18n.Errorf("a machine has got it meanwhile")

// RemoveVolume deletes the files of a free volume, and its records. The folder stays, because it may be a mount point.
func (h *Handler) RemoveVolume(ctx context.Context, properties map[string]string, v Volume) error {
	if v.Stays != "" {
		return i18n.Errorf(v.Stays)
	}

	s, _ := h.readSettings(properties) // FreeVolumes has checked them
	on, err := s.hostWithID(v.Host)
	if err != nil {
		return err
	}

	st, err := h.runCommand(ctx, s, on, nil, "status")
	if err != nil {
		return err
	}
	if st.uses(v) || !slices.ContainsFunc(st.volumes, v.isSame) {
		return errVolumeUsed
	}

	token := ""
	s.foreign = true

	if st.leased {
		token = st.Token()
	}

	if st, err = h.runCommand(ctx, s, on, nil, "drop", token, digestOf([]byte(v.Folder)), v.Folder); err != nil {
		return err
	} else if st.otherMachine {
		return errVolumeUsed
	}

	return h.changeLedger(func(l *ledger) { l.Volumes = slices.DeleteFunc(l.Volumes, v.isSame) })
}
