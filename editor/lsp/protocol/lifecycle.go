package protocol

import "encoding/json"

// InitializeParams are the parameters of the first request of a client.
type InitializeParams struct {
	ProcessID  *int `json:"processId"`
	ClientInfo *struct {
		Name    string `json:"name"`
		Version string `json:"version"`
	} `json:"clientInfo"`
	Locale                string             `json:"locale"`
	RootPath              string             `json:"rootPath"`
	RootURI               URI                `json:"rootUri"`
	InitializationOptions json.RawMessage    `json:"initializationOptions"`
	Capabilities          ClientCapabilities `json:"capabilities"`
	WorkspaceFolders      []WorkspaceFolder  `json:"workspaceFolders"`
}

// WorkspaceFolder is a folder that is open in the client.
type WorkspaceFolder struct {
	URI  URI    `json:"uri"`
	Name string `json:"name"`
}

// ClientCapabilities are the capabilities of the client that the server uses.
type ClientCapabilities struct {
	General      GeneralCapabilities      `json:"general"`
	Workspace    WorkspaceCapabilities    `json:"workspace"`
	TextDocument TextDocumentCapabilities `json:"textDocument"`
	Window       WindowCapabilities       `json:"window"`
}

// GeneralCapabilities are about the protocol itself.
type GeneralCapabilities struct {
	PositionEncodings []Encoding `json:"positionEncodings"`
}

// WindowCapabilities are about messages and progress.
type WindowCapabilities struct {
	WorkDoneProgress bool      `json:"workDoneProgress"`
	ShowDocument     Supported `json:"showDocument"`
}

// Supported is a capability that is true or false.
type Supported struct {
	Support bool `json:"support"`
}

// Dynamic is a capability that can be registered later.
type Dynamic struct {
	DynamicRegistration bool `json:"dynamicRegistration"`
}

// Refreshing is the capability to repeat requests when the server asks for it.
type Refreshing struct {
	RefreshSupport bool `json:"refreshSupport"`
}

// WorkspaceCapabilities are about several documents.
type WorkspaceCapabilities struct {
	ApplyEdit              bool                         `json:"applyEdit"`
	Configuration          bool                         `json:"configuration"`
	WorkspaceFolders       bool                         `json:"workspaceFolders"`
	WorkspaceEdit          WorkspaceEditCapabilities    `json:"workspaceEdit"`
	DidChangeConfiguration Dynamic                      `json:"didChangeConfiguration"`
	DidChangeWatchedFiles  WatchedFilesCapabilities     `json:"didChangeWatchedFiles"`
	CodeLens               Refreshing                   `json:"codeLens"`
	SemanticTokens         Refreshing                   `json:"semanticTokens"`
	InlayHint              Refreshing                   `json:"inlayHint"`
	Diagnostics            Refreshing                   `json:"diagnostics"`
	FileOperations         struct{ WillRename bool }    `json:"fileOperations"`
	Symbol                 struct{ SymbolKind KindSet } `json:"symbol"`
}

// KindSet lists the kinds that a client supports.
type KindSet struct {
	ValueSet []uint32 `json:"valueSet"`
}

// WorkspaceEditCapabilities describe the edits that a client can apply.
type WorkspaceEditCapabilities struct {
	DocumentChanges         bool     `json:"documentChanges"`
	ResourceOperations      []string `json:"resourceOperations"`
	ChangeAnnotationSupport *struct {
		GroupsOnLabel bool `json:"groupsOnLabel"`
	} `json:"changeAnnotationSupport"`
}

// WatchedFilesCapabilities describe how a client watches files for the server.
type WatchedFilesCapabilities struct {
	DynamicRegistration    bool `json:"dynamicRegistration"`
	RelativePatternSupport bool `json:"relativePatternSupport"`
}

// TextDocumentCapabilities are about one document.
type TextDocumentCapabilities struct {
	PublishDiagnostics PublishCapabilities         `json:"publishDiagnostics"`
	Diagnostic         *Dynamic                    `json:"diagnostic"`
	Completion         CompletionCapabilities      `json:"completion"`
	Hover              HoverCapabilities           `json:"hover"`
	Definition         LinkCapabilities            `json:"definition"`
	DocumentSymbol     DocumentSymbolCapabilities  `json:"documentSymbol"`
	CodeAction         CodeActionCapabilities      `json:"codeAction"`
	FoldingRange       FoldingCapabilities         `json:"foldingRange"`
	SemanticTokens     *SemanticTokensCapabilities `json:"semanticTokens"`
	Rename             RenameCapabilities          `json:"rename"`
}

// PublishCapabilities describe the parts of a diagnostic that a client displays.
type PublishCapabilities struct {
	RelatedInformation bool `json:"relatedInformation"`
	TagSupport         *struct {
		ValueSet []DiagnosticTag `json:"valueSet"`
	} `json:"tagSupport"`
	VersionSupport         bool `json:"versionSupport"`
	CodeDescriptionSupport bool `json:"codeDescriptionSupport"`
	DataSupport            bool `json:"dataSupport"`
}

// CompletionCapabilities describe what an item may contain.
type CompletionCapabilities struct {
	CompletionItem struct {
		SnippetSupport       bool     `json:"snippetSupport"`
		DocumentationFormat  []string `json:"documentationFormat"`
		InsertReplaceSupport bool     `json:"insertReplaceSupport"`
		LabelDetailsSupport  bool     `json:"labelDetailsSupport"`
	} `json:"completionItem"`
	CompletionItemKind KindSet `json:"completionItemKind"`
}

// HoverCapabilities describe the text formats that a client displays.
type HoverCapabilities struct {
	ContentFormat []string `json:"contentFormat"`
}

// LinkCapabilities report whether a client supports links with a range.
type LinkCapabilities struct {
	LinkSupport bool `json:"linkSupport"`
}

// DocumentSymbolCapabilities report whether a client supports trees.
type DocumentSymbolCapabilities struct {
	HierarchicalDocumentSymbolSupport bool `json:"hierarchicalDocumentSymbolSupport"`
}

// CodeActionCapabilities report whether a client supports actions, or only commands.
type CodeActionCapabilities struct {
	CodeActionLiteralSupport *struct {
		CodeActionKind struct {
			ValueSet []string `json:"valueSet"`
		} `json:"codeActionKind"`
	} `json:"codeActionLiteralSupport"`
	DataSupport    bool `json:"dataSupport"`
	ResolveSupport *struct {
		Properties []string `json:"properties"`
	} `json:"resolveSupport"`
}

// FoldingCapabilities report whether a client folds whole lines only.
type FoldingCapabilities struct {
	LineFoldingOnly bool   `json:"lineFoldingOnly"`
	RangeLimit      uint32 `json:"rangeLimit"`
}

// SemanticTokensCapabilities describe the tokens that a client displays.
type SemanticTokensCapabilities struct {
	TokenTypes            []string `json:"tokenTypes"`
	TokenModifiers        []string `json:"tokenModifiers"`
	MultilineTokenSupport bool     `json:"multilineTokenSupport"`
}

// RenameCapabilities describe whether a client checks a name before a rename, and whether it honors annotations.
type RenameCapabilities struct {
	PrepareSupport          bool `json:"prepareSupport"`
	HonorsChangeAnnotations bool `json:"honorsChangeAnnotations"`
}

// InitializeResult is the answer to the first request.
type InitializeResult struct {
	Capabilities ServerCapabilities `json:"capabilities"`
	ServerInfo   ServerInfo         `json:"serverInfo"`
}

// ServerInfo has the name and version of the server.
type ServerInfo struct {
	Name    string `json:"name"`
	Version string `json:"version,omitempty"`
}

// ServerCapabilities are the capabilities of the server.
type ServerCapabilities struct {
	PositionEncoding           Encoding                  `json:"positionEncoding,omitempty"`
	TextDocumentSync           TextDocumentSyncOptions   `json:"textDocumentSync"`
	CompletionProvider         *CompletionOptions        `json:"completionProvider,omitempty"`
	HoverProvider              bool                      `json:"hoverProvider,omitempty"`
	DeclarationProvider        bool                      `json:"declarationProvider,omitempty"`
	DefinitionProvider         bool                      `json:"definitionProvider,omitempty"`
	ReferencesProvider         bool                      `json:"referencesProvider,omitempty"`
	DocumentHighlightProvider  bool                      `json:"documentHighlightProvider,omitempty"`
	DocumentSymbolProvider     bool                      `json:"documentSymbolProvider,omitempty"`
	CodeActionProvider         any                       `json:"codeActionProvider,omitempty"`
	CodeLensProvider           *ResolveOptions           `json:"codeLensProvider,omitempty"`
	DocumentLinkProvider       *ResolveOptions           `json:"documentLinkProvider,omitempty"`
	DocumentFormattingProvider bool                      `json:"documentFormattingProvider,omitempty"`
	DocumentRangeFormatting    bool                      `json:"documentRangeFormattingProvider,omitempty"`
	RenameProvider             any                       `json:"renameProvider,omitempty"`
	FoldingRangeProvider       bool                      `json:"foldingRangeProvider,omitempty"`
	SelectionRangeProvider     bool                      `json:"selectionRangeProvider,omitempty"`
	CallHierarchyProvider      bool                      `json:"callHierarchyProvider,omitempty"`
	InlayHintProvider          bool                      `json:"inlayHintProvider,omitempty"`
	WorkspaceSymbolProvider    bool                      `json:"workspaceSymbolProvider,omitempty"`
	SemanticTokensProvider     *SemanticTokensOptions    `json:"semanticTokensProvider,omitempty"`
	DiagnosticProvider         *DiagnosticOptions        `json:"diagnosticProvider,omitempty"`
	ExecuteCommandProvider     *ExecuteCommandOptions    `json:"executeCommandProvider,omitempty"`
	Workspace                  *WorkspaceServerAbilities `json:"workspace,omitempty"`
}

// TextDocumentSyncOptions describe how the client sends texts; Change 2 means incrementally.
type TextDocumentSyncOptions struct {
	OpenClose bool        `json:"openClose"`
	Change    int         `json:"change"`
	Save      SaveOptions `json:"save"`
}

// SaveOptions describe what the client sends when a text is saved.
type SaveOptions struct {
	IncludeText bool `json:"includeText"`
}

// CompletionOptions list the letters that start a completion.
type CompletionOptions struct {
	TriggerCharacters []string `json:"triggerCharacters,omitempty"`
	ResolveProvider   bool     `json:"resolveProvider,omitempty"`
}

// CodeActionOptions list the kinds of actions.
type CodeActionOptions struct {
	CodeActionKinds []string `json:"codeActionKinds,omitempty"`
	ResolveProvider bool     `json:"resolveProvider,omitempty"`
}

// RenameOptions report whether the client can ask first whether a name can be changed.
type RenameOptions struct {
	PrepareProvider bool `json:"prepareProvider"`
}

// ResolveOptions report whether parts of an answer are computed later.
type ResolveOptions struct {
	ResolveProvider bool `json:"resolveProvider,omitempty"`
}

// SemanticTokensOptions describe how tokens are encoded.
type SemanticTokensOptions struct {
	Legend SemanticTokensLegend `json:"legend"`
	Range  bool                 `json:"range"`
	Full   struct {
		Delta bool `json:"delta"`
	} `json:"full"`
}

// SemanticTokensLegend defines the numbers of token types and modifiers.
type SemanticTokensLegend struct {
	TokenTypes     []string `json:"tokenTypes"`
	TokenModifiers []string `json:"tokenModifiers"`
}

// DiagnosticOptions describe the diagnostics that a client can request.
type DiagnosticOptions struct {
	Identifier            string `json:"identifier,omitempty"`
	InterFileDependencies bool   `json:"interFileDependencies"`
	WorkspaceDiagnostics  bool   `json:"workspaceDiagnostics"`
}

// ExecuteCommandOptions list the commands of the server.
type ExecuteCommandOptions struct {
	Commands []string `json:"commands"`
}

// WorkspaceServerAbilities describe how the server handles folders.
type WorkspaceServerAbilities struct {
	WorkspaceFolders WorkspaceFoldersOptions `json:"workspaceFolders"`
	FileOperations   *FileOperations         `json:"fileOperations,omitempty"`
}

// WorkspaceFoldersOptions report whether several folders may be open, and may change.
type WorkspaceFoldersOptions struct {
	Supported           bool `json:"supported"`
	ChangeNotifications bool `json:"changeNotifications"`
}

// FileOperations describe the renames of files that the client must announce.
type FileOperations struct {
	WillRename *FileOperationFilters `json:"willRename,omitempty"`
}

// FileOperationFilters select files.
type FileOperationFilters struct {
	Filters []FileOperationFilter `json:"filters"`
}

// FileOperationFilter selects files of one scheme by a pattern.
type FileOperationFilter struct {
	Scheme  string               `json:"scheme,omitempty"`
	Pattern FileOperationPattern `json:"pattern"`
}

// FileOperationPattern is a glob. Matches restricts it to files or to folders; if it is empty, both match.
type FileOperationPattern struct {
	Glob    string `json:"glob"`
	Matches string `json:"matches,omitempty"`
}
