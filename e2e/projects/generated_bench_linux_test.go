//go:build e2e

package projects

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/internal/testing/wait"
)

// compared is a project with a Dockerfile as the guides of Docker write it.
type compared struct {
	base, steps string
	files       map[string]string
	lock        string // a command that writes the lock file
	// manifest is the file of the dependencies. It gets another number in place of 0.0.0 for each start.
	manifest string
}

var comparedProjects = map[string]compared{
	"Python": {
		base: "python:3.13-slim", manifest: "requirements.txt",
		steps: `ENV PYTHONUNBUFFERED=1
WORKDIR /app
RUN useradd app
COPY requirements.txt .
RUN pip install --no-cache-dir -r requirements.txt
COPY . .
USER app
CMD ["gunicorn", "--bind", "0.0.0.0:8000", "app:app"]`,
		files: map[string]string{
			".python-version": "3.13\n", "requirements.txt": flaskRequirements + "# 0.0.0\n",
			"app.py": "from flask import Flask\n\napp = Flask(__name__)\napp.get('/')(lambda: 'hello')\n",
		},
	},
	"Node": {
		base: "node:22-slim", manifest: "package.json",
		lock: "npm install --package-lock-only --omit-lockfile-registry-resolved --no-audit --no-update-notifier",
		steps: `ENV NODE_ENV=production PORT=8000
WORKDIR /app
COPY package.json package-lock.json ./
RUN npm ci --omit=dev --no-audit --no-fund && npm cache clean --force
COPY . .
USER node
CMD ["node", "server.js"]`,
		files: map[string]string{
			"package.json": `{"name": "shop", "description": "0.0.0", "engines": {"node": "22"},
"scripts": {"start": "node server.js"}, "dependencies": {"express": "4.21.2"}}`,
			"server.js": `require("express")().get("/", (_, page) => page.send("hello")).listen(process.env.PORT);`,
		},
	},
}

// BenchmarkGenerated measures the time until the first page, with a generated Dockerfile and with docker build and
// docker run, in turn. The engine has the base. Each start has no container and no manager, and installs the
// dependencies. The limits are 1.2 times the time of Docker plus 2 s, and 1.2 times its image.
func BenchmarkGenerated(b *testing.B) {
	for name, c := range comparedProjects {
		b.Run(name, func(b *testing.B) {
			if exec.Command("docker", "image", "inspect", c.base).Run() != nil {
				testenv.Missing(b, "stand-ins", fmt.Errorf("pull %s, or run make stand-ins IMAGES=%[1]s", c.base))
			}

			ours := c.project(b, "ours")
			peer := c.project(b, "peer")
			ours.generate()
			ours.expect(ours.read(generatedDockerfile), "FROM "+c.base+"\n")
			peer.write("Dockerfile", "FROM "+c.base+"\n"+c.steps+"\n")
			peer.write(".dockerignore", ".git\n.env.local\n")

			tag := filepath.Base(peer.dir)
			var seconds, megabytes [2]float64
			for b.Loop() {
				seconds[0] += c.coldStart(ours, func() { ours.up() })
				megabytes[0] = ours.imageMegabytes(ours.container("web"))
				ours.run("roboconf", "down", "--volumes")

				seconds[1] += c.coldStart(peer, func() {
					peer.run("docker", "build", "--tag", tag, ".")
					peer.run("docker", "run", "--detach", "--name", tag, "--publish",
						fmt.Sprintf("127.0.0.1:%d:8000", peer.port), tag)
				})

				megabytes[1] = peer.imageMegabytes(tag)
				peer.run("docker", "rm", "--force", tag)
				peer.run("docker", "rmi", tag)
			}

			b.ReportMetric(0, "ns/op")
			b.ReportMetric(seconds[0]/float64(b.N), "up-s")
			b.ReportMetric(seconds[1]/float64(b.N), "docker-s")
			b.ReportMetric(1.2*seconds[1]/float64(b.N)+2, "limit-s")
			b.ReportMetric(megabytes[0], "image-MB")
			b.ReportMetric(megabytes[0]/megabytes[1], "image-ratio")
		})
	}
}

func (c compared) project(b *testing.B, name string) *project {
	p := newSource(b, name, c.files)
	if c.lock != "" {
		p.run("docker", "run", "--rm", "--volume", p.dir+":/app", "--workdir=/app", c.base, "sh", "-c", c.lock)
	}
	return p
}

// coldStart returns the seconds from the start of a project with a new manifest until its first page.
func (c compared) coldStart(p *project, start func()) float64 {
	began := time.Now()
	p.write(c.manifest, strings.Replace(c.files[c.manifest], "0.0.0", fmt.Sprint(began.UnixNano()), 1))
	start()

	wait.Until(p.t, "the page", func() error {
		if page, err := p.request("/"); page != "hello" {
			return fmt.Errorf("it is %q: %v", page, err)
		}
		return nil
	})

	return time.Since(began).Seconds()
}

// imageMegabytes returns the size of the image of a container.
func (p *project) imageMegabytes(container string) float64 {
	image := strings.TrimSpace(p.run("docker", "container", "inspect", "--format={{.Image}}", container))
	size, err := strconv.ParseFloat(strings.TrimSpace(p.run("docker", "image", "inspect", "--format={{.Size}}", image)),
		64)
	p.must(err)
	return size / 1e6
}
