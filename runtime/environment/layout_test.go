package environment

import "testing"

func TestPushCommand(t *testing.T) {
	for dir, want := range map[string]string{".": "", "roboconf": "", "shop/roboconf": " -C shop", "shop": " -C shop"} {
		if got := PushCommand(dir, "prod"); got != "roboconf deploy -e prod"+want {
			t.Errorf("%s: %s", dir, got)
		}
	}
}
