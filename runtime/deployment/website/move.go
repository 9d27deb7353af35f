package website

import (
	"time"

	"github.com/roboconf/workbench/runtime/api"
)

// MaintenanceRequest returns the request that brings the current maintenance back, or ends any if there is none.
func (s Store) MaintenanceRequest() (api.MaintenanceRequest, error) {
	m, err := s.readMaintenance()

	q := api.MaintenanceRequest{On: m.IsOn(), Page: m.Page, Message: m.Message, RetryAfter: m.RetryAfter}
	for _, network := range m.Allow {
		q.Allow = append(q.Allow, network.String())
	}

	return q, err
}

// PresetMaintenance stores a maintenance for the next Apply, so that a new site shows the page from its first request.
func (k *Keeper) PresetMaintenance(q api.MaintenanceRequest) error {
	wanted, err := parseMaintenance(q, time.Now())
	if err != nil {
		return err
	}

	k.mu.Lock()
	defer k.mu.Unlock()

	k.isMaintenanceInSync = false
	return k.store.writeMaintenance(storedMaintenance{Maintenance: wanted})
}
