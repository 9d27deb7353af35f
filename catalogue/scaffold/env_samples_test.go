package scaffold

import (
	"maps"
	"strings"
	"testing"
)

func composeWithSamples(more files) files {
	content := files{
		"compose.yaml": "services:\n  db: {image: postgres, environment: {POSTGRES_PASSWORD: '${PASSWORD:?}'}}\n" +
			"  api: {image: api, env_file: [api/.env, api/live.env]}\n",
		".env.example":     "PASSWORD=sample\n",
		"api/.env.example": "KEY=sample\n",
	}

	maps.Copy(content, more)
	return content
}

func TestMissingDotenvIsCreatedFromItsSample(t *testing.T) {
	p := project{t, realTempDir(t)}
	p.write(composeWithSamples(files{".gitignore": "*.env\n"}))

	p.wantIn(p.report(InitOptions{}), "api/.env is created as a copy of api/.env.example")
	if p.read("api/.env") != "" {
		t.Fatal("a plan has written a file")
	}

	p.init(InitOptions{})
	p.wantText(".env", "PASSWORD=sample\n")
	p.wantText("api/.env", "KEY=sample\n")
	p.wantText("roboconf/graph/Api/recipe.properties", "lab:api/.env")

	// An environment would get this file too.
	p.wantIn(p.report(InitOptions{}), "api/live.env is missing")

	p.write(files{"api/.env": ""})
	p.init(InitOptions{})
	if p.read("api/.env") != "" {
		t.Error("init has created the file for an existing model")
	}
}

func TestDotenvThatExistsOrThatGitWouldSeeIsNotWritten(t *testing.T) {
	p := initProject(t, composeWithSamples(files{".gitignore": "/.env\n", ".env": "PASSWORD=own\n"}), InitOptions{})

	if p.read(".env") != "PASSWORD=own\n" || p.read("api/.env") != "" {
		t.Errorf(".env is %q, and api/.env is %q", p.read(".env"), p.read("api/.env"))
	}
	if report := p.report(InitOptions{}); !strings.Contains(report, "cp api/.env.example api/.env") {
		t.Errorf("the report is:\n%s", report)
	}
}

func TestPartsGetDefaultsFromTheReadmeOfTheRepository(t *testing.T) {
	p := initProject(t, twoServers(files{
		"README.md": "Create .env:\n\n```\nPAGE_SIZE=20\nCDN=https://cdn.author.test\nLEVEL=3 npm start\n```\n\n" +
			"In production:\n\n    PAGE_SIZE=50\n",
		"api/settings.js": "use(process.env.PAGE_SIZE, process.env.CDN, process.env.LEVEL, {expiresIn: process.env.LIFE})",
	}), InitOptions{})

	recipe := p.read("roboconf/graph/Api/recipe.properties")
	p.wantIn(recipe, "${PAGE_SIZE:-20}", "${LIFE:-1d}")
	p.wantNotIn(recipe, "CDN")
	p.wantNotIn(recipe, "LEVEL")
	p.wantIn("\n"+p.report(InitOptions{}), "\nREADME.md: defaults come from here for PAGE_SIZE")
}
