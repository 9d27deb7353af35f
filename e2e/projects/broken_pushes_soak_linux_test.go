//go:build e2e && soak

package projects

import (
	"testing"

	"github.com/roboconf/workbench/e2e"
)

const notesDockerfile = `FROM python:3.13-slim
WORKDIR /app
COPY requirements.txt .
RUN pip install --no-cache-dir -r requirements.txt
COPY app.py .
RUN mkdir uploads
CMD ["gunicorn", "--bind=0.0.0.0:8000", "app:app"]
`

// notesBehindNginx is the usual Compose file: nginx calls the program by its name, and nothing has a health check but
// the database.
const notesBehindNginx = `services:
  nginx:
    image: nginx:alpine
    ports: ["80:80"]
    volumes: ["./nginx.conf:/etc/nginx/conf.d/default.conf:ro"]
    depends_on: [web]
  web:
    build: .
    expose: ["8000"]
    environment: &database {DATABASE_URL: "postgresql://postgres:notes@db/postgres"}
    volumes: ["uploads:/app/uploads"]
    depends_on: {migrate: {condition: service_completed_successfully}, db: {condition: service_healthy}}
  migrate:
    build: .
    command: python app.py
    environment: *database
    depends_on: {db: {condition: service_healthy}}
  db:
    image: postgres:16
    environment: {POSTGRES_PASSWORD: notes}
    volumes: ["rows:/var/lib/postgresql/data"]
    healthcheck: {test: pg_isready -h 127.0.0.1, interval: 2s, retries: 60}
volumes:
  uploads:
  rows:
`

// TestOneServer has the same story for a project without a Dockerfile, whose temporary copy takes the requests.
func TestBrokenPushesBehindNginx(t *testing.T) {
	t.Parallel()
	e2e.Images("postgres:16").Require(t)

	files := filesWithUploads(t)
	delete(files, "Procfile")
	files["Dockerfile"] = notesDockerfile
	files["compose.yaml"] = notesBehindNginx
	files["nginx.conf"] = "server { listen 80; location / { proxy_pass http://web:8000; } }\n"

	b := newBedWith(t, files)
	b.addProd(b.project, "notes.test")
	b.run("roboconf", "push", prod, "--yes")
	b.brokenPushesLoseNothing("Second")
}
