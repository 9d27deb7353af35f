package managerd

import (
	"context"
	"time"

	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/managerd/report"
)

// Reports configures the documents that are generated about applications from templates, and kept up to date.
type Reports struct {
	Templates, Output string        // folders; reports are only written if both are set (MG-80)
	Every             time.Duration // interval between checks for changes; 1 s when zero
}

// startReports starts to keep the reports up to date in the background. It must be called before the event loop runs,
// so that the deletion of a stored application cannot go unnoticed.
func (m *Manager) startReports(ctx context.Context) {
	r := m.cfg.Reports
	if r.Templates == "" && r.Output == "" {
		return
	}

	if r.Templates == "" || r.Output == "" {
		m.log.Warn("no reports are written: a folder for templates and one for documents are needed",
			"templates", r.Templates, "output", r.Output)
		return
	}

	m.reports = report.Folder{Templates: r.Templates, Output: r.Output}
	for _, app := range m.Apps() {
		m.reports.Adopt(app.Name)
	}

	m.work.Go(func() { m.writeReportsPeriodically(ctx) })
}

// writeReportsPeriodically keeps the reports up to date until ctx is cancelled.
func (m *Manager) writeReportsPeriodically(ctx context.Context) {
	every := m.cfg.Reports.Every
	if every <= 0 {
		every = time.Second
	}

	for {
		m.WriteReports()
		if retry.Sleep(ctx, every) != nil { // merges frequent changes into one write
			return
		}
	}
}

// WriteReports writes the documents that changed since the last call, without waiting for the next check. Damaged
// applications keep their documents.
func (m *Manager) WriteReports() {
	m.reportMu.Lock()
	defer m.reportMu.Unlock()

	if m.reports.Templates == "" {
		return
	}

	var apps []report.App
	for _, a := range m.Apps() {
		apps = append(apps, report.App{
			Name:        a.Name,
			Description: a.Description,
			Version:     a.Version,
			Graph:       a.Graph,
			Instances:   a.Instances,
			Statuses:    a.Statuses,
			Damaged:     a.Damaged != "",
		})
	}

	for _, err := range m.reports.Refresh(apps) {
		m.log.Warn("a report cannot be made", "error", err)
	}
}
