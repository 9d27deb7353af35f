package protocol

// MessageType is the severity of a message to the user.
type MessageType int

// The types of messages.
const (
	MessageError MessageType = 1 + iota
	MessageWarning
	MessageInfo
	MessageLog
)

// MessageParams contain a message to the user.
type MessageParams struct {
	Type    MessageType `json:"type"`
	Message string      `json:"message"`
}

// ShowDocumentParams ask the client to show a document.
type ShowDocumentParams struct {
	URI       URI    `json:"uri"`
	External  bool   `json:"external,omitempty"`
	TakeFocus bool   `json:"takeFocus,omitempty"`
	Selection *Range `json:"selection,omitempty"`
}

// ShowDocumentResult reports whether the client has shown the document.
type ShowDocumentResult struct {
	Success bool `json:"success"`
}

// ProgressTokenParams contain the token of a new progress indicator.
type ProgressTokenParams struct {
	Token string `json:"token"`
}

// ProgressParams report the progress of a task.
type ProgressParams struct {
	Token string   `json:"token"`
	Value Progress `json:"value"`
}

// Progress is one update of a progress indicator. Its Kind is "begin", "report" or "end".
type Progress struct {
	Kind       string  `json:"kind"`
	Title      string  `json:"title,omitempty"`
	Message    string  `json:"message,omitempty"`
	Percentage *uint32 `json:"percentage,omitempty"`
}
