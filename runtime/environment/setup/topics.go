package setup

import (
	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// These are the topics of the questions that this package asks itself, rather than a handler. Except for name and
// layout, they are also keys of the files.
const (
	TopicName    target.Topic = "name"
	TopicAllow   target.Topic = target.AllowKey
	TopicExpires target.Topic = target.Expires
	TopicManager target.Topic = config.KeyManager
	TopicBudget  target.Topic = target.Budget
	TopicLayout  target.Topic = "layout"
	TopicDomain  target.Topic = target.TopicDomain
	TopicBackup  target.Topic = targetkeys.Backup
)

var ownTopics = []target.Topic{
	TopicName, TopicAllow, TopicExpires, TopicManager, TopicBudget,
	TopicLayout, TopicDomain, TopicBackup, TopicRegistry,
	TopicProtected, TopicAlerts, TopicHeartbeat,
}

// Never is the answer to TopicExpires for an environment that does not expire.
const Never = "never"

// Topic describes a topic for users.
type Topic struct {
	Name  target.Topic
	Label i18n.Text
	Hint  i18n.Text // what an answer looks like
}

// Topics returns all topics.
func Topics() []Topic {
	return []Topic{
		{TopicName, "Name", "the name of the environment in commands"},
		{target.TopicProfile, "Profile", "a login in the files of the provider's own tools"},
		{target.TopicEndpoint, "Address", "the address of the API or of the container engine"},
		{target.TopicUser, "User", "the user who logs in"},
		{target.TopicPassword, "Password", "the password; it is stored as a secret, not in the files"},
		{target.TopicSubscription, "Subscription", "the subscription that pays for the machines"},
		{target.TopicRegion, "Region", "the region of the machines"},
		{target.TopicDatacenter, "Datacenter", "the datacenter of the machines"},
		{target.TopicCluster, "Cluster", "the cluster that runs the machines"},
		{target.TopicContext, "Context", "the context of the kubeconfig"},
		{target.TopicNamespace, "Namespace", "the namespace of the machines, which must exist"},
		{target.TopicSize, "Size", "the size of each machine"},
		{target.TopicImage, "Image", "the image or template that machines start from"},
		{target.TopicPublicNetwork, "Public network", "the network that gives machines their public addresses"},
		{target.TopicHosts, "Hosts", "the hosts as for ssh, separated by commas: one server, or one for each machine"},
		{target.TopicPublish, "Publish", "how a cluster opens the ports of the model to the outside"},
		{target.TopicSharedStorage, "Shared storage", "a storage class with ReadWriteMany, for folders that " +
			"services share"},
		{TopicRegistry, "Registry", "where a cluster gets the built images, such as registry.example.org/team"},
		{TopicLayout, "Layout", "one-server or machine-each"},
		{TopicDomain, "Domain", "a name such as shop.example.org, for HTTPS on one server or in a cluster"},
		{target.TopicIngress, "Ingress", "the ingress class on Kubernetes, or the network of Traefik in a swarm"},
		{target.TopicTLSSecret, "TLS secret", "the Secret of the namespace with the certificate for the domain"},
		{target.TopicIssuer, "Issuer", "the issuer of cert-manager, or the certificate resolver of Traefik in a swarm"},
		{TopicBackup, "Backups", "sftp://USER@HOST/DIR, s3://HOST/BUCKET or, on one server, /DIR: where the " +
			"backups go"},
		{TopicAllow, "Open to", "the addresses and networks that reach SSH and the published ports"},
		{TopicExpires, "Ends after", "when the machines are removed, from the first deployment on: 8h, 14d or never"},
		{TopicManager, "Manager", "where the manager runs: local, or ssh://USER@HOST for a host that stays on"},
		{TopicBudget, "Budget", "the most that the machines may cost in a month; a plan above it is refused"},
		{TopicProtected, "Protected", "yes: commands that stop or remove the environment need its name"},
		{TopicAlerts, "Alerts", "where alerts go: the URL of a webhook, as for Slack or Teams, or an e-mail address"},
		{TopicHeartbeat, "Heartbeat", "a URL to request every minute, so that an outside monitor notices a dead server"},
	}
}

// describeTopic returns the description of a topic. An unknown topic gets its name as its label.
func describeTopic(topic target.Topic) Topic {
	for _, t := range Topics() {
		if t.Name == topic {
			return t
		}
	}
	return Topic{Name: topic, Label: i18n.Raw(string(topic))}
}
