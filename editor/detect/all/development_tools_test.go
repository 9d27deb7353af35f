package all_test

import (
	"fmt"
	"testing"

	"github.com/roboconf/workbench/editor/detect"
)

func TestBrowsersOfTestToolsAreNotDownloaded(t *testing.T) {
	files := texts{"package.json": `{"dependencies": {"puppeteer": "*"},
		"devDependencies": {"cypress": "*", "@playwright/test": "*"}}`}

	expectParts(t, describeBuild(t, detect.Choices{}, nodeServer, files).dockerfile,
		"CYPRESS_INSTALL_BINARY=0", "PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD=1", "!PUPPETEER")
	expectParts(t, describeBuild(t, detect.Choices{EarlierModel: true}, nodeServer, files).dockerfile, "!CYPRESS")
}

func TestDevelopmentServersInParallel(t *testing.T) {
	const finding = "runs a development server beside other commands"

	for start, want := range map[string]string{
		"concurrently 'yarn dev:api' 'yarn dev:pages'": finding,
		"run-p dev:*":                                    finding,
		"concurrently vite 'node server.js'":             finding,
		"concurrently 'node server.js' 'node worker.js'": "!" + finding,
	} {
		manifest := fmt.Sprintf(`{"scripts": {"start": %q, "dev:api": "node server.js", "dev:pages": "vite --host"}}`, start)
		expectParts(t, describeBuild(t, detect.Choices{}, nodeServer, texts{"package.json": manifest}).findings, want)
	}
}

func TestAPartDoesNotStartItsFrontEnd(t *testing.T) {
	files := texts{"package.json": `{"scripts": {"start": "concurrently 'npm run server' 'npm run client'",
		"server": "nodemon server.js", "client": "npm start --prefix client"}}`}

	dockerfile := describeBuild(t, detect.Choices{IsPart: true}, nodeServer, files).dockerfile
	expectParts(t, dockerfile, `CMD ["node", "server.js"]`, "!concurrently")
}
