package api

import "time"

// LetterRequest says what to do with dead letters.
type LetterRequest struct {
	Do    string   `json:"do"`              // list, show, replay or purge
	Names []string `json:"names,omitempty"` // the letters to show, replay or purge
	Most  int      `json:"most,omitempty"`  // the maximum number of letters to list
}

// Letters is the response to a LetterRequest.
type Letters struct {
	List  []Letter `json:"letters"` // the letters, for list and show
	Count int      `json:"count"`   // how many were replayed or purged
}

// Letter is a dead letter: a message that could not be processed.
type Letter struct {
	Ref                  string // identifies the letter
	ID, Type             string // as the sender set them
	Reason, Detail       string
	Exchange, Key, Queue string // where the message was published, and the queue that it was removed from
	At                   time.Time
	Size                 int
	Body                 []byte // only for show
}
