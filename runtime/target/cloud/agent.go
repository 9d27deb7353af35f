package cloud

// AgentUnitPath is the path of the systemd unit that runs the agent of a machine.
const AgentUnitPath = "/etc/systemd/system/roboconf-agent.service"

// AgentUnit returns the systemd unit that runs an agent with the given command line. Existing hosts get the same unit
// from runtime/target/ssh/machine.sh, which explains each line.
func AgentUnit(command string) string {
	return `[Unit]
Description=Agent of Roboconf
Wants=network-online.target
After=network-online.target
StartLimitIntervalSec=0

[Service]
User=root
ExecStart=` + command + `
Restart=always
RestartSec=1
KillMode=process
OOMPolicy=continue
TasksMax=infinity
LimitNOFILE=65536:524288

[Install]
WantedBy=multi-user.target
`
}

// AptLockTimeoutCommand is a shell command that makes apt-get wait ten minutes for the dpkg lock, instead of failing
// immediately. On a new machine, the daily upgrades may take that lock just when the first recipes run
// (canonical/cloud-init 2908).
const AptLockTimeoutCommand = `[ ! -d /etc/apt/apt.conf.d ] ||
	(umask 022 && echo 'DPkg::Lock::Timeout "600";' >/etc/apt/apt.conf.d/10roboconf)`
