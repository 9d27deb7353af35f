package vsphere

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cloud"
)

// maxUserData is what fits into a value of guestinfo, 64 KB, in base64 and with the frame of the guest tools.
const maxUserData = 48_000

// userDataPath is the file of the user data on the machine.
const userDataPath = "/etc/roboconf-agent/user-data"

// agentUserDataKey is the guestinfo key that agents with the setting @iaas-vmware read (TG-41).
const agentUserDataKey = "guestinfo.roboconf.userdata"

var errUserData = i18n.Errorf("the user data are too long")

// cloudInitFile is an entry of the cloud-init module write_files.
type cloudInitFile struct {
	Path        string `json:"path"`
	Permissions string `json:"permissions"`
	Encoding    string `json:"encoding"`
	Content     []byte `json:"content"` // JSON has it in base64
}

// cloudConfig returns a configuration that makes cloud-init write the user data, and start the agent of the template as
// a service. It is JSON, which is valid YAML. User data that are already meant for cloud-init are returned unchanged.
func cloudConfig(userData string) string {
	if targetkeys.UserDataHeader(userData) != "" || strings.HasPrefix(userData, "Content-Type: multipart/") {
		return userData
	}

	unit := cloud.AgentUnit("roboconf-agent --parameters file:" + userDataPath)
	config := struct {
		Files    []cloudInitFile `json:"write_files"`
		Commands [][]string      `json:"runcmd"`
	}{
		[]cloudInitFile{
			{userDataPath, "0600", "b64", []byte(userData)},
			{cloud.AgentUnitPath, "0644", "b64", []byte(unit)},
		},
		[][]string{
			{"sh", "-c", cloud.AptLockTimeoutCommand},
			{"systemctl", "daemon-reload"},
			{"systemctl", "enable", "--now", "roboconf-agent"},
		},
	}

	text, _ := json.Marshal(config) // it has strings only
	return "#cloud-config\n" + string(text) + "\n"
}

// guestInfo returns the values that cloud-init reads in the machine (its documentation, data source VMware). redact
// makes it delete the user data there once they are read, because they contain secrets.
func guestInfo(s target.Spec) (map[string]string, error) {
	userData, err := cloud.UserData(cloudConfig(s.UserData), maxUserData)
	if err != nil {
		return nil, i18n.Errorf("%w: %w", errUserData, err)
	}

	encoding := "base64"
	if bytes.HasPrefix(userData, []byte{0x1f, 0x8b}) { // the data source does not detect compression itself
		encoding = "gzip+base64"
	}

	metadata, _ := json.Marshal(map[string]any{
		"instance-id": instanceID(s.Key), "local-hostname": s.Key.Name(63), "redact": []string{"userdata"},
	})
	values := map[string]string{
		"guestinfo.userdata": base64.StdEncoding.EncodeToString(userData), "guestinfo.userdata.encoding": encoding,
		"guestinfo.metadata": base64.StdEncoding.EncodeToString(metadata), "guestinfo.metadata.encoding": "base64",
	}

	if cloud.IsJoinUserData(s.UserData) {
		values[agentUserDataKey] = base64.StdEncoding.EncodeToString([]byte(s.UserData))
	}

	return values, nil
}
