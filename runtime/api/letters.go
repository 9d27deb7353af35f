package api

import "time"

// LetterRequest says what to do with dead letters (messaging.md 15.4).
type LetterRequest struct {
	Do    string   `json:"do"` // list, show, replay or purge
	Names []string `json:"names,omitempty"`
	Most  int      `json:"most,omitempty"` // of a list
}

// Letters is what came of it: the letters of list and show, how many were replayed or purged.
type Letters struct {
	List  []Letter `json:"letters"`
	Count int      `json:"count"`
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
