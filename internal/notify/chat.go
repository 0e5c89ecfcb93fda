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

// withChatFields adds what a chat shows to the JSON object of a notice. Slack and Mattermost read
// text and ignore the notice's own fields. Teams needs a card, and Mattermost refuses the field
// type that comes with it, so only Teams gets one.
func withChatFields(notice []byte, delivery *notices.Letter) ([]byte, error) {
	words := Word(delivery.Notice)
	// Next quotes nobody, and has commands that people copy.
	subject, detail := disableTriggers(words.Subject), disableTriggers(words.Detail)
	text := subject + "\n" + detail
	// Slack has no way to escape markup, but can be told to read none.
	if !strings.Contains(delivery.To.URL, slackPath) {
		text = markdownChars().ReplaceAllString(text, `\$0`)
	}
	fields := map[string]any{"text": slackEscaper.Replace(text + "\n" + words.Next), "mrkdwn": false}
	if strings.Contains(delivery.To.URL, workflowPath) {
		fields["type"], fields["attachments"] = "message", []any{teamsCard(subject, detail, words.Next)}
	}
	chatFields, err := json.Marshal(fields)
	if err != nil {
		return nil, err
	}
	// Both are objects, and the notice's bytes stay as the API shows them.
	return append(append(notice[:len(notice)-1], ','), chatFields[1:]...), nil
}

// teamsCard has the lines as runs of text, because Teams reads Markdown in a TextBlock.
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

// slackEscaper are the characters with which Slack writes links and mentions.
var slackEscaper = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

// markdownChars finds the characters of Mattermost's emphasis, code, links, tables and formulas.
var markdownChars = lazy.Regexp("[\\\\`*_~\\[\\]|$]")

// chatTriggers finds what a chat acts on even if it is escaped: the first character of a mention, a
// channel, a tag, an emoji or a card's function, and the joints of a link. The group has what looks
// like that but is to stay whole: an e-mail address, a time, a number, or the end of a clause.
var chatTriggers = lazy.Regexp(`(?i)www\.|([a-z\d]+(?:[.+-][a-z\d]+)*@[a-z\d-]+(?:\.[a-z\d-]+)+|\d[:.]\d|[:.]"?\.?(?: |$))|[@~#{\]:.]`)

// disableTriggers breaks all that is active with a space of no width. Notices quote names and notes that users chose.
func disableTriggers(text string) string {
	var b strings.Builder
	done := 0
	for _, at := range chatTriggers().FindAllStringSubmatchIndex(text, -1) {
		if stays := at[2] >= 0; !stays {
			b.WriteString(text[done:at[1]] + "\u200b")
			done = at[1]
		}
	}
	return b.String() + text[done:]
}
