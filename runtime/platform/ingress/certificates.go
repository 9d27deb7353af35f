package ingress

import (
	"context"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
)

// ErrPortClosed means that the proxy runs, but cannot listen.
var ErrPortClosed = i18n.Errorf("the proxy cannot open port 80 or 443; on the server, see docker logs roboconf-proxy")

// Upkeep is the part of Site that watches and maintains the proxy itself.
type Upkeep interface {
	// Start starts the proxy if necessary, and returns when it listens on the ports of the site.
	Start(ctx context.Context) error
	// Certificates returns what the proxy presents for each name. It returns an error if the proxy does not answer,
	// even for a site without names.
	Certificates(ctx context.Context, s Settings) ([]Certificate, error)
	// NeedsUpgrade reports whether Upgrade would replace the proxy.
	NeedsUpgrade(ctx context.Context) (bool, error)
	// Upgrade replaces a proxy that an earlier version has created. That closes the open connections of all sites.
	Upgrade(ctx context.Context) error
}

// maxNotice limits how long before its expiry a certificate is reported.
const maxNotice = 30 * 24 * time.Hour

// Certificate is what the proxy presents for a name.
type Certificate struct {
	Name string
	// NotBefore and NotAfter are zero if the name has no certificate.
	NotBefore, NotAfter time.Time
	// Own is set for the user's own certificate.
	Own bool
	// Failure is the cause of the last failed attempt to get a new certificate, if it is known.
	Failure string
	// Advice says what to do about a problem. It replaces the advice for one server.
	Advice i18n.Text
}

// IsOverdue reports whether a certificate is in the last fifth of its lifetime, and within maxNotice of its expiry. The
// proxy begins to renew it when a third is left, so a single failed attempt is no problem.
func (c Certificate) IsOverdue(now time.Time) bool {
	notice := min(c.NotAfter.Sub(c.NotBefore)/5, maxNotice)
	return now.After(c.NotAfter.Add(-notice))
}

// Status describes a certificate for users.
func (c Certificate) Status(now time.Time) api.Certificate {
	return api.Certificate{Name: c.Name, Expires: c.NotAfter, Own: c.Own, Problem: c.problem(now)}
}

func (c Certificate) problem(now time.Time) i18n.Text {
	if !c.IsOverdue(now) {
		return ""
	}

	end := c.NotAfter.UTC().Format("2006-01-02 15:04 MST")
	state := i18n.Textf("the certificate of %s expires on %s", c.Name, end)
	if c.NotAfter.IsZero() {
		state = i18n.Textf("%s has no certificate", c.Name)
	} else if now.After(c.NotAfter) {
		state = i18n.Textf("the certificate of %s expired on %s", c.Name, end)
	}

	switch {
	case c.Advice != "":
		return i18n.Join("; ", state, c.Advice)
	case c.Own:
		return i18n.Textf("%s; replace the files of tls.certificate and tls.key on the server", state)
	case c.Failure != "":
		return i18n.Textf("%s; its renewal failed: %s", state, c.Failure)
	default:
		return i18n.Textf("%s; its renewal is overdue", state)
	}
}
