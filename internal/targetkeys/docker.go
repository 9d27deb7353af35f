package targetkeys

var docker = Handler{
	Name: "docker", Does: "Machines are containers of a Docker engine.",
	Keys: []Key{
		{Name: "docker.endpoint", Example: "unix:///var/run/docker.sock", Does: "The address of the engine: `unix://`, `tcp://` or `ssh://`. Without it, the engine that the `docker` command uses."},
		{Name: "docker.image", Example: "debian:bookworm-slim", Does: "The image of the containers, by its id or its tag. Without it, a small Debian."},
		{Name: "docker.packages", Type: Words, Example: "python3", Does: "Debian packages that the machine needs, separated by commas. They are installed into its image once."},
		{Name: "docker.ports", Example: "8080:80", Type: List, Does: "Ports of the machine that the host publishes, separated by commas: `HOST:CONTAINER`, `0:CONTAINER` for a free port, `ADDRESS:HOST:CONTAINER`."},
		{Name: "docker.volumes", Example: "data:/var/lib/mysql", Type: List, Does: "Folders that outlive the machine, separated by commas: `NAME:FOLDER`. The next machine at its path finds them again."},
		{Name: "docker.network", Example: "lab", Default: "bridge", Does: "The network that the containers join."},
		{Name: "docker.generate.image", Default: "false", Example: "true", Values: yesNo, Does: "Whether an image that the engine lacks is made of a small Debian instead of being pulled."},
		{Name: "docker.option.run.<option>", Type: Prose, Example: "512m", Does: "An option of `docker run`: `docker.option.run.memory = 512m`."},
		{Name: "docker.option.env.<NAME>", Type: Prose, Example: "value", Does: "A variable of the agent's environment, which its recipes inherit."},
		{Name: "docker.agent", Example: "/usr/local/bin/roboconf-agent", Type: Path, Does: "The program of this host that is the agent. Without it, the image must start one."},
		{Name: "docker.agent.args", Type: Prose, Example: "--verbose", Does: "Arguments of the agent, separated by spaces."},
		{Name: "docker.recipes", Default: "run", Values: []string{"run", "pretend"}, Does: "Whether recipes really run in the container, or are simulated."},
	},
}
