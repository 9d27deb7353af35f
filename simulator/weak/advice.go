package weak

import (
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/services"
)

// Advice is what a user can do about a weak point that no edit of the files removes.
type Advice string

// The kinds of advice.
const (
	AdviseServers     Advice = "servers"        // all machines share one server
	AdviseHosts       Advice = "hosts"          // some machines share a host
	AdviseStorage     Advice = "shared-storage" // a volume ties machines to one node of a cluster
	AdviseAddress     Advice = "public-address" // users know the address of this machine
	AdviseMembers     Advice = "members"        // the cluster is too small
	AdvisePromotion   Advice = "promotion"      // no standby takes over on its own
	AdviseSynchronous Advice = "synchronous"    // a failover loses writes
	AdviseRetries     Advice = "retries"        // the outage ends on its own
	AdviseStore       Advice = "store"          // a server or a program has the only copy of its data
	AdviseReplica     Advice = "replica"        // a program without data runs only once
	AdviseBalancing   Advice = "balancing"      // callers do not move to the other replicas
)

// Words returns the advice for users.
func (a Advice) Words() i18n.Text {
	switch a {
	case AdviseServers:
		return "to survive it, deploy to several SSH hosts or to a cloud; on one server, rely on backups"
	case AdviseHosts:
		return "put the replicas of each service on different hosts"
	case AdviseStorage:
		return "to spread them over nodes, give the target shared storage; a database must move to a server of its own"
	case AdviseAddress:
		return "it has the public address; run two, behind a floating IP address or your provider's load balancer"
	case AdviseMembers:
		return "the cluster has too few members to survive this; run at least three"
	case AdvisePromotion:
		return "no standby takes over on its own, so be ready to promote one"
	case AdviseSynchronous:
		return "use synchronous replication to keep all acknowledged writes"
	case AdviseRetries:
		return "the outage ends on its own; let clients reconnect and retry"
	case AdviseStore:
		return "nothing replicates the data; keep them in a managed service, or rely on backups"
	case AdviseBalancing:
		return "let callers move to another replica immediately: apply the fix that roboconf check offers, or export load_balancing"
	}

	return "run a second replica on another machine"
}

// adviceFor returns the advice for a simulated loss. It is "" if the loss is harmless, or if Notes says what to do.
func (s *Subject) adviceFor(l Loss) Advice {
	isManual := func(c *services.Cluster) bool { return c.HasPrimary() && c.FailoverTime == 0 }
	clusters := s.clustersOf(l)
	hits := func(matches func(*services.Service) bool) bool {
		return slices.ContainsFunc(l.Services, func(name string) bool { return matches(s.Services.Named(name)) })
	}

	switch {
	case !l.Weak() || l.Split || l.Unwatched:
		return ""
	case l.Kind == Server:
		return AdviseServers
	case l.Volumes != nil:
		return AdviseStorage
	case l.Kind == Host:
		return AdviseHosts
	case l.Loses(SinceReplication) && !l.NeedsHelp():
		return AdviseSynchronous
	case l.NeedsHelp() && l.Role == Primary && slices.ContainsFunc(clusters, isManual):
		return AdvisePromotion
	case l.NeedsHelp() && l.Kind == Machine && clusters != nil:
		return AdviseMembers
	case l.Noticed() && l.Kind == Machine && s.hosting[l.Path] != inCluster && hits(s.hasPublicAddress):
		return AdviseAddress
	case l.Noticed() && clusters == nil && hits(s.hasUnbalancedReplicas):
		return AdviseBalancing
	case l.Noticed() && !l.NeedsHelp() && !l.Loses(Lost):
		return AdviseRetries
	case l.harmLevel() == 0 && !l.Loses(Lost):
		return "" // only writes in memory are lost
	case hits(s.HasData):
		return AdviseStore
	}

	return AdviseReplica
}

// hasPublicAddress reports whether users call the machines of a service directly, and no balancer would change that.
func (s *Subject) hasPublicAddress(service *services.Service) bool {
	return service.Entry && service.Kind == "" && (slices.Contains(s.balancers, service.Component) || len(service.Copies) > 1)
}

func (s *Subject) hasUnbalancedReplicas(service *services.Service) bool {
	return len(service.Copies) > 1 && !service.Entry && !s.HasData(service)
}

// AdviceFor returns the advice for a loss, unless a fix for one of its services helps against it. The other fixes,
// such as a repair rule or backups, only limit the damage.
func (r *Report) AdviceFor(l Loss) Advice {
	for _, f := range r.Fixes {
		helps := slices.ContainsFunc(f.Gains, func(g Gain) bool { return g.Before.Same(l) })
		if helps && f.Service != "" && f.Remedy != AddVolume {
			return ""
		}
	}

	return l.Advice
}

// Unfixed returns a line for each advice, with the weak points that it is for.
func (r *Report) Unfixed() (lines []i18n.Text) {
	var order []Advice
	titles := map[Advice][]i18n.Text{}

	for _, l := range r.Losses {
		advice := r.AdviceFor(l)
		if advice == "" {
			continue
		}

		if titles[advice] == nil {
			order = append(order, advice)
		}

		titles[advice] = append(titles[advice], l.Title())
	}

	for _, advice := range order {
		lines = append(lines, i18n.Textf("%s: %s", joinTitles(titles[advice]), advice.Words()))
	}

	return lines
}

// joinTitles returns the first titles of some losses, and the number of the others.
func joinTitles(titles []i18n.Text) i18n.Text {
	const maxNamed = 4

	if len(titles) <= maxNamed {
		return i18n.Join("; ", titles...)
	}

	return i18n.Textf("%s and %d other losses", i18n.Join("; ", titles[:maxNamed-1]...), len(titles)-maxNamed+1)
}
