package image

import (
	"reflect"
	"testing"
)

func FuzzNetworkDefinitionsSurviveTheirItems(f *testing.F) {
	f.Add("internal, subnet=10.5.0.0/24, gateway=10.5.0.1, address=10.5.0.9, alias=db")
	f.Add("external, name=proxy")
	f.Add("driver=macvlan, option.parent=eth0, ipv6")

	f.Fuzz(func(t *testing.T, text string) {
		n, err := ParseNetwork("back", Items(text))
		if err != nil {
			return
		}

		again, err := ParseNetwork("back", n.Items())
		if err != nil || !reflect.DeepEqual(again.NetworkDefinition, n.NetworkDefinition) {
			t.Errorf("%q became %q: %v", text, n.Items(), err)
		}
	})
}

func TestInvalidNetworksAreRefused(t *testing.T) {
	for _, text := range []string{"address=10.5.0.9", "external, internal", "gateway=10.5.0.1", "subnet=x", "private"} {
		if _, err := ParseNetwork("back", Items(text)); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}
