package server

import (
	"context"
	"fmt"
	"runtime/metrics"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform/price"
)

// addMaintenanceRoutes adds the routes for health checks, metrics and backups of the manager.
func (m managerServer) addMaintenanceRoutes(r router, d managedApp) {
	addReply(r, api.GetHealth, d.handleHealth)
	addReply(r, api.GetMetrics, m.handleMetrics)
	addStream(r, api.GetBackup, d.handleBackup)
}

// healthTimeout is how long the event loop may take to handle an event.
const healthTimeout = 3 * time.Second

// handleHealth answers api.GetHealth. An error names the part that does not work but gives no reason, because the route
// needs no token.
func (d managedApp) handleHealth(ctx context.Context, _ api.None) (api.Health, error) {
	ctx, cancel := context.WithTimeout(ctx, healthTimeout)
	defer cancel()

	unhealthy := func(part string, text i18n.Text) (api.Health, error) {
		return api.Health{}, api.ErrUnhealthy.With("part", part).Errorf(text)
	}

	if err := d.Manager().Sync(ctx); err != nil {
		return unhealthy("event loop", "the event loop of the manager does not work")
	}

	if _, err := d.Manager().StoreSize(); err != nil {
		return unhealthy("store", "the store of the manager does not work")
	}

	if !isBrokerReady(d.Manager().Bus().State()) {
		return unhealthy("broker", "the broker of the manager does not work")
	}

	return api.Health{Healthy: true}, nil
}

// isBrokerReady reports whether the broker is connected and accepts messages.
func isBrokerReady(s bus.State) bool { return s.Status == bus.Ready && s.Blocked == "" }

// metricsWriter collects metrics in the Prometheus text format 0.0.4, which requires all lines of one metric to be
// adjacent. The tests read the output with expfmt, the Prometheus parser.
type metricsWriter struct {
	names []string
	// the lines of each metric in names
	texts [][]byte
}

var escapeLabel = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`)

// addSample adds a sample of a metric. A name that ends with _total is a counter, and any other name is a gauge. labels
// alternates between names and values.
func (e *metricsWriter) addSample(name, help string, value float64, labels ...string) {
	at := slices.Index(e.names, name)
	if at < 0 {
		kind := "gauge"
		if strings.HasSuffix(name, "_total") {
			kind = "counter"
		}

		at = len(e.names)
		e.names = append(e.names, name)
		e.texts = append(e.texts,
			fmt.Appendf(nil, "# HELP roboconf_%s %s\n# TYPE roboconf_%[1]s %[3]s\n", name, help, kind))
	}

	var pairs []string
	for l := range slices.Chunk(labels, 2) {
		pairs = append(pairs, l[0]+`="`+escapeLabel.Replace(strings.ToValidUTF8(l[1], "?"))+`"`)
	}

	if pairs != nil {
		name += "{" + strings.Join(pairs, ",") + "}"
	}

	e.texts[at] = fmt.Appendf(e.texts[at], "roboconf_%s %s\n", name, strconv.FormatFloat(value, 'f', -1, 64))
}

func oneIf(condition bool) float64 {
	if condition {
		return 1
	}
	return 0
}

// handleMetrics answers api.GetMetrics with the metrics of the manager and of all its applications. A token that is
// limited to one application gets only the metrics of that application.
func (m managerServer) handleMetrics(ctx context.Context, _ api.None) (api.Bytes, error) {
	var e metricsWriter
	grant, _ := api.GrantOf(ctx)
	for _, app := range m.firstApp.Manager().Apps() {
		if d, err := m.firstApp.Of(app.Name); err == nil && (grant.Application == "" || grant.Application == app.Name) {
			e.addInstances(app)
			e.addActivity(app)
			e.addCosts(app.Name, d.RecentCosts(ctx))
		}
	}

	if grant.Application == "" {
		e.addManager(m)
	}

	return slices.Concat(e.texts...), nil
}

// addInstances adds the metrics that count the instances and agents of an application by state.
func (e *metricsWriter) addInstances(app api.App) {
	var connected, unreachable, unknown, failed float64
	for _, st := range app.Statuses {
		failed += oneIf(st.Failure != nil)

		switch {
		case !st.Machine:
		case st.State == lifecycle.Problem:
			unreachable++
		case st.Unknown:
			unknown++
		case st.State == lifecycle.DeployedStarted:
			connected++
		}
	}

	counts, _ := app.Info()
	for _, state := range lifecycle.States() {
		e.addSample("instances", "Instances by their last known state, machines included.", float64(counts[state]),
			"application", app.Name, "state", strings.ToLower(state.String()))
	}

	e.addSample("failed_instances", "Instances that have a failure.", failed, "application", app.Name)
	const help = "Agents by the state of their connection."
	e.addSample("agents", help, connected, "application", app.Name, "state", "connected")
	e.addSample("agents", help, unreachable, "application", app.Name, "state", "unreachable")
	e.addSample("agents", help, unknown, "application", app.Name, "state", "unknown")
}

// addActivity adds the metrics about the rollouts, alarms and rules of an application.
func (e *metricsWriter) addActivity(app api.App) {
	r := app.Rollout
	labels := []string{"application", app.Name}
	for _, state := range []manager.RolloutState{
		manager.RolloutRunning, manager.RolloutStalled, manager.RolloutPaused,
		manager.RolloutDone, manager.RolloutAborted,
	} {
		e.addSample("rollout_state", "1 for the state of the last rollout.", oneIf(r.State == state),
			"application", app.Name, "state", string(state))
	}

	e.addSample("rollout_steps", "Steps of the last rollout.", float64(r.Steps), labels...)
	e.addSample("rollout_steps_done", "Steps of the last rollout that are done.", float64(r.Done), labels...)
	e.addSample("rollouts_total", "Rollouts that began.", float64(r.ID), labels...)
	e.addSample("alarms", "Alarms whose cause lasts.", float64(len(app.Automation.Alarms)), labels...)
	e.addSample("rules_frozen", "1 while the rules are frozen.", oneIf(app.Automation.Frozen), labels...)
}

// addCosts adds the metrics about the monthly cost of an application's machines.
func (e *metricsWriter) addCosts(app string, b price.Bill) {
	if b.Currency != "" {
		e.addSample("monthly_cost", "What the existing machines cost, as far as prices are known.", b.Month,
			"application", app, "currency", b.Currency)
	}

	if len(b.Lines) > 0 {
		e.addSample("unpriced_parts", "Parts of machines that have no price.", float64(b.Unknown), "application", app)
	}
}

// addManager adds the metrics about the manager's process, broker and store.
func (e *metricsWriter) addManager(m managerServer) {
	running := m.firstApp.Manager()
	events := m.firstApp.Feed()
	broker := running.Bus().State()
	e.addSample("build_info", "Always 1, with the version of the manager.", 1, "version", m.program.Version)
	e.addSample("broker_up", "1 while the broker accepts the messages of the manager.", oneIf(isBrokerReady(broker)))
	e.addSample("broker_unconfirmed_messages", "Messages that the broker has not confirmed.", float64(broker.Outbox))
	e.addSample("events_total", "Events for clients since the start of the manager.",
		float64(events.Revision()-events.First()))
	e.addSample("event_loop_queue_length",
		"Messages and requests that wait for the event loop.", float64(running.Queued()))

	if size, err := running.StoreSize(); err == nil { // otherwise the manager is not healthy
		e.addSample("store_bytes", "Size of the database.", float64(size))
	}

	// The difference between the first two samples is the amount that runtime/debug.SetMemoryLimit limits.
	read := []metrics.Sample{
		{Name: "/memory/classes/total:bytes"},
		{Name: "/memory/classes/heap/released:bytes"},
		{Name: "/sched/goroutines:goroutines"},
	}

	metrics.Read(read)
	e.addSample("memory_bytes", "Memory that the Go runtime holds.",
		float64(read[0].Value.Uint64()-read[1].Value.Uint64()))
	e.addSample("goroutines", "Goroutines of the manager.", float64(read[2].Value.Uint64()))
}
