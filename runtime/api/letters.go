package api

import "time"

// LetterRequest says what to do with dead letters.
type LetterRequest struct {
	Do    string   `json:"do"`              // list, show, replay or purge
	Names []string `json:"names,omitempty"` // the letters to show, replay or purge
	Most  int      `json:"most,omitempty"`  // the longest list that is wanted
}

// Letters is the response to a LetterRequest.
type Letters struct {
	List  []Letter `json:"letters"` // the letters, for list and show
	Count int      `json:"count"`   // how many were replayed or purged
}

// Letter is a message that could not be processed.
type Letter struct {
	Ref                  string // identifies it
	ID, Type             string // as its sender set them
	Reason, Detail       string
	Exchange, Key, Queue string // where it was published, and the queue that it was removed from
	At                   time.Time
	Size                 int
	Body                 []byte // only for show
}
