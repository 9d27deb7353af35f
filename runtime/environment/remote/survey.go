package remote

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api/planline"
)

// engineState is the state of Docker on a server, as host.sh names it.
type engineState string

const (
	engineAnswers engineState = "answers"
	engineClosed  engineState = "closed" // Docker is stopped, or refuses the account
	engineAbsent  engineState = "absent"
)

// serverSurvey describes a server before its first push.
type serverSurvey struct {
	system, processor, account string
	memory, disk               int // in MiB; disk is the free space where the engine has its files
	engine                     engineState
	root, apt, systemd         bool // root is also set if sudo works
	triedPassword              bool // sudo was given a password
	ports                      []string
	// lease is set, as JSON, if the server is already a machine of a manager elsewhere.
	lease string
}

// parseSurvey parses the output of the command survey of host.sh.
func parseSurvey(output map[string]string) serverSurvey {
	memory, _ := strconv.Atoi(output["memory"]) // 0 stands for unknown
	disk, _ := strconv.Atoi(output["disk"])
	s := serverSurvey{
		system:        output["name"],
		processor:     output["processor"],
		account:       output["account"],
		memory:        memory >> 10,
		disk:          disk >> 10,
		engine:        engineState(output["engine"]),
		root:          output["sudo"] != "",
		apt:           output["apt"] != "",
		systemd:       output["systemd"] != "",
		lease:         output["lease"],
		triedPassword: output["password"] != "",
	}

	for port := range strings.FieldsSeq(output["ports"]) {
		if n, err := strconv.ParseUint(port, 16, 16); err == nil {
			s.ports = append(s.ports, strconv.FormatUint(n, 10))
		}
	}

	return s
}

// These are the minimum resources of a server, in MiB. A server with 1 GiB of memory reports about 900.
const (
	minMemory = 850
	minDisk   = 2048
)

// review returns what a plan says about the server. https is set if the application also needs port 443.
func (s serverSurvey) review(host string, https bool) (r MachineReview) {
	r.Lines = []planline.Line{planline.Notef("the server %s has %s on %s, %d MiB of memory, %.1f GiB of free disk",
		host, cmp.Or(s.system, "Linux"), s.processor, s.memory, float64(s.disk)/1024)}
	if s.memory > 0 && s.memory < minMemory {
		r.Lines = append(r.Lines, planline.Warningf("with less than 1 GiB of memory, programs may be killed"))
	}

	refuse := func(format i18n.Text, args ...any) { r.Blockers = append(r.Blockers, i18n.Textf(format, args...)) }
	switch {
	case s.engine == engineAnswers:
		return r
	case !s.root && s.triedPassword:
		refuse("sudo refuses %s with the password of embedded.sudo.password; correct it with roboconf secret set, "+
			"or let that account use sudo", s.account)
	case !s.root:
		refuse("%s cannot use Docker on the server, and has no sudo to change that; if sudo needs a password, write "+
			"embedded.sudo.password = ${secret:sudo} in the target, and run roboconf secret set sudo", s.account)
	case !s.systemd || (s.engine == engineAbsent && !s.apt):
		refuse("Docker is only set up on servers with apt and systemd; install and start it, and add %s to its group",
			s.account)
	case s.engine == engineClosed:
		r.Lines = append(r.Lines, planline.Preparationf("start Docker with the server, and let %s use it", s.account))
	case s.disk < minDisk:
		refuse("Docker and the images need at least 2 GiB of free disk")
	default:
		r.Lines = append(r.Lines, installationLine())
	}

	for _, port := range []string{"80", "443"} { // if there is an engine, our own proxy may be using them
		if s.engine == engineAbsent && slices.Contains(s.ports, port) && (https || port == "80") {
			refuse("another program has the port %s of the server; sudo ss -ltnp names it there", port)
		}
	}

	return r
}

// installationLine returns the line of a plan that announces the installation of Docker.
func installationLine() planline.Line {
	return planline.Preparationf("install Docker from the server's distribution, and start the manager with the server")
}
