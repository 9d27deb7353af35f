package lsp

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/roboconf/workbench/editor/lsp/protocol"
	"github.com/roboconf/workbench/model/diag"
)

// client holds the capabilities of the client and the settings of the user. It is passed by value.
type client struct {
	protocol.ClientCapabilities
	encoding protocol.Encoding
	language diag.Language
	legend   legend
	// pullsDiagnostics is true if the client requests the diagnostics of open documents, so they are not published.
	pullsDiagnostics bool
	// cannotRenameFolders is true if the client announces that it can rename files, but fails with folders.
	cannotRenameFolders bool
}

func newClient(c protocol.ClientCapabilities, lang diag.Language) client {
	return client{
		ClientCapabilities: c,
		encoding:           protocol.Agree(c.General.PositionEncodings),
		language:           lang,
		legend:             newLegend(c.TextDocument.SemanticTokens),
		pullsDiagnostics:   c.TextDocument.Diagnostic != nil,
	}
}

// settings are the options of the user, from initializationOptions or from the section roboconf of the client's
// settings.
type settings struct {
	// Language is the language of messages: en, fr, or a locale.
	Language string `json:"language"`
	// Diagnostics is push or pull; other values mean that the capabilities of the client decide.
	Diagnostics string `json:"diagnostics"`
}

// readSettings reads the settings, with or without the section around them. Invalid settings are ignored.
func readSettings(raw json.RawMessage) settings {
	var around struct {
		settings
		Roboconf *settings `json:"roboconf"`
	}
	if json.Unmarshal(raw, &around) != nil {
		return settings{}
	}
	if around.Roboconf != nil {
		return *around.Roboconf
	}

	return around.settings
}

// withSettings returns a copy of the client that uses new settings.
func (c client) withSettings(s settings) client {
	if s.Language != "" {
		c.language = diag.ParseLanguage(s.Language)
	}

	switch s.Diagnostics {
	case "push":
		c.pullsDiagnostics = false
	case "pull":
		c.pullsDiagnostics = true
	}

	return c
}

// supportsDocumentChanges reports whether the client accepts a change as a list of document changes. Neovim announces
// this only through its file operations.
func (c client) supportsDocumentChanges() bool {
	e := c.Workspace.WorkspaceEdit
	return e.DocumentChanges || len(e.ResourceOperations) > 0
}

// supportsFileOperation reports whether the client can do an operation, "create" or "rename", while it applies a
// change.
func (c client) supportsFileOperation(operation string) bool {
	return slices.Contains(c.Workspace.WorkspaceEdit.ResourceOperations, operation)
}

// canMoveFolders reports whether the client can rename a folder.
func (c client) canMoveFolders() bool {
	return c.supportsFileOperation("rename") && !c.cannotRenameFolders
}

// failsWithFolders reports whether the client tries to write a folder like a file before it renames it. Neovim does
// this before version 0.10.
func failsWithFolders(name, version string) bool {
	var major, minor int

	if name != "Neovim" {
		return false
	}

	if n, err := fmt.Sscanf(version, "%d.%d", &major, &minor); n < 2 || err != nil {
		return false
	}

	return major == 0 && minor < 10
}

// supportsAnnotations reports whether the client can ask the user to confirm edits.
func (c client) supportsAnnotations() bool {
	return c.supportsDocumentChanges() && c.Workspace.WorkspaceEdit.ChangeAnnotationSupport != nil
}

// markupContent converts Markdown to the first format that the client prefers.
func markupContent(markdown string, formats []string) protocol.MarkupContent {
	if i := slices.IndexFunc(formats, func(f string) bool {
		return f == protocol.Markdown ||
			f == protocol.PlainText
	}); i >= 0 &&
		formats[i] == protocol.Markdown {
		return protocol.MarkupContent{Kind: protocol.Markdown, Value: markdown}
	}

	return protocol.MarkupContent{Kind: protocol.PlainText, Value: stripMarkdown(markdown)}
}

// supportsKind reports whether the client supports a kind. A client that lists no kinds supports the kinds up to
// lastBasicKind.
func supportsKind(kind uint32, set protocol.KindSet, lastBasicKind uint32) bool {
	if set.ValueSet == nil {
		return kind <= lastBasicKind
	}
	return slices.Contains(set.ValueSet, kind)
}
