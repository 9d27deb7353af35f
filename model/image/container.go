package image

import (
	"io/fs"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
)

// VolumeKind says where the files of a Volume are.
type VolumeKind uint8

// The kinds of volumes.
const (
	// Anonymous files are in a volume of their machine, which is filled from the image.
	Anonymous VolumeKind = iota
	// Named files are in a volume that the components of the application share.
	Named
	// Bind files are on the host.
	Bind
)

// SubpathOption is the prefix of the volume option that sets Volume.Subpath.
const SubpathOption = "subpath="

// Volume is an item of KeyVolumes.
type Volume struct {
	Kind VolumeKind
	// Source is the name of a Named volume, or the path of a Bind, which may be relative to the project or begin with
	// ~.
	Source, Target string
	// Subpath is the folder in a Named volume that is mounted. It is "" for the whole volume.
	Subpath  string
	ReadOnly bool
	// NoCopy means that a new volume is not filled from the image.
	NoCopy bool
	// Definition describes a Named volume. Only MountIn and Mounts set it.
	Definition *VolumeDefinition
}

var (
	errVolume = i18n.Errorf("is not [SOURCE:]FOLDER[:OPTIONS]")
	errPorts  = i18n.Errorf("is not [ADDRESS:]HOST:CONTAINER[/PROTOCOL]")
	errWeb    = i18n.Errorf("is not PORT[/PATH], such as 8000 or 8000/health")
	// volumeName matches the names that engines accept.
	volumeName = regexp.MustCompile(`^[a-zA-Z0-9][a-zA-Z0-9_.-]*$`)
	// volumeOptions are the options that the Compose specification (services, volumes, short syntax) and docker run
	// accept.
	volumeOptions = strings.Fields("ro rw z Z nocopy cached delegated consistent shared rshared slave rslave private rprivate")
)

// ParseVolume parses the short syntax of a volume in Compose. A source that begins with / . or ~ is a path. A named
// volume may also have the option subpath=FOLDER.
func ParseVolume(text string) (Volume, error) {
	parts := strings.Split(text, ":")
	v := Volume{Target: parts[0]}
	if len(parts) > 1 {
		v = Volume{Kind: Named, Source: parts[0], Target: parts[1]}
	}
	if v.Source != "" && strings.ContainsAny(v.Source[:1], "/.~") {
		v.Kind = Bind
	}

	if len(parts) > 3 || !path.IsAbs(v.Target) || (v.Kind == Named && !volumeName.MatchString(v.Source)) {
		return Volume{}, errVolume
	}

	v.Target = path.Clean(v.Target)
	if v.Target == "/" {
		return Volume{}, errVolume
	}

	if len(parts) == 3 {
		for option := range strings.SplitSeq(parts[2], ",") {
			subpath, isSubpath := strings.CutPrefix(option, SubpathOption)
			if isSubpath && v.Kind == Named && fs.ValidPath(subpath) {
				v.Subpath = subpath
			} else if !slices.Contains(volumeOptions, option) {
				return Volume{}, errVolume
			}

			v.ReadOnly = v.ReadOnly || option == "ro"
			v.NoCopy = v.NoCopy || option == "nocopy"
		}
	}

	return v, nil
}

// maxPorts limits a range, because an engine starts a process for each published port.
const maxPorts = 1000

// ParsePorts parses the short syntax of ports in Compose. It returns items of machine.ports, one for each port of the
// container.
func ParsePorts(text string) (items []string, err error) {
	text, protocol, _ := strings.Cut(text, "/")
	before, inner := cutLast(text)
	address, host := cutLast(before)
	first, last, ok := model.ParsePortRange(inner)

	hostFirst, hostLast, hostOK := model.ParsePortRange(host)
	if host == "" {
		host = "0"
		hostOK = true
	}

	if !ok || !hostOK || last-first >= maxPorts ||
		(last > first && hostFirst != 0 && hostLast-hostFirst != last-first) {
		return nil, errPorts
	}

	for n := range int(last-first) + 1 {
		if last > first && hostFirst != 0 {
			host = strconv.Itoa(int(hostFirst) + n)
		}

		item := strings.TrimPrefix(address+":"+host+":"+strconv.Itoa(int(first)+n), ":")
		if protocol != "" {
			item += "/" + protocol
		}

		if _, err := model.ParsePublishedPort(item); err != nil {
			return nil, errPorts
		}

		items = append(items, item)
	}

	return items, nil
}

// ParseWeb parses the value of KeyWeb: the port of the container on which the program should serve HTTP, and the path
// that shows whether it is ready. The path is "/" by default, and may have a query.
func ParseWeb(text string) (port uint16, path string, err error) {
	digits, rest, _ := strings.Cut(text, "/")
	n, err := strconv.ParseUint(digits, 10, 16)
	if err != nil || n == 0 || strings.ContainsAny(rest, " #") {
		return 0, "", errWeb
	}

	if _, err := url.ParseRequestURI("/" + rest); err != nil {
		return 0, "", errWeb
	}

	return uint16(n), "/" + rest, nil
}

var (
	forwardForm = regexp.MustCompile(`^([1-9]\d*):(\w[\w.-]*:([1-9]\d*))$`)
	errForward  = i18n.Errorf("is not PORT:HOST:PORT, such as 5432:db:5432")
)

// ParseForward parses an item of KeyLocalhost. It returns a port of localhost in the container, and the HOST:PORT that
// this port is forwarded to.
func ParseForward(text string) (port uint16, to string, err error) {
	m := forwardForm.FindStringSubmatch(text)
	if m == nil {
		return 0, "", errForward
	}

	local, localErr := strconv.ParseUint(m[1], 10, 16)
	if _, err := strconv.ParseUint(m[3], 10, 16); err != nil || localErr != nil {
		return 0, "", errForward
	}

	return uint16(local), m[2], nil
}

// cutLast cuts a text at its last colon. after is the whole text if there is none.
func cutLast(text string) (before, after string) {
	at := strings.LastIndexByte(text, ':')
	return text[:max(at, 0)], text[at+1:]
}
