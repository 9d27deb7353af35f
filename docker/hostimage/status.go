package hostimage

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// ErrUnfinished means that dpkg has begun to install or remove a needed package, and has not finished.
var ErrUnfinished = i18n.Errorf("dpkg has not finished with packages of this host")

// parseState returns the state in a Status field, such as "install ok unpacked", and whether the package has files.
//
// The states are listed in dpkg(1), section "Package states". A package that waits for triggers is unpacked and
// configured (dpkg's doc/spec/triggers.txt), so it counts as installed. While apt runs, libc-bin is in such a state.
func parseState(status string) (state string, present bool) {
	state = status[strings.LastIndex(status, " ")+1:]
	switch state {
	case stateInstalled, "triggers-pending", "triggers-awaited":
		return stateInstalled, true
	case "half-installed", "unpacked", "half-configured":
		return state, true
	}

	return state, false // not-installed, config-files
}

const stateInstalled = "installed"

// readStatus returns the paragraph of each package. A running dpkg writes changes to numbered files in the folder
// updates, and merges them into the status file later.
func readStatus(root string) ([]string, error) {
	dir := filepath.Join(root, "var/lib/dpkg")
	text, err := os.ReadFile(filepath.Join(dir, "status"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, ErrNoDebian
	}
	if err != nil {
		return nil, i18n.Errorf("read the list of packages: %w", err)
	}

	updates, _ := os.ReadDir(filepath.Join(dir, "updates")) // The folder is optional.
	for _, u := range updates {
		if strings.Trim(u.Name(), "0123456789") == "" {
			// dpkg may have removed the file in the meantime.
			more, _ := os.ReadFile(filepath.Join(dir, "updates", u.Name()))
			text = append(append(text, "\n\n"...), more...)
		}
	}

	latest := map[string]string{}
	for paragraph := range strings.SplitSeq(string(text), "\n\n") {
		f := parseFields(paragraph)
		latest[f["Package"]+":"+f["Architecture"]] = paragraph
	}

	var list []string
	for _, name := range slices.Sorted(maps.Keys(latest)) {
		list = append(list, latest[name])
	}

	return list, nil
}

// withoutTriggers returns the paragraph of a package as it will be after its triggers have run, because an image may
// lack the packages that it waits for.
func withoutTriggers(paragraph string) string {
	var lines []string
	for line := range strings.SplitSeq(strings.Trim(paragraph, "\n"), "\n") {
		switch key, _, _ := strings.Cut(line, ":"); key {
		case "Triggers-Pending", "Triggers-Awaited", "Config-Version":
		case "Status":
			lines = append(lines, line[:strings.LastIndex(line, " ")+1]+stateInstalled)
		default:
			lines = append(lines, line)
		}
	}

	return strings.Join(lines, "\n")
}

// CheckFullyInstalled returns an error if one of the packages is half installed.
func (h *Host) CheckFullyInstalled(packages []string) error {
	var list []string
	for _, name := range packages {
		if p := h.packages[name]; p != nil && p.state != stateInstalled {
			list = append(list, name+" is "+p.state)
		}
	}

	if list == nil {
		return nil
	}

	return i18n.Errorf("%w: %s; wait until apt has finished, or run dpkg --configure -a",
		ErrUnfinished, strings.Join(list, ", "))
}
