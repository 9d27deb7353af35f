package launch

import (
	"runtime/debug"
	"testing"
)

func TestVersion(t *testing.T) {
	if got := Version("v1.2.3"); got != "v1.2.3" {
		t.Errorf("the linker said v1.2.3, the program says %s", got)
	}

	for recordedVersion, want := range map[string]string{
		"v0.0.0-20261222030359-8edc7376ad09": "v0.0.0-20261222030359-8edc7376ad09",
		"(devel)":                            "unversioned",
		"":                                   "unversioned",
	} {
		if got := versionFromBuildInfo(&debug.BuildInfo{
			Main: debug.Module{Version: recordedVersion},
		}, true); got != want {
			t.Errorf("recorded %q, linked %q, want %q", recordedVersion, got, want)
		}
	}

	if got := versionFromBuildInfo(nil, false); got != "unversioned" {
		t.Errorf("without a record: %q", got)
	}
}
