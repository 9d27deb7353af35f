package website

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"time"

	"github.com/roboconf/workbench/internal/codec/jsonfile"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/agentd/upstream"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/platform/ingress"
)

const (
	maintenanceFormat   = 1
	defaultRetrySeconds = 300
	maxMessageBytes     = 2000
)

// storedMaintenance is the content of Store.MaintenanceFile, which only exists during a maintenance.
type storedMaintenance struct {
	Version int    `json:"version"`
	By      string `json:"by,omitempty"`
	upstream.Maintenance
}

func (s Store) readMaintenance() (storedMaintenance, error) {
	return jsonfile.Read[storedMaintenance](s.MaintenanceFile, maintenanceFormat)
}

func (s Store) writeMaintenance(m storedMaintenance) error {
	if m.IsOn() {
		m.Version = maintenanceFormat
		return jsonfile.Write(s.MaintenanceFile, m)
	}

	if err := os.Remove(s.MaintenanceFile); !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	return nil
}

// Maintenance describes the current maintenance, or returns nil if there is none.
func (s Store) Maintenance() *api.Maintenance {
	m, _ := s.readMaintenance() // A repair reports the error.
	if !m.IsOn() {
		return nil
	}

	described := &api.Maintenance{
		Since: m.Since, By: m.By, OwnPage: m.Page != "", Message: m.Message, RetryAfter: m.RetryAfter,
	}
	for _, network := range m.Allow {
		described.Allow = append(described.Allow, network.String())
	}

	return described
}

// parseMaintenance checks a request, and returns the maintenance that it asks for.
func parseMaintenance(q api.MaintenanceRequest, now time.Time) (m upstream.Maintenance, err error) {
	switch {
	case !q.On:
		return m, nil
	case len(q.Page) > api.MaxMaintenancePage:
		return m, i18n.Errorf("the page is larger than %d KiB", api.MaxMaintenancePage>>10)
	case len(q.Message) > maxMessageBytes:
		return m, i18n.Errorf("the message is longer than %d bytes; use a page of your own", maxMessageBytes)
	case q.Page != "" && q.Message != "":
		return m, i18n.Errorf("a message only appears on the default page; give either a page or a message")
	case q.RetryAfter < 0:
		return m, i18n.Errorf("the time after which clients try again cannot be negative")
	}

	m = upstream.Maintenance{
		Since: now, Page: q.Page, Message: q.Message, RetryAfter: cmp.Or(q.RetryAfter, defaultRetrySeconds),
	}

	for _, item := range q.Allow {
		network := ingress.ParseNetwork(item)
		if !network.IsValid() {
			return m, i18n.Errorf("%q is not an address or network such as 203.0.113.0/24", item)
		}

		m.Allow = append(m.Allow, network)
	}

	return m, nil
}

// SetMaintenance begins, changes or ends a maintenance. When it returns, the proxy answers accordingly.
func (k *Keeper) SetMaintenance(ctx context.Context, q api.MaintenanceRequest) error {
	wanted, err := parseMaintenance(q, time.Now())
	if err != nil {
		return api.ErrBadRequest.Errorf("%w", err)
	}

	k.mu.Lock()
	defer k.mu.Unlock()

	site, err := k.servingSite()
	if err != nil {
		return err
	}

	if wanted.IsOn() {
		if err := requireCurrentProxy(ctx, site); err != nil {
			return err
		}
	}

	previous, _ := k.store.readMaintenance() // A damaged file is replaced.
	if previous.IsOn() && wanted.IsOn() {
		wanted.Since = previous.Since
	}

	k.isMaintenanceInSync = false

	if err := site.SetMaintenance(ctx, wanted); err != nil {
		return i18n.Errorf("configure the proxy: %w", err)
	}

	return k.store.writeMaintenance(storedMaintenance{By: api.CallerOf(ctx).Name, Maintenance: wanted})
}

// restoreMaintenance gives the proxy the stored maintenance, because the proxy may be a new one, or a change may have
// been interrupted. The caller holds the lock.
func (k *Keeper) restoreMaintenance(ctx context.Context) error {
	stored, err := k.store.readMaintenance()
	if err != nil || (!stored.IsOn() && k.isMaintenanceInSync) {
		return err
	}

	err = k.app.Site().SetMaintenance(ctx, stored.Maintenance)
	k.isMaintenanceInSync = err == nil

	return err
}

// servingSite returns the site of the application, or an error if no proxy serves it.
func (k *Keeper) servingSite() (ingress.Site, error) {
	site := k.app.Site()

	switch {
	case site == nil:
		return nil, i18n.Errorf(
			"this needs the proxy, which only runs with one-server = true, or in a cluster with a domain")
	case k.store.URL() == "":
		return nil, i18n.Errorf("the proxy does not serve this application, because it has no web service that is deployed")
	}

	return site, nil
}

// requireCurrentProxy returns an error if the proxy is too old for rules, maintenance and the request log.
func requireCurrentProxy(ctx context.Context, site ingress.Site) error {
	isOld, err := site.NeedsUpgrade(ctx)
	if err == nil && isOld {
		return i18n.Errorf("the proxy of the server is from an older version, which has no routes, redirects, " +
			"maintenance page or request log; deploy again to upgrade it")
	}

	return err
}
