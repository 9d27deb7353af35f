package protocol

// The parameters of each request about one document have a method that returns its URI.

// Document returns the document that is asked about.
func (p DocumentParams) Document() URI { return p.TextDocument.URI }

// Document returns the document that is asked about.
func (p TextDocumentPositionParams) Document() URI { return p.TextDocument.URI }

// Document returns the document that is asked about.
func (p RangeParams) Document() URI { return p.TextDocument.URI }

// Document returns the document that is asked about.
func (p SelectionRangeParams) Document() URI { return p.TextDocument.URI }

// Document returns the document that is asked about.
func (p SemanticTokensDeltaParams) Document() URI { return p.TextDocument.URI }

// Document returns the document that is asked about.
func (p CodeActionParams) Document() URI { return p.TextDocument.URI }

// Document returns the document that is asked about.
func (p DocumentDiagnosticParams) Document() URI { return p.TextDocument.URI }

// Document returns the document that holds the item.
func (p CallHierarchyParams) Document() URI { return p.Item.URI }

// Document returns the document that the action was offered for.
func (a CodeAction) Document() URI { return a.Data.URI }

// ActionData identifies an action, so that the server can compute its edit later.
type ActionData struct {
	URI   URI    `json:"uri"`
	Range Range  `json:"range"`
	ID    string `json:"id"`
	Title string `json:"title"`
}
