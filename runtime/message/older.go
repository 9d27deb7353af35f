package message

import "strings"

// InferInterrupted completes a result that was just read. Earlier agents said it only in their reason.
func (r *RequestResult) InferInterrupted() {
	r.Interrupted = r.Interrupted || r.Text == "" && strings.HasPrefix(r.Reason, "interrupted")
}
