package scaffold

import (
	"strings"
	"testing"
)

func TestWorkersWaitForTheMigrationAndSchedulersRunOnce(t *testing.T) {
	p := initProject(t, files{
		"package.json": `{"scripts": {"start": "node index.js", "worker": "node worker.js", "cron": "node cron.js"}, ` +
			`"dependencies": {"express": "^5", "pg": "^8", "node-cron": "^4"}}`,
		"index.js":                 "app.listen(process.env.PORT)",
		"worker.js":                "work()",
		"cron.js":                  "cron.schedule('* * * * *', task)",
		"migrations/001_birds.sql": "CREATE TABLE birds (id int);",
	}, InitOptions{})

	p.wantText("roboconf/graph/Worker/recipe.properties", "command = node worker.js\n", "env.DATABASE_URL")
	p.wantText("roboconf/graph/Schema/recipe.properties", "job = true\n")

	if graph := p.snapshot()["roboconf/graph/main.graph"]; strings.Count(graph, "Schema.ip") != 3 {
		t.Errorf("not all three processes wait for the job:\n%s", graph)
	}

	p.wantText("roboconf/descriptor/application.rollout", "\nat most 1 Cron\n")
}

func TestNoJobAppliesWhatTheServerLoadsFromAPart(t *testing.T) {
	const server = "services:\n  db:\n    image: postgres:16\n    environment: {POSTGRES_PASSWORD: a}\n"
	for mount, wantsJob := range map[string]bool{
		"./ws/db/init:/docker-entrypoint-initdb.d":                       false,
		"./ws/db/init/001_birds.sql:/docker-entrypoint-initdb.d/all.sql": false,
		"./ws/db/init:/backup":                                           true,
	} {
		p := initProject(t, twoServers(files{
			"compose.yaml":             server + "    volumes: [" + mount + "]\n",
			"ws/db/init/001_birds.sql": "CREATE TABLE birds (id int);",
		}), InitOptions{})

		if _, hasJob := p.snapshot()["roboconf/Dockerfile.ws-schema"]; hasJob != wantsJob {
			t.Errorf("%s: the model has a job: %t", mount, hasJob)
		}
	}
}
