package ssh

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"sync"

	"github.com/roboconf/workbench/internal/codec/jsonfile"
	"github.com/roboconf/workbench/internal/i18n"
)

// ledgerVersion is the format of a ledger, and of the record of a volume on its host.
const ledgerVersion = 1

// ledger is what a deployment must know about hosts while they do not answer. It outlives the deployment.
type ledger struct {
	Version int           `json:"version"`
	Volumes []Volume      `json:"volumes,omitempty"` // the latest volumes of each machine
	Moves   []move        `json:"moves,omitempty"`
	Lost    []LostMachine `json:"lost,omitempty"`
}

// move records the user's consent that a machine gets a host without its latest data.
type move struct {
	App   string `json:"app"`
	Scope string `json:"scope"`
	Host  string `json:"host"`
}

// moveOf returns the host that a machine may move to, or "" if there is none.
func (l ledger) moveOf(app, scope string) string {
	for _, m := range l.Moves {
		if m.App == app && m.Scope == scope {
			return m.Host
		}
	}
	return ""
}

func (o Options) readLedger() (l ledger, err error) {
	if o.Ledger == "" {
		return l, nil
	}

	if l, err = jsonfile.Read[ledger](o.Ledger, ledgerVersion); err != nil {
		return ledger{}, i18n.Errorf("find out which hosts have data: %w", err)
	}

	return l, nil
}

// ledgerLock serializes the changes within a process, which has several handlers for one deployment.
var ledgerLock sync.Mutex

// changeLedger applies change to the ledger, and stores the result. An empty ledger has no file.
func (o Options) changeLedger(change func(*ledger)) error {
	ledgerLock.Lock()
	defer ledgerLock.Unlock()

	before, _ := o.readLedger() // a copy that the change does not touch
	l, err := o.readLedger()
	change(&l)
	if err != nil || o.Ledger == "" || reflect.DeepEqual(before, l) {
		return err
	}

	l.Version = ledgerVersion

	if len(l.Volumes)+len(l.Moves)+len(l.Lost) > 0 {
		return jsonfile.Write(o.Ledger, l)
	}

	if err := os.Remove(o.Ledger); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	_ = os.Remove(filepath.Dir(o.Ledger)) // other deployments may have a file there
	return nil
}
