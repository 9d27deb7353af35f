package webhook

import (
	"net/url"
	"regexp"
	"strings"
)

// teamsWorkflowHostPattern matches the hosts of Microsoft Teams workflows, which run in Power Automate.
var teamsWorkflowHostPattern = regexp.MustCompile(`(?i)\.(logic\.azure|api\.powerplatform)\.(com|us)$`)

// isTeamsWorkflow reports whether the receiver is a Microsoft Teams workflow. Such a workflow accepts any request, but
// fails later if the request has no card.
func (h Hook) isTeamsWorkflow() bool {
	u, err := url.Parse(strings.TrimSpace(h.URL))
	return err == nil && teamsWorkflowHostPattern.MatchString(u.Hostname())
}

type jsonObject = map[string]any

// teamsAttachments returns the card attachments for a text (Teams connector, "When a Teams webhook request is
// received"). It uses a TextRun, which is not interpreted as Markdown (Adaptive Cards, "Text features").
func teamsAttachments(text string) []jsonObject {
	block := jsonObject{"type": "RichTextBlock", "inlines": []jsonObject{{"type": "TextRun", "text": text}}}
	card := jsonObject{"type": "AdaptiveCard", "version": "1.2", "body": []jsonObject{block}}
	return []jsonObject{{"contentType": "application/vnd.microsoft.card.adaptive", "content": card}}
}
