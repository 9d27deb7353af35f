package webhook

import (
	"net/url"
	"regexp"
	"strings"
)

// workflowHost matches the hosts of the workflows of Microsoft Teams, which run in Power Automate.
var workflowHost = regexp.MustCompile(`(?i)\.(logic\.azure|api\.powerplatform)\.(com|us)$`)

// isWorkflow reports whether the receiver is such a workflow. It accepts any request, and fails later without a card.
func (h Hook) isWorkflow() bool {
	u, err := url.Parse(strings.TrimSpace(h.URL))
	return err == nil && workflowHost.MatchString(u.Hostname())
}

type object = map[string]any

// cards returns the attachments for a text (Teams connector, "When a Teams webhook request is received"). A TextRun is
// not read as Markdown (Adaptive Cards, "Text features").
func cards(text string) []object {
	block := object{"type": "RichTextBlock", "inlines": []object{{"type": "TextRun", "text": text}}}
	card := object{"type": "AdaptiveCard", "version": "1.2", "body": []object{block}}
	return []object{{"contentType": "application/vnd.microsoft.card.adaptive", "content": card}}
}
