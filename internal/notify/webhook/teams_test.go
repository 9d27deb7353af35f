package webhook

import (
	"encoding/json"
	"testing"
)

func TestOnlyWorkflowsGetACard(t *testing.T) {
	for host, card := range map[string]bool{
		"prod-1.westeurope.logic.azure.com:443": true, "a.environment.api.powerplatform.com": true,
		"chat.example.org": false, "a.logic.azure.com.example.org": false,
	} {
		var got struct {
			Text        string
			Attachments []struct {
				Content struct {
					Body []struct{ Inlines []struct{ Text string } }
				}
			}
		}

		body := Hook{URL: "https://" + host + "/key", Escape: true}.encodeBody(Message{Text: "a < b"})
		if err := json.Unmarshal(body, &got); err != nil ||
			got.Text != "a &lt; b" || (got.Attachments != nil) != card ||
			(card && got.Attachments[0].Content.Body[0].Inlines[0].Text != "a < b") {
			t.Errorf("%s gets %s: %v", host, body, err)
		}
	}
}
