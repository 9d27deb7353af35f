package historical

import (
	"strings"

	"github.com/roboconf/workbench/runtime/api"
)

const restRoot = "/roboconf-dm"

type route struct {
	// request is the method and the path. The path is relative to restRoot, unless it starts with /roboconf-.
	request          string
	role             api.Role
	answer           func(*call) error // if it writes nothing, the response is an empty 200
	defaultErrorKind errorKind         // for errors without a kind of their own
}

// pattern returns the route as a pattern for http.ServeMux.
func (r route) pattern() string {
	if strings.Contains(r.request, " /roboconf-") {
		return r.request
	}
	return strings.Replace(r.request, " ", " "+restRoot, 1)
}

func allRoutes() []route { return append(applicationRoutes(), otherRoutes()...) }

// applicationRoutes returns the routes below /applications and /app, which manage templates, applications and their
// instances.
func applicationRoutes() []route {
	return []route{
		{"POST /applications/templates", api.Author, uploadTemplate, notStored},
		{"POST /applications/templates/url", api.Author, refuseFetch, badAddress},
		{"POST /applications/templates/local", api.Author, refuseFetch, badAddress},
		{"GET /applications/templates", api.Reader, listTemplates, internalError},
		{"DELETE /applications/templates/{name}/{qualifier}", api.Author, deleteTemplate, notDeleted},
		{"POST /applications", api.Author, createApplication, refused},
		{"GET /applications", api.Reader, listApplications, internalError},
		{"DELETE /applications/{name}", api.Author, withApp(deleteApplication), notDeleted},
		{"POST /applications/{name}/shutdown", api.Operator, withApp(shutdownApplication), notShutDown},
		{"POST /applications/image", api.Author, uploadIcon, notSaved},

		{"POST /app/{name}/change-state", api.Operator, withApp(changeState), refused},
		{"POST /app/{name}/deploy-all", api.Operator, withApp(deployAll), refused},
		{"POST /app/{name}/stop-all", api.Operator, withApp(stopAll), refused},
		{"POST /app/{name}/undeploy-all", api.Operator, withApp(undeployAll), refused},
		{"POST /app/{name}/description", api.Author, withApp(setDescription), refused},
		{"GET /app/{name}/instances", api.Reader, withAppList(listInstances), internalError},
		{"POST /app/{name}/instances", api.Operator, withApp(addInstance), refused},
		{"DELETE /app/{name}/instances", api.Operator, withApp(removeInstance), notDeleted},
		{"GET /app/{name}/components", api.Reader, withAppList(listComponents), internalError},
		{"GET /app/{name}/components/children", api.Reader, withAppList(listChildren), internalError},
		{"GET /app/{name}/components/ancestors", api.Reader, withAppList(listAncestors), internalError},
		{"GET /app/{name}/targets", api.Reader, listAssociations, internalError},
		{"POST /app/{name}/resynchronize", api.Operator, withApp(resynchronize), noBroker},
		{"GET /app/{name}/bind", api.Reader, withApp(listBindings), internalError},
		{"POST /app/{name}/bind", api.Author, withApp(addBinding), refused},
		{"POST /app/{name}/unbind", api.Author, withApp(removeBinding), refused},
		{"POST /app/{name}/bind-x", api.Author, withApp(replaceBindings), refused},
		{"GET /app/{name}/commands", api.Reader, withAppList(listCommands), internalError},
		{"GET /app/{name}/commands/{command}", api.Reader, withApp(readCommand), internalError},
		{"POST /app/{name}/commands/execute", api.Operator, withApp(executeCommand), internalError},
		{"POST /app/{name}/tags", api.Author, setTags, notSaved},
	}
}

// otherRoutes returns the routes for logins, targets, preferences, scheduled jobs, the history of commands,
// diagnostics, icons and notifications.
func otherRoutes() []route {
	return []route{
		{"POST /auth/e", api.Anyone, login, noSessions},
		{"POST /auth/s", api.Anyone, logout, noSessions},

		{"GET /targets", api.Reader, listTargets, internalError},
		{"POST /targets", api.Author, saveTarget, badTarget},
		{"POST /targets/archive", api.Author, uploadTargets, badArchive},
		{"GET /targets/{id}", api.Author, readTarget, internalError},
		{"GET /targets/{id}/details", api.Reader, describeTarget, internalError},
		{"DELETE /targets/{id}", api.Author, deleteTarget, notDeleted},
		{"GET /targets/{id}/usage", api.Reader, listUsage, internalError},
		{"POST /targets/{id}/associations", api.Author, setAssociation, notAssociated},
		{"POST /targets/{id}/hints", api.Author, setHint, notHinted},

		{"GET /preferences", api.Reader, listPreferences, internalError},
		{"POST /preferences", api.Admin, savePreference, notSaved},

		{"GET /scheduler", api.Reader, listJobs, internalError},
		{"POST /scheduler", api.Author, saveJob, refused},
		{"GET /scheduler/{id}", api.Reader, readJob, internalError},
		{"DELETE /scheduler/{id}", api.Author, deleteJob, internalError},
		{"GET /history/commands", api.Reader, listRuns, internalError},
		{"GET /history/size/commands", api.Reader, countPages, internalError},

		{"GET /debug/check-dm", api.Operator, pingManager, notSent},
		{"GET /debug/check-agent", api.Operator, pingAgent, notSent},
		{"GET /debug/diagnose-instance", api.Reader, diagnoseInstance, internalError},
		{"GET /debug/diagnose-application", api.Reader, diagnoseApplication, internalError},

		{"GET /roboconf-icons/{name}/{file}", api.Reader, readIcon, internalError},
		{"GET /roboconf-icons/{name}/{qualifier}/{file}", api.Reader, readIcon, internalError},
		{"GET /roboconf-dm-websocket", api.Reader, serveNotifications, internalError},
	}
}
