package target

import (
	"cmp"
	"context"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/debian"
)

// Proposer is implemented by handlers that can derive a target from the account of the user.
type Proposer interface {
	// Propose returns the target for the given answers. Unanswered questions get the defaults of the account. Propose
	// changes nothing, and is called again when an answer changes. With an error, the proposal has the questions up to
	// the one that failed, so that the user can correct them.
	Propose(ctx context.Context, answers Answers) (Proposal, error)
}

// Topic is what a question asks for. It is also the name of its flag.
type Topic string

// These are the topics of questions.
const (
	TopicProfile       Topic = "profile" // a login in the files of the provider's own tools
	TopicEndpoint      Topic = "endpoint"
	TopicUser          Topic = "user"
	TopicPassword      Topic = "password" // the answer is the password itself
	TopicSubscription  Topic = "subscription"
	TopicRegion        Topic = "region"
	TopicDatacenter    Topic = "datacenter"
	TopicCluster       Topic = "cluster"
	TopicContext       Topic = "context"
	TopicNamespace     Topic = "namespace"
	TopicSize          Topic = "size"
	TopicImage         Topic = "image"
	TopicPublicNetwork Topic = "public-network" // from which machines get their public addresses
	TopicHosts         Topic = "hosts"
	TopicPublish       Topic = "publish" // how a cluster opens the ports of machines
	TopicSharedStorage Topic = "shared-storage"
	TopicDomain        Topic = "domain" // only for clusters, which then ask the next topics; they do not ask it
	TopicIngress       Topic = "ingress"
	TopicIssuer        Topic = "issuer"
	TopicTLSSecret     Topic = "tls-secret"
	TopicManager       Topic = "manager" // only for handlers that set Proposal.Manager; they do not ask it
)

// Answers are what the user has chosen.
type Answers map[Topic]string

// TopicDebian is never asked. Its answer is the number of a Debian release, if the application does not run on the
// newest one.
const TopicDebian Topic = "debian"

// Debian returns the release whose image is proposed.
func (a Answers) Debian() debian.Release {
	return debian.Numbered(cmp.Or(a[TopicDebian], debian.Newest.Number()))
}

// Proposal is a target for a user to confirm.
type Proposal struct {
	Questions []Question
	// Settings are the properties of the target, in the order in which they are written to a file. They are complete if
	// every question has a value.
	Settings []Setting
	// Manager is the default for where the manager runs, and ManagerAddress for how machines reach it. They are "" if
	// the usual values apply.
	Manager, ManagerAddress string
	// Lacks says what a cluster lacks for the answers. The environment can be written nevertheless.
	Lacks []i18n.Text
}

// Offer adds an optional question whose answer is the value of a key, and returns that answer. The default is the first
// of the values that were found.
func (p *Proposal) Offer(topic Topic, key string, answers Answers, found []string) string {
	q := Question{Topic: topic, Value: answers[topic], Optional: true}
	for _, value := range found {
		q.Value = cmp.Or(q.Value, value)
		q.Choices = append(q.Choices, Choice{Value: value})
	}

	p.Questions = append(p.Questions, q)
	if q.Value != "" {
		p.Settings = append(p.Settings, Setting{Key: key, Value: q.Value})
	}

	return q.Value
}

// Question is one choice of a user.
type Question struct {
	Topic    Topic
	Value    string   // the answer, or the default; "" if the user has to give it
	Optional bool     // Value may stay empty
	Choices  []Choice // what the account offers, the usual ones first; other answers may be valid too
}

// Choice is one possible answer.
type Choice struct {
	Value  string
	Detail string // names and figures, no sentence: "2 vCPU, 2 GiB"
}

// Setting is one line of a target.
type Setting struct {
	Key, Value string
	Comment    string // explains an id, such as the name of the image
	Secret     bool   // the value is stored as a secret, and the file refers to it
}
