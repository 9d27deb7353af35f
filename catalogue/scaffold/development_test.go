package scaffold

import (
	"strings"
	"testing"
)

// typeScriptServer is a server with a development script, whose Procfile has a worker with the given command.
func typeScriptServer(worker string) files {
	return files{
		"package.json": `{"scripts": {"dev": "tsx watch src/index.ts", "build": "tsc", "test": "vitest"},
			"dependencies": {"express": "5"}, "devDependencies": {"tsx": "4", "typescript": "5", "vitest": "3"}}`,
		"Procfile":      "web: node dist/index.js\nworker: " + worker + "\n",
		"src/index.ts":  "app.listen(process.env.PORT)\n",
		"src/a.test.ts": "\n",
	}
}

const workerRecipe = "roboconf/graph/Worker/recipe.properties"

func TestAllProcessesShareTheDevelopmentImage(t *testing.T) {
	p := initProject(t, typeScriptServer("tsx src/worker.ts"), InitOptions{})

	const shared = "dev.dockerfile = roboconf/Dockerfile.dev\n"
	p.wantText(webRecipe, shared, `dev.command = ["tsx", "watch", "src/index.ts"]`, "test.command = ")
	p.wantText(workerRecipe, shared)
}

func TestAWorkerThatNeedsTheBuildKeepsTheProductionImage(t *testing.T) {
	p := initProject(t, typeScriptServer("node dist/worker.js"), InitOptions{})

	p.wantText(webRecipe, "test.dockerfile = roboconf/Dockerfile.dev\n")
	if all := p.snapshot(); strings.Contains(all[webRecipe]+all[workerRecipe], "\ndev.") {
		t.Errorf("the recipes are:\n%s\n%s", all[webRecipe], all[workerRecipe])
	}
}

func TestEarlierModelGetsNoDevelopmentMode(t *testing.T) {
	p := initProject(t, files{"requirements.txt": "flask\n", "app.py": "app = Flask(__name__)\n"}, InitOptions{})
	p.write(files{initRecord: strings.Replace(p.snapshot()[initRecord], `"whole": true,`, "", 1)})
	p.write(files{"requirements-dev.txt": "pytest\n"})

	report := p.report(InitOptions{})
	if strings.Contains(report, "Dockerfile.dev") || !strings.Contains(report, "to get both: roboconf init --reset") {
		t.Errorf("the report is:\n%s", report)
	}
}

func TestADevelopmentStageIsNamed(t *testing.T) {
	p := initProject(t, files{"Dockerfile": "FROM node AS dev\nCMD npm run dev\nFROM nginx\nEXPOSE 80\n"}, InitOptions{})

	if report := p.report(InitOptions{}); !strings.Contains(report, "dev.target = dev") {
		t.Errorf("the report is:\n%s", report)
	}
}
