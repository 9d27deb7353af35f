//go:build linux

package story

import (
	"maps"
	"testing"

	"github.com/roboconf/workbench/e2e/clustertest"
)

const nginxImage = clustertest.Registry + "/team/nginx:alpine"

// nginxFiles put nginx in front of the web server of pagesProject. It resolves the name web once.
var nginxFiles = map[string]string{
	"compose.yaml": `name: pages
services:
  web: {build: ., restart: always, expose: [8080]}
  nginx:
    image: ` + nginxImage + `
    ports: ['80:80']
    volumes: ['./site.conf:/etc/nginx/conf.d/default.conf:ro']
    depends_on: [web]
`,
	"site.conf": "upstream pages { server web:8080; }\nserver { listen 80; location / { proxy_pass http://pages; } }\n",
}

// BehindNginx tests that a project's own nginx follows its program to each new address, and that replicas can be added
// without a failed request. It needs the image nginx:alpine on this host.
func BehindNginx(t *testing.T, c Cluster, in Ingress) {
	if err := c.Bed.Push(t.Context(), "nginx:alpine", nginxImage); err != nil {
		t.Fatal(err)
	}

	files := maps.Clone(pagesProject)
	maps.Copy(files, nginxFiles)

	s := c.newSiteOf(t, files)
	s.useDomain(t, in)

	runChapters(t,
		chapter{"the first deployment", func(t *testing.T) {
			s.Run(t, s.url, "deploy", "--yes")
			s.expectVersion(t)
		}},
		chapter{"a good update", s.update},
		chapter{"a broken update", s.deployBrokenVersion},
		chapter{"more replicas", func(t *testing.T) {
			s.underLoad(t, func() { s.Run(t, "", "scale", "nginx=2", "web=2", "--yes") })
		}},
		chapter{"an update of the replicas", s.update},
	)
}
