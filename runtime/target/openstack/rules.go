package openstack

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/roboconf/workbench/runtime/target/cloud"
)

// rule is a rule of a security group, in the form in which it is created. Empty fields match everything.
type rule struct {
	Direction    string `json:"direction"`
	Family       string `json:"ethertype"`
	Protocol     string `json:"protocol,omitempty"`
	First        int    `json:"port_range_min,omitempty"`
	Last         int    `json:"port_range_max,omitempty"`
	Prefix       string `json:"remote_ip_prefix,omitempty"`
	Group        string `json:"remote_group_id,omitempty"`
	AddressGroup string `json:"remote_address_group_id,omitempty"`
}

// storedRule is a rule that exists.
type storedRule struct {
	rule
	ID, Description string
}

const (
	ingress  = "ingress"
	egress   = "egress"
	ipv4     = "IPv4"
	anywhere = "0.0.0.0/0"
)

var protocolNames = map[string]string{"6": "tcp", "17": "udp", "132": "sctp", "0": "", "any": ""}

// normalized returns the rule in a form that is equal for all rules that Neutron treats as the same
// (neutron/db/securitygroups_db.py, _rule_to_key).
func (r rule) normalized() rule {
	r.Protocol = strings.ToLower(r.Protocol)
	if name, known := protocolNames[r.Protocol]; known {
		r.Protocol = name
	}

	if r.First <= 1 && r.Last == 65535 {
		r.First = 0
		r.Last = 0
	}

	if r.Prefix == "" && r.Group == "" && r.AddressGroup == "" && r.Family == ipv4 {
		r.Prefix = anywhere
	}

	return r
}

// String returns an incoming rule for users.
func (r rule) String() string {
	ports := "all"
	if r.First > 0 {
		ports = strings.TrimSuffix(fmt.Sprintf("%d-%d", r.First, r.Last), fmt.Sprintf("-%d", r.First))
	}

	source := cmp.Or(r.Prefix, r.Group, r.AddressGroup, "::/0")
	return fmt.Sprintf("%s/%s from %s", ports, cmp.Or(r.Protocol, "any"), source)
}

// toCloudRule returns what a normalized rule allows in over IPv4, or the zero value if it allows nothing.
func (r rule) toCloudRule() cloud.Rule {
	if r.Direction != ingress || r.Family != ipv4 {
		return cloud.Rule{}
	}

	return cloud.Rule{
		Protocol: cmp.Or(r.Protocol, cloud.AllProtocols),
		Source:   r.Prefix,
		First:    int32(r.First),
		Last:     int32(cmp.Or(r.Last, 65535)),
	}
}

// rulesOf returns the normalized rules of a group.
func rulesOf(group resource) (all []rule) {
	for _, r := range group.Rules {
		all = append(all, r.normalized())
	}
	return all
}

// outsideRules returns the rules that open a firewall.
func outsideRules(f cloud.Firewall) (all []rule) {
	for _, r := range f.Rules() {
		all = append(all, rule{
			Direction: ingress,
			Family:    ipv4,
			Protocol:  r.Protocol,
			First:     int(r.First),
			Last:      int(r.Last),
			Prefix:    r.Source,
		})
	}

	return all
}

// describeIncoming formats the incoming rules for users, in sorted order.
func describeIncoming(rules []rule) string {
	var texts []string
	for _, r := range rules {
		if r.Direction == ingress {
			texts = append(texts, r.String())
		}
	}

	slices.Sort(texts)
	return strings.Join(texts, ", ")
}

// fingerprint returns a short text that differs between sets of incoming rules.
func fingerprint(rules []rule) string {
	sum := sha256.Sum256([]byte(describeIncoming(rules)))
	return fmt.Sprintf("%x", sum[:6])
}
