package scaffold

import (
	"fmt"
	"strings"
	"testing"
)

func railsProject(driver string) files {
	return files{
		"Gemfile":                           "gem \"rails\"\ngem \"" + driver + "\"\n",
		"config/application.rb":             "class Application < Rails::Application\nend\n",
		"config/database.yml":               "production:\n  primary:\n  cache:\n  queue:\n  cable:\n",
		"config/environments/production.rb": "config.force_ssl = true\n",
	}
}

func TestEachDatabaseOfRailsExists(t *testing.T) {
	for _, driver := range []string{"pg", "trilogy"} {
		p := initProject(t, railsProject(driver), InitOptions{})
		p.wantIn(p.read(webRecipe), "_0_database}}_queue")
		p.wantIn(p.read(instances), "more_databases: cable cache queue;")
	}
}

func TestRailsWithItsOwnDockerfileServesALab(t *testing.T) {
	project := railsProject("pg")
	project["Dockerfile"] = "FROM ruby\nEXPOSE 3000\n"

	p := initProject(t, project, InitOptions{})
	p.wantIn(p.read(instances), "more_databases: cable cache queue;")
	p.wantIn(p.read(webRecipe), "env.RUBYOPT = -r/etc/roboconf/rails.rb")
	p.wantIn(p.read(webRecipe), "file./etc/roboconf/rails.rb = text:")
}

func TestThePublicAddressOverridesDotenv(t *testing.T) {
	p := initProject(t, files{
		"package.json": "{}",
		"server.js":    "cors({ origin: process.env.CLIENT_URL }); app.listen(3000)",
		".env":         "CLIENT_URL=http://localhost:5173\n",
	}, InitOptions{})

	p.wantIn(p.read(webRecipe), "env.CLIENT_URL = {{ROBOCONF_PUBLIC_URL}}\n")
	p.wantNotIn(p.read(webRecipe), "env-literal")
}

func TestABuildGetsAPlaceholderForTheAddress(t *testing.T) {
	p := initProject(t, files{
		"package.json": `{"scripts": {"build": "tsc", "start": "node server.js"}}`,
		"server.js":    "process.env.APP_URL.trim(); process.env.SITE_URL; app.listen(3000)",
		".env.example": "APP_URL=http://localhost:3000\n",
	}, InitOptions{})

	p.wantIn(p.read(webRecipe), "env.APP_URL = {{ROBOCONF_PUBLIC_URL}}\n")
	p.wantIn(p.read("roboconf/Dockerfile"), "ARG APP_URL=https://not-running-during-build.invalid\n")
	p.wantNotIn(p.read("roboconf/Dockerfile"), "SITE_URL")
}

func TestTheBalancerSendsTheOriginThatAServerExpects(t *testing.T) {
	const apart = "\n\n\n\n\n"

	for code, isReplaced := range map[string]bool{
		"cors({origin: 'http://localhost:5173'})":                                         true,
		"cors({origin: 'http://localhost:5173'})" + apart + "process.env.CLIENT_URL":      true,
		"cors({origin: process.env.CLIENT_URL ||\n'http://localhost:5173'})":              false,
		"cors({origin: process.env.CLIENT_URL})" + apart + "log('http://localhost:5173')": false,
	} {
		p := initProject(t, twoServers(files{"api/cors.js": code}), InitOptions{})
		graph := p.read("roboconf/graph/main.graph")

		if strings.Contains(graph, `allowed_origin = "http://localhost:5173"`) != isReplaced {
			t.Errorf("for %q, the origin should be replaced: %t\n%s", code, isReplaced, graph)
		}
	}
}

func TestASpringAPIThatAnswersUnknownPathsWith500(t *testing.T) {
	const handler = "@ExceptionHandler(Exception.class) String all() {}\n"
	const pom = "<project><parent><artifactId>spring-boot-starter-parent</artifactId></parent><artifactId>a</artifactId>" +
		"<dependencies><dependency><artifactId>spring-boot-starter-web</artifactId></dependency></dependencies>" +
		"<build><plugins><plugin><artifactId>spring-boot-maven-plugin</artifactId></plugin></plugins></build></project>"

	for code, checksPortOnly := range map[string]bool{
		"class A {}": false,
		handler:      true,
		handler + `@RequestMapping("/api/books") class B { @GetMapping("/") }`: true,
		handler + `@GetMapping("/")`:                                  false,
		handler + "@ExceptionHandler(NoResourceFoundException.class)": false,
	} {
		p := initProject(t, files{
			"pom.xml":              pom,
			"src/main/java/A.java": "@SpringBootApplication class A { public static void main(String[] a) {} }",
			"src/main/java/B.java": code,
		}, InitOptions{})
		if recipe := p.read(webRecipe); strings.Contains(recipe, "ready = tcp") != checksPortOnly {
			t.Errorf("for %q, the recipe is:\n%s", code, recipe)
		}

		plan, err := PlanInit(t.Context(), p.root, InitOptions{Reset: true})
		if err != nil {
			t.Fatal(err)
		}

		if notes := fmt.Sprint(plan.App.Notes); strings.Contains(notes, "is not rolled back") != checksPortOnly {
			t.Errorf("for %q, the notes are: %s", code, notes)
		}
	}
}
