package azure

import (
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/azure/azuretest"
)

// rule returns a security rule for "ACCESS DIRECTION PROTOCOL PORTS PEER".
func rule(priority int, text string) object {
	f := strings.Fields(text)
	p := object{
		"priority": priority, "access": f[0], "direction": f[1], "protocol": f[2], "destinationPortRange": f[3],
		"sourceAddressPrefix": f[4], "destinationAddressPrefix": "*",
	}

	if f[1] == "Outbound" {
		p["sourceAddressPrefix"] = "*"
		p["destinationAddressPrefix"] = f[4]
	}

	return object{"properties": p}
}

func TestReview(t *testing.T) {
	ssh := rule(100, "Allow Inbound Tcp 22 *")
	web := rule(110, "Allow Inbound * 80-90 Internet")

	group := []string{keySecurityGroup, "open"}
	network := []string{keyNetwork, "shop", keySubnet, "web"}
	private := slices.Concat(network, []string{keyPublic, "false"})
	onSubnet := object{"networkSecurityGroup": object{"id": azuretest.ID("shops", typeSecurityGroup, "open")}}
	for _, c := range []struct {
		name               string
		more               []string
		subnet             object
		rules              []object
		warnings, blockers []string // a part of each
	}{
		{name: "own"},
		{name: "complete", more: group, rules: []object{ssh, web}},
		{
			name: "no SSH", more: group, rules: []object{web, rule(200, "Allow Inbound Tcp 22 10.0.0.0/8")},
			blockers: i18n.Strings(i18n.RawAll([]string{
				"the security group open does not open port 22 to 0.0.0.0/0; add the rule: " +
					"az network nsg rule create -g 'shops' --nsg-name open -n roboconf-4096 --priority 4096 " +
					"--direction Inbound --protocol 'Tcp' " +
					"--source-address-prefixes 0.0.0.0/0 --destination-port-ranges '22'",
			})),
		},
		{
			name: "SSH for some", more: group, rules: []object{rule(100, "Allow Inbound Tcp 22 203.0.113.7")},
			warnings: i18n.Strings(i18n.RawAll([]string{
				"port 22 to 0.0.0.0/0", "--priority 4095 --direction Inbound --protocol 'Tcp'",
			})),
		},
		{
			name: "SSH for the allowed", more: append([]string{target.AllowKey, "203.0.113.7"}, group...),
			rules: []object{rule(100, "Allow Inbound Tcp 22 203.0.113.0/24"), web},
		},
		{
			name: "members", more: group, rules: []object{ssh, web, rule(111, "Deny Inbound * * *")},
			warnings: i18n.Strings(i18n.RawAll([]string{
				"reaching each other on all ports; add the rule: az network nsg rule create -g 'shops' --nsg-name open " +
					"-n roboconf-109 --priority 109 --direction Inbound --protocol '*' " +
					"--source-address-prefixes 10.80.0.0/16",
			})),
		},
		{name: "members first", more: group, rules: []object{
			rule(4000, "Deny Inbound * * *"), ssh, web, rule(300, "Allow Inbound * * VirtualNetwork"),
		}},
		{
			name: "no packages", more: group, rules: []object{ssh, web, rule(500, "Deny Outbound Tcp 443 Internet")},
			warnings: i18n.Strings(i18n.RawAll([]string{"--priority 499 --direction Outbound --protocol " +
				"'Tcp' --destination-address-prefixes"})),
		},
		{
			name: "group of the subnet", more: network, subnet: onSubnet, rules: []object{web},
			blockers: i18n.Strings(i18n.RawAll([]string{"port 22"})),
		},
		{
			name: "private subnet", more: private, subnet: object{"defaultOutboundAccess": false},
			warnings: i18n.Strings(i18n.RawAll([]string{
				"the subnet web has no way out",
				"connected to it reach port 22, 80",
			})),
		},
		{
			name: "gateway", more: private,
			subnet:   object{"defaultOutboundAccess": false, "natGateway": object{"id": "nat"}},
			warnings: i18n.Strings(i18n.RawAll([]string{"no public address"})),
		},
		{
			name: "join", more: []string{target.ConnectKey, "join"},
			warnings: i18n.Strings(i18n.RawAll([]string{"port 80 is closed from outside"})),
		},
		{name: "join without SSH", more: append([]string{target.ConnectKey, "join"}, group...), rules: []object{web}},
		{
			name: "SCTP", more: []string{target.PortsKey, "9:9/sctp"},
			warnings: i18n.Strings(i18n.RawAll([]string{"port 9/sctp stays closed"})),
		},
		{
			name:     "missing",
			more:     []string{keySecurityGroup, "other"},
			blockers: i18n.Strings(i18n.RawAll([]string{"ResourceNotFound"})),
		},
		{
			name: "elsewhere", more: append([]string{keyLocation, "eastus"}, network...),
			blockers: i18n.Strings(i18n.RawAll([]string{
				"the network shop is in another location: westeurope, not eastus",
			})),
		},
	} {
		w := azuretest.New()
		shops(t, w, c.subnet, c.rules...)

		usual := []string{target.ConnectKey, "ssh", keyGroup, "shops", target.PortsKey, "80:80"}
		r, err := handler(t, w).Review(t.Context(), spec(properties(append(usual, c.more...)...)))
		if err != nil || !slices.EqualFunc(i18n.Strings(r.Cautions), c.warnings, strings.Contains) ||
			!slices.EqualFunc(i18n.Strings(r.Refusals), c.blockers, strings.Contains) || w.Changes() != nil {
			t.Errorf("%s: %+v, %v", c.name, r, err)
		}
	}
}

func TestReviewNamesWhatIsCreated(t *testing.T) {
	r, err := handler(t, azuretest.New()).Review(t.Context(), spec(overSSH()))
	if err != nil || !r.OwnFirewall ||
		strings.Join(i18n.Strings(r.Created), ", ") != "a resource group, a network, security groups" {
		t.Errorf("%+v, %v", r, err)
	}
}
