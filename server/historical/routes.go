package historical

import (
	"strings"

	"github.com/roboconf/workbench/runtime/api"
)

const restRoot = "/roboconf-dm"

type route struct {
	// request is the method and the path. The path is relative to restRoot, unless it starts with /roboconf-.
	request string
	role    api.Role
	answer  func(*call) error // if it writes nothing, the response is an empty 200
	refusal errorKind         // for errors without a kind of their own
}

// pattern returns the route as a pattern for http.ServeMux.
func (r route) pattern() string {
	if strings.Contains(r.request, " /roboconf-") {
		return r.request
	}
	return strings.Replace(r.request, " ", " "+restRoot, 1)
}

func routes() []route { return append(applicationRoutes(), otherRoutes()...) }

func applicationRoutes() []route {
	return []route{
		{"POST /applications/templates", api.Author, uploadTemplate, notStored},
		{"POST /applications/templates/url", api.Author, refuseFetch, badAddress},
		{"POST /applications/templates/local", api.Author, refuseFetch, badAddress},
		{"GET /applications/templates", api.Reader, listTemplates, internal},
		{"DELETE /applications/templates/{name}/{qualifier}", api.Author, deleteTemplate, notDeleted},
		{"POST /applications", api.Author, createApplication, refused},
		{"GET /applications", api.Reader, listApplications, internal},
		{"DELETE /applications/{name}", api.Author, onApp(deleteApplication), notDeleted},
		{"POST /applications/{name}/shutdown", api.Operator, onApp(shutdown), notShutDown},
		{"POST /applications/image", api.Author, uploadIcon, notSaved},

		{"POST /app/{name}/change-state", api.Operator, onApp(changeState), refused},
		{"POST /app/{name}/deploy-all", api.Operator, onApp(deployAll), refused},
		{"POST /app/{name}/stop-all", api.Operator, onApp(stopAll), refused},
		{"POST /app/{name}/undeploy-all", api.Operator, onApp(undeployAll), refused},
		{"POST /app/{name}/description", api.Author, onApp(describe), refused},
		{"GET /app/{name}/instances", api.Reader, appList(listInstances), internal},
		{"POST /app/{name}/instances", api.Operator, onApp(addInstance), refused},
		{"DELETE /app/{name}/instances", api.Operator, onApp(removeInstance), notDeleted},
		{"GET /app/{name}/components", api.Reader, appList(listComponents), internal},
		{"GET /app/{name}/components/children", api.Reader, appList(listChildren), internal},
		{"GET /app/{name}/components/ancestors", api.Reader, appList(listAncestors), internal},
		{"GET /app/{name}/targets", api.Reader, listAssociations, internal},
		{"POST /app/{name}/resynchronize", api.Operator, onApp(resynchronize), noBroker},
		{"GET /app/{name}/bind", api.Reader, onApp(listBindings), internal},
		{"POST /app/{name}/bind", api.Author, onApp(bind), refused},
		{"POST /app/{name}/unbind", api.Author, onApp(unbind), refused},
		{"POST /app/{name}/bind-x", api.Author, onApp(rebind), refused},
		{"GET /app/{name}/commands", api.Reader, appList(listCommands), internal},
		{"GET /app/{name}/commands/{command}", api.Reader, onApp(readCommand), internal},
		{"POST /app/{name}/commands/execute", api.Operator, onApp(execute), internal},
		{"POST /app/{name}/tags", api.Author, setTags, notSaved},
	}
}

func otherRoutes() []route {
	return []route{
		{"POST /auth/e", api.Anyone, login, noSessions},
		{"POST /auth/s", api.Anyone, logout, noSessions},

		{"GET /targets", api.Reader, listTargets, internal},
		{"POST /targets", api.Author, saveTarget, badTarget},
		{"POST /targets/archive", api.Author, uploadTargets, badArchive},
		{"GET /targets/{id}", api.Author, readTarget, internal},
		{"GET /targets/{id}/details", api.Reader, describeTarget, internal},
		{"DELETE /targets/{id}", api.Author, deleteTarget, notDeleted},
		{"GET /targets/{id}/usage", api.Reader, listUsage, internal},
		{"POST /targets/{id}/associations", api.Author, associate, notAssociated},
		{"POST /targets/{id}/hints", api.Author, hint, notHinted},

		{"GET /preferences", api.Reader, listPreferences, internal},
		{"POST /preferences", api.Admin, savePreference, notSaved},

		{"GET /scheduler", api.Reader, listJobs, internal},
		{"POST /scheduler", api.Author, saveJob, refused},
		{"GET /scheduler/{id}", api.Reader, readJob, internal},
		{"DELETE /scheduler/{id}", api.Author, deleteJob, internal},
		{"GET /history/commands", api.Reader, listRuns, internal},
		{"GET /history/size/commands", api.Reader, countPages, internal},

		{"GET /debug/check-dm", api.Operator, checkManager, notSent},
		{"GET /debug/check-agent", api.Operator, checkAgent, notSent},
		{"GET /debug/diagnose-instance", api.Reader, diagnoseInstance, internal},
		{"GET /debug/diagnose-application", api.Reader, diagnoseApplication, internal},

		{"GET /roboconf-icons/{name}/{file}", api.Reader, readIcon, internal},
		{"GET /roboconf-icons/{name}/{qualifier}/{file}", api.Reader, readIcon, internal},
		{"GET /roboconf-dm-websocket", api.Reader, notify, internal},
	}
}
