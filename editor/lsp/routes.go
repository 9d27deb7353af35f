package lsp

import (
	"encoding/json"

	"github.com/roboconf/workbench/editor/lsp/rpc"
)

// notifications maps each method of a notification to its handler.
var notifications = map[string]func(*server, json.RawMessage) *rpc.Error{
	"exit":            notificationHandler("exit", (*server).exit),
	"initialized":     notificationHandler("initialized", (*server).initialized),
	"$/cancelRequest": notificationHandler("$/cancelRequest", (*server).cancelRequest),

	"textDocument/didOpen":   notificationHandler("textDocument/didOpen", (*server).didOpen),
	"textDocument/didChange": notificationHandler("textDocument/didChange", (*server).didChange),
	"textDocument/didSave":   notificationHandler("textDocument/didSave", (*server).didSave),
	"textDocument/didClose":  notificationHandler("textDocument/didClose", (*server).didClose),

	"workspace/didChangeWatchedFiles": notificationHandler("workspace/didChangeWatchedFiles",
		(*server).didChangeWatchedFiles),
	"workspace/didChangeWorkspaceFolders": notificationHandler("workspace/didChangeWorkspaceFolders",
		(*server).didChangeWorkspaceFolders),
	"workspace/didChangeConfiguration": notificationHandler("workspace/didChangeConfiguration",
		(*server).didChangeConfiguration),
}

// requests maps each method of a request to its handler.
var requests = map[string]func(*server, rpc.Message) *rpc.Error{
	"initialize": immediateHandler((*server).initialize),
	"shutdown":   immediateHandler((*server).shutdown),

	"textDocument/completion":                documentHandler(handleCompletion),
	"textDocument/hover":                     documentHandler(handleHover),
	"textDocument/definition":                documentHandler(handleDefinition),
	"textDocument/declaration":               documentHandler(handleDefinition),
	"textDocument/references":                documentHandler(handleReferences),
	"textDocument/documentHighlight":         documentHandler(handleHighlights, failIfModified),
	"textDocument/documentSymbol":            documentHandler(handleDocumentSymbols),
	"textDocument/foldingRange":              documentHandler(handleFoldingRanges, failIfModified),
	"textDocument/selectionRange":            documentHandler(handleSelectionRanges, failIfModified),
	"textDocument/semanticTokens/full":       documentHandler(handleTokensFull, failIfModified),
	"textDocument/semanticTokens/full/delta": documentHandler(handleTokensDelta, failIfModified),
	"textDocument/semanticTokens/range":      documentHandler(handleTokensRange, failIfModified),
	"textDocument/inlayHint":                 documentHandler(handleInlayHints, failIfModified),
	"textDocument/codeLens":                  documentHandler(handleCodeLenses, failIfModified),
	"textDocument/documentLink":              documentHandler(handleDocumentLinks, failIfModified),
	"textDocument/diagnostic":                documentHandler(handleDocumentDiagnostics, failIfModified),
	"textDocument/formatting":                documentHandler(handleFormat, failIfModified, withTimeout),
	"textDocument/rangeFormatting":           documentHandler(handleFormatRange, failIfModified, withTimeout),
	"textDocument/prepareRename":             documentHandler(handlePrepareRename, failIfModified),
	"textDocument/rename":                    documentHandler(handleRename, failIfModified),
	"textDocument/codeAction":                documentHandler(handleCodeActions, failIfModified, withTimeout),
	"codeAction/resolve":                     documentHandler(handleResolveAction, failIfModified),
	"textDocument/prepareCallHierarchy":      documentHandler(handlePrepareCallHierarchy),
	"callHierarchy/incomingCalls":            documentHandler(handleIncomingCalls),
	"callHierarchy/outgoingCalls":            documentHandler(handleOutgoingCalls),

	"workspace/symbol":          workspaceHandler(handleWorkspaceSymbols),
	"workspace/diagnostic":      workspaceHandler(handleWorkspaceDiagnostics),
	"workspace/willRenameFiles": workspaceHandler(handleWillRenameFiles),
	"workspace/executeCommand":  (*server).handleExecuteCommand,
}

// decodeParams decodes the parameters of a message. Missing parameters give the zero value.
func decodeParams[P any](method string, raw json.RawMessage) (p P, rpcErr *rpc.Error) {
	if len(raw) == 0 {
		return p, nil
	}

	if err := json.Unmarshal(raw, &p); err != nil {
		return p, rpc.Errorf(rpc.InvalidParams, "%s: its parameters cannot be read: %v", method, err)
	}

	return p, nil
}

// notificationHandler returns the handler of a notification with parameters.
func notificationHandler[P any](method string, do func(*server, P)) func(*server, json.RawMessage) *rpc.Error {
	return func(s *server, raw json.RawMessage) *rpc.Error {
		p, rpcErr := decodeParams[P](method, raw)
		if rpcErr == nil {
			do(s, p)
		}
		return rpcErr
	}
}

// immediateHandler returns the handler of a request that is answered immediately, on the main goroutine.
func immediateHandler[P, R any](do func(*server, P) (R, *rpc.Error)) func(*server, rpc.Message) *rpc.Error {
	return func(s *server, m rpc.Message) *rpc.Error {
		p, rpcErr := decodeParams[P](m.Method, m.Params)
		if rpcErr != nil {
			return rpcErr
		}

		r, rpcErr := do(s, p)
		if rpcErr != nil {
			return rpcErr
		}

		value, err := rpc.Value(r)
		if err != nil {
			return rpc.Errorf(rpc.InternalError, "%s: %v", m.Method, err)
		}

		s.respond(m.ID, value, nil)
		return nil
	}
}
