package all_test

import (
	"slices"
	"testing"

	"github.com/roboconf/workbench/editor/detect"
)

func TestAPartMayImportThroughTheNameOfItsFolder(t *testing.T) {
	const link = "ln -s /app /home/app/backend"
	project := func(module string) texts {
		return texts{
			"requirements.txt": "fastapi\nuvicorn\n",
			"main.py":          "from backend.routes import router\napp = FastAPI()\n",
			module:             "router = APIRouter()\n",
		}
	}

	expectParts(t, describeBuild(t, detect.Choices{IsPart: true}, project("routes.py")).dockerfile, link)
	expectParts(t, describeBuild(t, detect.Choices{IsPart: true}, project("backend/routes.py")).dockerfile, "!"+link)
}

func TestPagesBesideAPythonServerAreAFinding(t *testing.T) {
	bundler := texts{"package.json": `{"devDependencies": {"vite": "7"}}`}

	withPages := describeBuild(t, detect.Choices{}, pythonServer, bundler, texts{"index.html": "<p>"})
	expectParts(t, withPages.findings, "package.json: these pages are not built or served")

	onlyAssets := describeBuild(t, detect.Choices{}, pythonServer, bundler)
	expectParts(t, onlyAssets.findings, "!these pages")
}

func TestADatabaseInMemoryIsAFinding(t *testing.T) {
	for settings, want := range (texts{
		"spring.datasource.url=jdbc:h2:mem:shop\n":  "application.properties:1: this database is in memory",
		"#spring.datasource.url=jdbc:h2:mem:shop\n": "pom.xml:1: this database is in memory",

		"#spring.datasource.url=jdbc:h2:mem:shop\nspring.datasource.url=jdbc:h2:file:./data/app\n": "!in memory",
	}) {
		b := describeBuild(t, detect.Choices{}, texts{
			"pom.xml": "<project><parent><artifactId>spring-boot-starter-parent</artifactId></parent><build><plugins>" +
				"<plugin><artifactId>spring-boot-maven-plugin</artifactId></plugin></plugins></build>" +
				"<dependencies><dependency><artifactId>h2</artifactId></dependency></dependencies></project>",
			"src/main/java/App.java": "@SpringBootApplication class App { public static void main(String[] a) {} }",

			"src/main/resources/application.properties": settings,
		})

		expectParts(t, b.findings, want)
	}
}

func TestAStartScriptWhoseFileDoesNotListen(t *testing.T) {
	files := texts{
		"package.json": `{"scripts": {"build": "tsc", "start": "node dist/app.js"},
			"dependencies": {"express": "5", "typescript": "5"}}`,
		"tsconfig.json": `{"compilerOptions": {"outDir": "dist"}}`,
		"src/app.ts":    "export default express()",
		"src/server.ts": "import app from './app'\napp.listen(5000)",
	}

	b := describeBuild(t, detect.Choices{}, files)
	expectParts(t, b.dockerfile, `CMD ["node", "dist/server.js"]`)
	expectParts(t, b.findings, "so dist/server.js runs instead")

	b = describeBuild(t, detect.Choices{}, files, texts{"src/app.ts": "express().listen(5000)"})
	expectParts(t, b.dockerfile, `CMD ["node", "dist/app.js"]`)
}

func TestTheAdapterOfAFrameworkNeedsItsDatabase(t *testing.T) {
	files := texts{
		"package.json": `{"scripts": {"start": "node server.js"}, "dependencies": {"loopback-connector-mysql": "7"}}`,
	}

	if needs := describeBuild(t, detect.Choices{}, nodeServer, files).Needs; len(needs) != 1 || needs[0].Service != detect.MariaDB {
		t.Errorf("a new model needs %v", needs)
	}

	if needs := describeBuild(t, detect.Choices{EarlierModel: true}, nodeServer, files).Needs; len(needs) > 0 {
		t.Errorf("an earlier model needs %v", needs)
	}
}

func TestDataWhosePathIsTheDefaultOfAVariable(t *testing.T) {
	files := texts{"store.py": `folder = os.getenv("UPLOAD_DIR", "uploads")
FILE = os.getenv("STORE_FILE", "books.json")
open(FILE, "w")`}

	b := describeBuild(t, detect.Choices{}, pythonServer, files)
	if want := []string{"uploads/", "books.json"}; !slices.Equal(b.Data, want) {
		t.Errorf("the volumes keep %q, want %q", b.Data, want)
	}

	b = describeBuild(t, detect.Choices{EarlierModel: true}, pythonServer, files)
	expectParts(t, b.findings, "roboconf init --keep uploads")
	if !slices.Contains(b.Data, "UPLOAD_DIR/uploads/") {
		t.Errorf("an earlier model has lost its volume: %q", b.Data)
	}
}

func TestAServerThatNodemonRunsThroughACompiler(t *testing.T) {
	b := describeBuild(t, detect.Choices{}, nodeServer, texts{
		"package.json": `{"scripts": {"dev": "nodemon server.js"}, "devDependencies": {"nodemon": "3", "sucrase": "3"}}`,
		"nodemon.json": `{"execMap": {"js": "node -r sucrase/register"}}`,
	})

	expectParts(t, b.dockerfile, `CMD ["node", "-r", "sucrase/register", "server.js"]`, "!--omit", "!prune")
}

func TestPinsWhoseDependenciesNeedAnOlderPython(t *testing.T) {
	for pin, want := range (texts{"langchain==0.0.350": "python:3.12", "celery==5.2.7": "python:3.11"}) {
		b := describeBuild(t, detect.Choices{}, pythonServer, texts{"requirements.txt": "fastapi\n" + pin + "\n"})
		expectParts(t, b.dockerfile, want)
	}
}

func TestAlembicWithoutRevisionsGetsNoJob(t *testing.T) {
	files := texts{
		"requirements.txt": "fastapi\nsqlalchemy\nalembic\npsycopg2-binary\n",
		"alembic.ini":      "script_location = alembic\n",
		"alembic/env.py":   "",
		"models.py":        "Base.metadata.create_all(engine)",
	}

	b := describeBuild(t, detect.Choices{}, pythonServer, files)
	if b.Release != "" {
		t.Errorf("the release is %q", b.Release)
	}
	expectParts(t, b.findings, "no job runs Alembic", "!no alembic.ini")

	b = describeBuild(t, detect.Choices{}, pythonServer, files, texts{"alembic/versions/1.py": ""})
	expectParts(t, b.Release, "alembic upgrade head")
}
