package targetkeys

import "testing"

func TestKubernetesRules(t *testing.T) {
	for _, c := range []struct{ key, good, bad string }{
		{"kubernetes.server", "https://example.org:6443", "example.org"},
		{"kubernetes.namespace", "shop-2", "Shop"},
		{"kubernetes.kubeconfig", "~/.kube/other", "config"},
		{"kubernetes.pull-secret", "a, b.c", "a, b/c"},
		{"kubernetes.manager.memory", "1Gi", "512"},
		{"engine.constraint", "kubernetes.io/arch=arm64, disk == ssd", "disk!=ssd"},
		{"engine.label.example.org/team", "Sales_1", "two words"},
	} {
		if found := kubernetes.Mistakes(map[string]string{c.key: c.good}); found != nil {
			t.Errorf("%s = %s: %v", c.key, c.good, found)
		}

		if found := kubernetes.Mistakes(map[string]string{c.key: c.bad}); len(found) != 1 || found[0].Key != c.key {
			t.Errorf("%s = %s: %v", c.key, c.bad, found)
		}
	}
}
