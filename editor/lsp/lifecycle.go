package lsp

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/roboconf/workbench/editor/lsp/protocol"
	"github.com/roboconf/workbench/editor/lsp/rpc"
	"github.com/roboconf/workbench/model/diag"
)

// initialize stores the capabilities of the client and returns the capabilities of the server.
func (s *server) initialize(p protocol.InitializeParams) (protocol.InitializeResult, *rpc.Error) {
	lang := s.Language
	if lang == diag.English && p.Locale != "" {
		lang = diag.ParseLanguage(p.Locale)
	}

	s.client = newClient(p.Capabilities, lang).withSettings(readSettings(p.InitializationOptions))

	if p.ProcessID != nil {
		s.parentPID = *p.ProcessID
	}

	s.roots = rootFolders(p)
	s.phase = phaseInitialized

	if p.ClientInfo != nil {
		s.client.cannotRenameFolders = failsWithFolders(p.ClientInfo.Name, p.ClientInfo.Version)
		s.Log.Info("client", "name", p.ClientInfo.Name, "version", p.ClientInfo.Version, "encoding", s.client.encoding)
	}

	return protocol.InitializeResult{
		Capabilities: s.client.serverCapabilities(s.Simulate != nil),
		ServerInfo:   protocol.ServerInfo{Name: "roboconf", Version: s.Version},
	}, nil
}

// rootFolders returns the folders that are open in a client. Older clients have only one.
func rootFolders(p protocol.InitializeParams) []string {
	uris := []protocol.URI{}
	for _, f := range p.WorkspaceFolders {
		uris = append(uris, f.URI)
	}

	if len(uris) == 0 && p.RootURI != "" {
		uris = append(uris, p.RootURI)
	}
	if len(uris) == 0 && p.RootPath != "" {
		uris = append(uris, protocol.FileURI(p.RootPath))
	}

	var paths []string
	for _, u := range uris {
		if path, err := u.Path(); err == nil && !slices.Contains(paths, path) {
			paths = append(paths, path)
		}
	}

	return paths
}

// initialized opens the applications after the start of the connection.
func (s *server) initialized(struct{}) {
	w := s.client.Workspace
	if w.DidChangeWatchedFiles.DynamicRegistration && len(s.roots) > 0 {
		pattern := "**/*"
		if w.DidChangeWatchedFiles.RelativePatternSupport {
			pattern = "**/*.{properties,graph}" // to notice new applications; each application has its own watch
		}
		s.registerCapability("watch", "workspace/didChangeWatchedFiles",
			protocol.WatchersOptions{Watchers: []protocol.Watcher{{GlobPattern: pattern}}})
	}

	if w.DidChangeConfiguration.DynamicRegistration {
		s.registerCapability("configuration", "workspace/didChangeConfiguration",
			map[string]string{"section": "roboconf"})
	}

	s.requestConfiguration()
	s.discoverApplications(s.roots)
}

// registerCapability asks the client to send the notifications of a method. A failure is only logged.
func (s *server) registerCapability(id, method string, options any) {
	s.call("client/registerCapability", protocol.RegistrationParams{
		Registrations: []protocol.Registration{{ID: id, Method: method, RegisterOptions: options}},
	}, func(_ json.RawMessage, err *rpc.Error) {
		if err != nil {
			s.Log.Warn("register", "method", method, "why", err.Message)
		}
	})
}

// requestConfiguration requests the settings of the user, if the client supports this.
func (s *server) requestConfiguration() {
	if !s.client.Workspace.Configuration {
		return
	}

	p := protocol.ConfigurationParams{Items: []protocol.ConfigurationItem{{Section: "roboconf"}}}
	s.call("workspace/configuration", p, func(result json.RawMessage, err *rpc.Error) {
		var answers []json.RawMessage
		if err == nil && json.Unmarshal(result, &answers) == nil && len(answers) > 0 {
			s.applySettings(readSettings(answers[0]))
		}
	})
}

// didChangeConfiguration applies settings. If the client only announces a change, it requests them.
func (s *server) didChangeConfiguration(p protocol.DidChangeConfigurationParams) {
	if s.client.Workspace.Configuration {
		s.requestConfiguration()
		return
	}
	s.applySettings(readSettings(p.Settings))
}

// applySettings applies the settings of the user that can change while the server runs.
func (s *server) applySettings(to settings) {
	before := s.client.language
	to.Diagnostics = "" // the capabilities were sent at the start and cannot change
	s.client = s.client.withSettings(to)
	s.onLanguageChanged(before)
}

// shutdown cancels all work. Only exit may follow.
func (s *server) shutdown(struct{}) (any, *rpc.Error) {
	s.phase = phaseShutDown
	for _, id := range slices.Sorted(requestIDs(s.activeRequests)) {
		s.removeRequest(id, s.activeRequests[id])
		s.respond(id, nil, rpc.Errorf(rpc.RequestCancelled, "the server was shut down"))
	}
	return nil, nil
}

func requestIDs(running map[rpc.ID]*activeRequest) func(func(rpc.ID) bool) {
	return func(yield func(rpc.ID) bool) {
		for id := range running {
			if !yield(id) {
				return
			}
		}
	}
}

// exit stops the server. The exit code is 0 only after shutdown.
func (s *server) exit(struct{}) {
	if s.phase != phaseShutDown {
		s.exitCode = 1
	}
	s.phase = phaseExited
}

// serverCapabilities returns the capabilities that the server announces to this client.
func (c client) serverCapabilities(simulates bool) protocol.ServerCapabilities {
	o := protocol.ServerCapabilities{
		PositionEncoding: c.encoding,
		TextDocumentSync: protocol.TextDocumentSyncOptions{OpenClose: true, Change: 2},
		CompletionProvider: &protocol.CompletionOptions{
			TriggerCharacters: []string{".", ":", ",", " ", "/", "$", "("},
		},
		HoverProvider:              true,
		DeclarationProvider:        true,
		DefinitionProvider:         true,
		ReferencesProvider:         true,
		DocumentHighlightProvider:  true,
		DocumentSymbolProvider:     true,
		WorkspaceSymbolProvider:    true,
		FoldingRangeProvider:       true,
		SelectionRangeProvider:     true,
		CallHierarchyProvider:      true,
		InlayHintProvider:          true,
		DocumentFormattingProvider: true,
		DocumentRangeFormatting:    true,
		CodeLensProvider:           &protocol.ResolveOptions{},
		DocumentLinkProvider:       &protocol.ResolveOptions{},
		SemanticTokensProvider:     c.legend.options(),
		CodeActionProvider:         true,
		RenameProvider:             true,
		ExecuteCommandProvider:     &protocol.ExecuteCommandOptions{Commands: commandNames(simulates)},
		Workspace: &protocol.WorkspaceServerAbilities{
			WorkspaceFolders: protocol.WorkspaceFoldersOptions{Supported: true, ChangeNotifications: true},
		},
	}

	if c.TextDocument.CodeAction.CodeActionLiteralSupport != nil {
		o.CodeActionProvider = protocol.CodeActionOptions{
			CodeActionKinds: []string{
				protocol.QuickFix, protocol.RefactorExtract, protocol.RefactorMove,
				protocol.RefactorRewrite, protocol.SourceFixAll,
			},
			ResolveProvider: c.resolvesActionsLazily(),
		}
	}

	if c.TextDocument.Rename.PrepareSupport {
		o.RenameProvider = protocol.RenameOptions{PrepareProvider: true}
	}

	if c.pullsDiagnostics {
		o.DiagnosticProvider = &protocol.DiagnosticOptions{
			Identifier:            diagnosticSource,
			InterFileDependencies: true,
			WorkspaceDiagnostics:  true,
		}
	}

	if c.Workspace.FileOperations.WillRename {
		o.Workspace.FileOperations = &protocol.FileOperations{WillRename: renameFilters()}
	}

	return o
}

// progress displays the progress of a task in the client.
type progress struct {
	s     *server
	token string
	title string
	shown bool // the client displays it
	ended bool
}

// startProgress starts to display a task. It displays nothing without a title, or if the client does not support it.
func (s *server) startProgress(title string) *progress {
	bar := &progress{s: s, title: title}

	if title == "" || !s.client.Window.WorkDoneProgress {
		bar.ended = true
		return bar
	}

	s.lastID++
	bar.token = fmt.Sprintf("roboconf/%d", s.lastID)
	s.call("window/workDoneProgress/create", protocol.ProgressTokenParams{
		Token: bar.token,
	}, func(_ json.RawMessage, err *rpc.Error) {
		if err == nil && !bar.ended {
			bar.shown = true
			bar.send(protocol.Progress{Kind: "begin", Title: bar.title, Percentage: new(uint32)})
		}
	})

	return bar
}

func (p *progress) report(message string, percentage int) {
	if p.shown && !p.ended {
		n := uint32(percentage)
		p.send(protocol.Progress{Kind: "report", Message: message, Percentage: &n})
	}
}

func (p *progress) end() {
	if p.shown && !p.ended {
		p.send(protocol.Progress{Kind: "end"})
	}
	p.ended = true
}

func (p *progress) send(v protocol.Progress) {
	p.s.notify("$/progress", protocol.ProgressParams{Token: p.token, Value: v})
}
