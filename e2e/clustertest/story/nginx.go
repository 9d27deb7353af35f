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

// BehindNginx tests that a project's own nginx only calls ready replicas of its program, and that replicas can be added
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
		chapter{"a version with server errors", s.deployVersionWithErrors},
		chapter{"more replicas", func(t *testing.T) {
			s.underLoad(t, func() { s.Run(t, "", "scale", "nginx=2", "web=2", "--yes") })
		}},
		chapter{"an update of the replicas", s.update},
		chapter{"a replica with server errors", s.deployVersionWithErrors},
	)
}

// deployVersionWithErrors deploys a program that listens, but answers with 500. No visitor must reach it.
func (s *site) deployVersionWithErrors(t *testing.T) {
	const (
		good = `CMD ["httpd"`
		// Without index.html, the httpd of BusyBox runs cgi-bin/index.cgi.
		broken = `RUN cd /www && rm index.html && mkdir cgi-bin && cd cgi-bin && ` +
			`printf '#!/bin/sh\necho Status: 500 Broken; echo\n' >index.cgi && chmod +x index.cgi` + "\n" + good
	)

	s.Edit(t, pagesDockerfile, good, broken)
	defer s.Edit(t, pagesDockerfile, broken, good)

	s.underLoad(t, func() { s.Fails(t, "answers GET / with 500", "deploy", "--yes") })
	s.expectVersion(t)
}
