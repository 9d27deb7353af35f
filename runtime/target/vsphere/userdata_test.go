package vsphere

import (
	"encoding/base64"
	"testing"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/userdata"
)

func TestUserDataForCloudInit(t *testing.T) {
	for _, text := range []string{"#cloud-config\n{}\n", "Content-Type: multipart/mixed; boundary=b\n\n--b--\n"} {
		if got := cloudConfig(text); got != text {
			t.Errorf("%q became %q", text, got)
		}
	}
}

// A token stays in the settings of a machine, for its agent. User data that may have a password do not.
func TestUserDataForTheAgent(t *testing.T) {
	join := userdata.Join{URL: "https://manager:28568", CA: "authority", Token: "token"}.Format()
	for text, want := range map[string]string{
		join:                  base64.StdEncoding.EncodeToString([]byte(join)),
		"password = secret\n": "",
		cloudConfig(join):     "",
	} {
		if values, err := guestInfo(target.Spec{UserData: text}); err != nil ||
			values["guestinfo.roboconf.userdata"] != want {
			t.Errorf("%q: %q, %v", text, values["guestinfo.roboconf.userdata"], err)
		}
	}
}
