package monitor

import (
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/disk"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/offsite"
	"github.com/roboconf/workbench/runtime/status"
)

const (
	// A disk is nearly full from fullPercent on, unless it still has ampleSpace. It has room again below roomyPercent.
	fullPercent  = 90
	roomyPercent = 88
	ampleSpace   = 20 << 30

	// hostSettle is how long a disk or the proxy must be in order to count as recovered.
	hostSettle = 10 * time.Second
	// keyDelay gives the user time to fetch the key of the backups after the first deployment.
	keyDelay = time.Hour
	// heartbeatDelay lets a short outage of the outside monitor pass.
	heartbeatDelay = 10 * time.Minute
)

// checkOf returns a check that is failing if there is a problem, and healthy otherwise.
func checkOf(kind status.IncidentKind, subject string, problem, recovery i18n.Text) check {
	id := status.IncidentID{Kind: kind, Subject: subject}
	if problem != "" {
		return check{id: id, condition: failing, text: problem}
	}

	return check{id: id, condition: healthy, text: recovery}
}

// checkBackups returns the checks of the backups and of their key, or nil if the environment makes no backups.
func checkBackups(st api.Status) []check {
	backup := st.Backup
	if backup == nil || backup.Place == "" {
		return nil
	}

	backups := checkOf(status.IncidentBackup, "", i18n.Join("; ", backup.Alarms...), "the last backup has succeeded")
	if backups.condition == healthy && backup.Last.IsZero() { // A new place has no backup yet.
		backups.condition = undecided
	}

	var reminder i18n.Text
	if backup.KeyPending {
		reminder = offsite.KeyReminder(st.Environment, backup.InCluster)
	}

	key := checkOf(status.IncidentBackup, "key", reminder, "the key of the backups was retrieved")
	key.delay = keyDelay

	return []check{backups, key}
}

// checkProxy returns the checks of the proxy of one server, and of its certificates.
func checkProxy(st api.Status) []check {
	proxy := checkOf(status.IncidentProxy, "", st.ProxyProblem, "the proxy is running again")
	proxy.delay = downDelay
	proxy.settle = hostSettle

	checks := []check{proxy}
	for _, certificate := range st.Certificates {
		expiry := certificate.Expires.UTC().Format("2006-01-02 15:04 UTC")
		recovery := i18n.Textf("the certificate of %s was renewed, and expires on %s", certificate.Name, expiry)
		checks = append(checks, checkOf(status.IncidentCertificate, certificate.Name, certificate.Problem, recovery))
	}

	return checks
}

// checkDisk returns the check of the disk that holds a folder.
func checkDisk(dir string, space disk.Space) check {
	percent := 100 - space.Free*100/max(space.Size, 1)
	free := formatBytes(space.Free)

	var problem i18n.Text
	if percent >= fullPercent && space.Free < ampleSpace {
		problem = i18n.Textf("the disk that holds %s is %d%% full, with %s left", dir, percent, free)
	}

	c := checkOf(status.IncidentDisk, dir, problem, i18n.Textf("the disk that holds %s has %s free again", dir, free))
	c.settle = hostSettle

	isNearLimit := percent >= roomyPercent && space.Free < ampleSpace+ampleSpace/10
	if problem == "" && isNearLimit {
		c.condition = undecided
	}

	return c
}

func formatBytes(bytes uint64) i18n.Text {
	if bytes < 10<<30 {
		return i18n.Textf("%d MiB", bytes>>20)
	}
	return i18n.Textf("%d GiB", bytes>>30)
}

// checkHeartbeat returns the check of the last heartbeat, which ended with err.
func checkHeartbeat(err error) check {
	var problem i18n.Text
	if err != nil {
		problem = i18n.Textf("the heartbeat does not reach its monitor: %w", err)
	}

	c := checkOf(status.IncidentHeartbeat, "", problem, "the heartbeat reaches its monitor again")
	c.delay = heartbeatDelay

	return c
}
