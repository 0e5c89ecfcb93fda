package notify

import (
	"encoding/json"
	"strings"

	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/internal/system/lazy"
)

// workflowPath is in the address of every Workflows webhook of Teams, whichever cloud hosts it.
const workflowPath = "/triggers/manual/paths/invoke"

// slackPath is in the address of every incoming webhook of Slack.
const slackPath = "/services/T"

// withChatFields adds a chat message to the JSON object of a notification, so that a webhook can post to a chat.
// Slack and Mattermost read "text" and ignore the other fields. Teams needs a card, and Mattermost rejects the
// card's "type" field, so only Teams gets one.
func withChatFields(notice []byte, delivery *notices.Letter) ([]byte, error) {
	words := Compose(delivery.Notice)
	// words.Next stays as it is, because it has no user input, and has commands that people copy.
	subject := disableTriggers(words.Subject)
	detail := disableTriggers(words.Detail)
	text := subject + "\n" + detail
	// Slack has no way to escape markup, but can be told to read none.
	if !strings.Contains(delivery.To.URL, slackPath) {
		text = markdownChars().ReplaceAllString(text, `\$0`)
	}
	fields := map[string]any{"text": slackEscaper.Replace(text + "\n" + words.Next), "mrkdwn": false}
	if strings.Contains(delivery.To.URL, workflowPath) {
		fields["type"] = "message"
		fields["attachments"] = []any{teamsCard(subject, detail, words.Next)}
	}
	chatFields, err := json.Marshal(fields)
	if err != nil {
		return nil, err
	}
	// Join the two JSON objects as text, so that the notification's bytes stay as the API shows them.
	withoutClosingBrace := notice[:len(notice)-1]
	withoutOpeningBrace := chatFields[1:]
	return append(append(withoutClosingBrace, ','), withoutOpeningBrace...), nil
}

// teamsCard builds an Adaptive Card with a bold first line. It uses TextRuns, because Teams would interpret
// Markdown in a TextBlock.
func teamsCard(lines ...string) map[string]any {
	var blocks []any
	for i, line := range lines {
		run := map[string]any{"type": "TextRun", "text": line}
		if i == 0 {
			run["weight"] = "Bolder"
		}
		blocks = append(blocks, map[string]any{"type": "RichTextBlock", "inlines": []any{run}})
	}
	return map[string]any{
		"contentType": "application/vnd.microsoft.card.adaptive",
		"content":     map[string]any{"type": "AdaptiveCard", "version": "1.2", "body": blocks},
	}
}

// slackEscaper escapes the characters that mark links and mentions in Slack.
var slackEscaper = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

// markdownChars finds the characters of Mattermost's emphasis, code, links, tables and formulas.
var markdownChars = lazy.Regexp("[\\\\`*_~\\[\\]|$]")

// chatTriggers matches the text that chat services act on even if it is escaped. Its only capturing group matches
// similar but harmless text, which must stay intact.
var chatTriggers = lazy.Regexp(`(?i)www\.` + // the start of a link
	`|([a-z\d]+(?:[.+-][a-z\d]+)*@[a-z\d-]+(?:\.[a-z\d-]+)+` + // harmless: an e-mail address
	`|\d[:.]\d` + // harmless: a time or a number
	`|[:.]"?\.?(?: |$))` + // harmless: the end of a clause
	`|[@~#{\]:.]`) // a mention, a channel, a tag, a card's function, an emoji or part of a link

// disableTriggers inserts a zero-width space after each trigger. Notifications quote names and notes from users,
// which must not become links or mentions.
func disableTriggers(text string) string {
	var b strings.Builder
	copiedUpTo := 0
	for _, match := range chatTriggers().FindAllStringSubmatchIndex(text, -1) {
		end := match[1]
		harmless := match[2] >= 0 // the start of the capturing group, or -1
		if !harmless {
			b.WriteString(text[copiedUpTo:end] + "\u200b")
			copiedUpTo = end
		}
	}
	return b.String() + text[copiedUpTo:]
}
