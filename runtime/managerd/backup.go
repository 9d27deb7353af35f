package managerd

import (
	"context"
	"errors"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/target"
)

// CopyStore writes a consistent copy of the database to a folder. The manager keeps running meanwhile.
func (m *Manager) CopyStore(dir string) error { return m.store.Copy(dir) }

// AdmitAgents creates the broker accounts of all deployed machines, for a broker that does not have them.
func (m *Manager) AdmitAgents(ctx context.Context) (err error) {
	for _, app := range m.Apps() {
		for _, st := range app.Statuses {
			if st.Machine && st.State != lifecycle.NotDeployed {
				key := target.Key{Domain: m.cfg.Domain, App: app.Name, Scope: st.Path, Gen: st.Gen}
				err = errors.Join(err, m.machines.ensureAccount(ctx, m.machines.brokerAccess(), key))
			}
		}
	}

	return err
}

// TakeoverRecord is the kind of history record that is written for a manager.TakeoverNote.
const TakeoverRecord = "restore"
