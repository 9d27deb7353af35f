package vsphere

import (
	"context"
	"net/http"
	"net/url"
	"strings"
	"time"
)

// guestPath is the file that agents with the setting @iaas-vmware read (TG-41).
const guestPath = "/tmp/roboconf.properties"

// copyUserData writes the user data into a running machine, for templates without cloud-init. If the guest tools do not
// run yet, it returns how long to wait before the next attempt.
func (c *client) copyUserData(
	ctx context.Context, s settings, vm ref, userData string,
) (again time.Duration, err error) {
	o, err := c.getObject(ctx, c.managerRef("guestOperationsManager"), "fileManager")
	if err != nil {
		return 0, err
	}

	started, err := c.call(ctx, o.values["fileManager"].asRef(), "InitiateFileTransferToGuest", vm.toNode("vm"),
		element("auth", textNode("interactiveSession", "false"), textNode("username", s.guestUser),
			textNode("password", s.guestPassword)).withType("NamePasswordAuthentication"),
		textNode("guestFilePath", guestPath),
		element("fileAttributes", intNode("permissions", 0o600)).withType("GuestPosixFileAttributes"),
		intNode("fileSize", len(userData)), trueNode("overwrite"))
	if isFault(err, "GuestOperationsUnavailable") {
		return 2 * time.Second, nil
	}
	if err != nil {
		return 0, err
	}

	to := started.text

	// A server that does not know its own name uses * as the host (API reference, the return value).
	if u, err := url.Parse(c.url); err == nil {
		to = strings.Replace(to, "://*", "://"+u.Hostname(), 1)
	}

	r, err := http.NewRequestWithContext(ctx, http.MethodPut, to, strings.NewReader(userData))
	if err != nil {
		return 0, err
	}

	answer, err := c.http.Do(r)
	if err != nil {
		return 0, err
	}
	defer answer.Body.Close()

	if answer.StatusCode >= http.StatusMultipleChoices {
		return 0, statusError{answer.StatusCode, r.URL.Host}
	}

	return 0, nil
}
