// Package api defines the requests about a deployment.
//
// The requests use HTTP. A response has one JSON value per line, and the response to a failed request ends with an
// Error. Package server answers the requests, package client sends them, and docs/reference/api.md is generated from
// this package.
package api

import (
	"io"
	"net/url"
	"reflect"
	"slices"
	"strings"
)

// Version is the version of the API. It is raised when clients need something that older managers lack. A manager that
// reports no version has version 1.
const Version = 16

// Traits say who answers a request, and how.
type Traits uint8

// These are the traits. A request that is neither ManagerOnly nor GatewayOnly is answered by both managers and
// gateways.
const (
	ManagerOnly Traits = 1 << iota
	GatewayOnly        // the request needs no manager, or starts or stops one
	Stream             // the response has any number of values
	AlsoTCP            // with GatewayOnly: a manager answers on TCP, where clients have no gateway
	AnyHost            // without a deployment, only files and targets are needed, so any host can answer
)

// Endpoint describes a request.
type Endpoint struct {
	Method, Path      string
	Role              Role
	Traits            Traits
	Summary           string
	Request, Response reflect.Type
	Media             string // the media type of a response of Bytes; "" for JSON values
}

// String returns method and path, such as "GET /v1/status".
func (e Endpoint) String() string { return e.Method + " " + e.Path }

// Route is a request with the parameters Q, whose response has values V.
type Route[Q, V any] struct{ Endpoint }

// None stands for no parameters, or for a response without values.
type None struct{}

// Bytes is a part of a response that is a document rather than JSON values. An error before the first part is sent as
// usual. A later error aborts the response.
type Bytes []byte

// Body is embedded in the parameters of a request whose body is a stream of bytes. The other parameters are then sent
// in the URL query.
type Body struct {
	Content io.Reader `json:"-"`
}

// Stream returns a pointer to the body's reader, so that clients can get it and servers can set it.
func (b *Body) Stream() *io.Reader { return &b.Content }

// Streamer is implemented by pointers to parameters that embed Body.
type Streamer interface{ Stream() *io.Reader }

// The routes.
var (
	GetStatus = route[None, Status]("GET /v1/status", Reader, 0,
		"The deployment with its instances")
	GetApplications = route[None, []Application]("GET /v1/applications", Reader, 0,
		"The applications of the deployment, the oldest first")
	GetEvents = route[EventQuery, Update]("GET /v1/events", Reader, Stream,
		"Events, as they happen; on request with the state, the output of recipes and facts about machines")
	GetHistory = route[HistoryQuery, Record]("GET /v1/history", Reader, Stream,
		"What happened so far, the oldest first")
	GetReleases = route[None, []Release]("GET /v1/releases", Reader, 0,
		"The releases that are kept, the oldest first")
	GetDiff = route[DiffQuery, Diff]("GET /v1/diff", Reader, 0,
		"The values and files that a release or the last plan changes; the lines of files need the role author")
	GetLogs = route[LogQuery, LogLine]("GET /v1/logs", Reader, Stream,
		"Lines that recipes and services printed, or the actions of users")
	GetRequests = route[RequestQuery, LoggedRequest]("GET /v1/requests", Reader, Stream,
		"The requests that the proxy of one server has answered, the oldest first")
	GetOutput = route[OutputQuery, []string]("GET /v1/output", Reader, 0,
		"The last lines of the latest run of a recipe")
	GetWhy = route[PathQuery, Explanation]("GET /v1/why", Reader, 0,
		"Why an instance is in its state")
	GetUsage = route[None, Usage]("GET /v1/usage", Reader, 0,
		"Lets the agents measure: processor, memory, restarts, requests and errors, by path")
	GetPicture = route[None, Picture]("GET /v1/picture", Reader, ManagerOnly,
		"The instances as boxes and their imports as arrows, laid out as in the terminal")
	GetExternals = route[None, []External]("GET /v1/externals", Reader, 0,
		"What the application imports from others")
	GetRequested = route[None, map[string]map[string]string]("GET /v1/requested", Admin, ManagerOnly,
		"For the plans of a gateway: the properties that each machine was requested with, by path")
	GetDrifts = route[None, []Drift]("GET /v1/drifts", Reader, 0,
		"What others changed at the machines")
	GetStarted = route[None, bool]("GET /v1/started", Reader, 0,
		"Waits: true when everything is started, false when that does not happen")
	GetResult = route[ResultQuery, []string]("GET /v1/result", Reader, 0,
		"Waits for a run of a command: the paths of the instances that do not reach the states that it requested")
	GetOpenAPI = withMedia("application/json", route[None, Bytes]("GET /v1/openapi.json", Anyone, ManagerOnly,
		"The OpenAPI document of these requests"))
	GetAttend = route[None, bool]("GET /v1/attend", Reader, Stream,
		"Whether no other client is attached; the response ends with the manager")

	GetConsoleUpdates = route[ConsoleQuery, ConsoleUpdate]("GET /v1/console/updates", Reader, ManagerOnly|Stream,
		"For the console: states, and the timeline or a log, as they change; a value at least every 2 s")
	GetConsolePage = route[PageQuery, Page]("GET /v1/console/page", Reader, ManagerOnly,
		"For the console: the texts of a view, and the requests that it offers")

	PostFiles = route[FileList, Upload]("POST /v1/files", Author, 0,
		"Names files for a plan by their digests, and learns which contents the host lacks")
	PostContents = route[Contents, None]("POST /v1/contents", Author, 0,
		"Sends the contents of files")
	PostImageOffer = route[ImageOffer, ImageNeed]("POST /v1/images/offers", Author, GatewayOnly|AlsoTCP,
		"Names an image for one server, and learns which layers that lacks")
	PostImage = route[ImageContent, None]("POST /v1/images", Author, GatewayOnly|AlsoTCP,
		"Sends those layers")
	GetPlan = route[PlanQuery, Plan]("GET /v1/plan", Reader, AnyHost,
		"The steps that bring the deployment to the state of its files")
	GetRehearsal = route[RehearsalQuery, Rehearsal]("GET /v1/rehearsal", Reader, AnyHost,
		"A simulation of the plan that was made last")
	PostApply = route[ApplyRequest, ApplyPart]("POST /v1/apply", Author, Stream,
		"Applies a plan; it continues when its client ends")
	GetRollout = route[RolloutQuery, ApplyPart]("GET /v1/rollout", Reader, Stream,
		"Follows the rollout of a release to its end, then the way back if there is one")
	PostFailure = route[FailureReport, FailureResponse]("POST /v1/releases/failure", Author, 0,
		"Records that the current release has failed a check of its client, and begins its automatic rollback")
	GetGate = route[None, Gate]("GET /v1/gate", Reader, 0,
		"Lets the agents measure, and compares the old and the new instances of a rollout at a gate")

	PostOperation = route[OperationRequest, None]("POST /v1/operations", Operator, 0,
		"Starts, stops, adds or removes instances, or runs a command")
	PostFault = route[FaultRequest, None]("POST /v1/faults", Operator, 0,
		"Injects or ends a fault")
	PostMaintenance = route[MaintenanceRequest, None]("POST /v1/maintenance", Operator, 0,
		"Turns the maintenance page of an application on one server on or off")
	PostDrift = route[DriftRequest, None]("POST /v1/drifts", Operator, 0,
		"Repairs, replaces or accepts a machine that others changed")
	PostLostHost = route[LostHostRequest, LostHost]("POST /v1/hosts/lost", Admin, 0,
		"Gives up an SSH host that does not answer, and ends its machine without it")
	PostLetters = route[LetterRequest, Letters]("POST /v1/dead-letters", Operator, 0,
		"Lists, shows, replays or deletes messages that could not be processed")

	PostApplication = route[JoinRequest, None]("POST /v1/applications", Author, ManagerOnly,
		"Adds an application to the deployment")
	PostBroker = route[BrokerRequest, Report]("POST /v1/broker", Admin, ManagerOnly|Stream,
		"Switches to another broker, with texts about the progress")
	PostDown = route[None, Report]("POST /v1/down", Admin, ManagerOnly|Stream,
		"Removes the application, with the last one the deployment; it continues when its client ends")
	PostLeave = route[None, None]("POST /v1/leave", Admin, ManagerOnly,
		"Ends the manager; machines keep running")

	PostSession = route[LoginRequest, Credential]("POST /v1/session", Anyone, ManagerOnly,
		"Begins a session with a token or a link")
	GetSession = route[None, Grant]("GET /v1/session", Reader, ManagerOnly,
		"What the token of the request allows")
	PostSessionRemoval = route[None, None]("POST /v1/session/removal", Reader, ManagerOnly,
		"Ends the session of the request")
	PostLink = route[LinkRequest, Credential]("POST /v1/links", Reader, 0,
		"Makes a link that logs a browser in, once")
	GetTokens = route[None, []Token]("GET /v1/tokens", Admin, 0,
		"The tokens, without their secrets")
	PostToken = route[TokenRequest, Credential]("POST /v1/tokens", Admin, 0,
		"Makes a token")
	PostTokenRemoval = route[NamesRequest, None]("POST /v1/tokens/removal", Admin, 0,
		"Removes tokens, and ends their sessions and requests")
	GetListen = route[None, Listening]("GET /v1/listen", Admin, 0,
		"Where the manager listens on TCP")
	PostListen = route[ListenSettings, Listening]("POST /v1/listen", Admin, 0,
		"Changes where the manager listens on TCP")
	GetAudit = route[None, AuditRecord]("GET /v1/audit", Admin, Stream,
		"The requests that came over TCP, the oldest first")
	PostTunnel = route[TunnelRequest, TunnelPart]("POST /v1/tunnel", Admin, Stream,
		"Carries one connection of a browser, in place of a port")

	GetHealth = route[None, Health]("GET /v1/health", Anyone, ManagerOnly,
		"Whether the event loop, the store and the broker of the manager work")
	GetMetrics = withMedia("text/plain; version=0.0.4; charset=utf-8", route[None, Bytes]("GET /v1/metrics", Reader,
		ManagerOnly, "Metrics of the manager and its applications, for Prometheus"))
	GetBackup = withMedia("application/gzip", route[None, Bytes]("GET /v1/backup", Admin, 0,
		"A backup of the manager with its credentials, not encrypted"))
	PostRestore = route[RestoreRequest, Report]("POST /v1/restore", Admin, GatewayOnly|Stream,
		"Starts a manager from the backup in the body, with texts about what it finds")

	PostManager = route[ManagerRequest, ManagerPart]("POST /v1/manager", Admin, GatewayOnly|Stream,
		"Starts a manager unless one runs, or replaces it")
	GetPing = route[None, None]("GET /v1/ping", Reader, GatewayOnly|AlsoTCP,
		"Waits until the manager reacts")
	GetExit = route[None, bool]("GET /v1/exit", Reader, GatewayOnly,
		"Waits until the manager has ended: true if the application was removed")
	PostRemoval = route[RemovalRequest, RemovalPart]("POST /v1/removal", Author, GatewayOnly|AlsoTCP|Stream,
		"Removes the application, also without a manager; an author only removes one that was added by its files")

	PostShell = route[ShellRequest, ShellOutput]("POST /v1/shell", Admin, Stream,
		"Runs a program on a machine, with the body as its input")
	GetPreflight = route[PreflightQuery, Preflight]("GET /v1/preflight", Admin, GatewayOnly|AnyHost,
		"Where the machines would be, and whether they can be created there")
	GetOrphans = route[None, Orphan]("GET /v1/orphans", Reader, GatewayOnly|Stream|AnyHost,
		"Machines and volumes that no deployment knows; an error follows if hosts do not answer")
	PostClean = route[CleanRequest, None]("POST /v1/clean", Admin, GatewayOnly|AnyHost,
		"Removes orphans")
	GetVolumes = route[None, []Volume]("GET /v1/volumes", Reader, GatewayOnly|AnyHost,
		"The volumes in the container engine of the environment or of the host, and the free ones of its clouds and hosts")
	PostVolumeRemoval = route[VolumeRemovalRequest, string]("POST /v1/volumes/removal", Admin,
		GatewayOnly|Stream|AnyHost, "Removes volumes with their content, and names each one that is gone")
	GetSecrets = route[None, []string]("GET /v1/secrets", Admin, GatewayOnly|AlsoTCP,
		"The names of the secrets of the host")
	PostSecret = route[SecretRequest, None]("POST /v1/secrets", Admin, GatewayOnly|AlsoTCP,
		"Stores the body as a secret of the host")
	PostSecretRemoval = route[NamesRequest, None]("POST /v1/secrets/removal", Admin, GatewayOnly|AlsoTCP,
		"Deletes secrets of the host")
	GetOwnSecrets = route[None, []string]("GET /v1/secrets/own", Admin, GatewayOnly|AlsoTCP,
		"The names of the secrets of the application in its environment; also while it is not deployed")
	PostOwnSecret = route[SecretRequest, None]("POST /v1/secrets/own", Admin, GatewayOnly|AlsoTCP,
		"Stores the body as such a secret, which hides the one of the host")
	PostOwnSecretRemoval = route[NamesRequest, None]("POST /v1/secrets/own/removal", Admin, GatewayOnly|AlsoTCP,
		"Deletes such secrets")
	GetGenerated = route[None, []GeneratedSecret]("GET /v1/secrets/generated", Admin, GatewayOnly|AlsoTCP,
		"The secrets that were generated for the application, with their values; also after its removal")
	PostGenerated = route[GeneratedRequest, None]("POST /v1/secrets/generated", Admin, 0,
		"Replaces a generated secret by the body. Its importers get it with the next release")
	PostTrust = route[None, Permission]("POST /v1/trust", Admin, GatewayOnly,
		"Allows the targets of the environment to run commands and read files on the host")
	PostTrustRemoval = route[None, None]("POST /v1/trust/removal", Admin, GatewayOnly,
		"Takes that permission back")
	PostAllowed = route[AllowRequest, None]("POST /v1/trust/lines", Admin, GatewayOnly|AlsoTCP,
		"Allows lines of the application to use the host in its environment, before a plan has them")
	PostAllowedRemoval = route[None, bool]("POST /v1/trust/lines/removal", Admin, GatewayOnly|AlsoTCP,
		"Takes those permissions back, and says whether there were any")
)

var routeTable []Endpoint

// Routes returns all routes.
func Routes() []Endpoint { return slices.Clone(routeTable) }

// route registers a route in routeTable and returns it. request is the method and the path.
func route[Q, V any](request string, role Role, traits Traits, summary string) Route[Q, V] {
	method, path, _ := strings.Cut(request, " ")
	e := Endpoint{method, path, role, traits, summary, reflect.TypeFor[Q](), reflect.TypeFor[V](), ""}
	if e.Response == reflect.TypeFor[Report]() {
		e.Response = reflect.TypeFor[string]() // scripts receive a report as a string
	}

	routeTable = append(routeTable, e)
	return Route[Q, V]{e}
}

// withMedia sets the media type of a route whose response is a document.
func withMedia[Q any](media string, r Route[Q, Bytes]) Route[Q, Bytes] {
	at := slices.Index(routeTable, r.Endpoint)
	r.Media = media
	routeTable[at].Media = media
	return r
}

// The path of a route starts with Prefix. To address an application other than the first one, a client replaces Prefix
// with ApplicationPrefix and the application's name.
const (
	Prefix            = "/v1/"
	ApplicationPrefix = "/v1/applications/"
)

// SplitPath splits a URL into the name of the application, which is "" if it names none, and the path of the route.
func SplitPath(u *url.URL) (application, path string) {
	rest, named := strings.CutPrefix(u.EscapedPath(), ApplicationPrefix)
	escaped, path, _ := strings.Cut(rest, "/")
	if !named || escaped == "" {
		return "", u.Path
	}

	application, _ = url.PathUnescape(escaped) // EscapedPath is valid
	return application, Prefix + path
}

// JoinPath returns the escaped path of a route for an application, which may be "".
func JoinPath(application, path string) string {
	if application == "" {
		return path
	}
	return ApplicationPrefix + url.PathEscape(application) + "/" + strings.TrimPrefix(path, Prefix)
}
