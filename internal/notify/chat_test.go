package notify_test

import (
	"encoding/json"
	"html"
	"net/http"
	"net/http/httptest"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/internal/notify"
)

// chatMessage is what the three chats read of a request.
type chatMessage struct {
	Kind, Text, Type string
	Mrkdwn           *bool
	Attachments      []struct {
		ContentType string
		Content     struct {
			Body []struct {
				Type    string
				Inlines []struct{ Type, Text string }
			}
		}
	}
}

// chats have the path of each chat's webhooks, what it would act on, and the text that it shows of a message.
var chats = map[string]struct {
	path  string
	acts  *regexp.Regexp
	shows func(chatMessage) string
}{
	"Slack": {"/services/T0/B0/x", regexp.MustCompile(`<|\w://|[ /]\w+\.[a-z]{2}|:[\w+]+:\B`), func(m chatMessage) string {
		if m.Mrkdwn == nil || *m.Mrkdwn {
			return ""
		}
		return m.Text
	}},
	// Mattermost parts words at all but letters, digits and @, and refuses a type.
	"Mattermost": {
		"/hooks/x",
		regexp.MustCompile(`(?i)<|(^|[^\pL\pN])@\pL|[#~]\pL|\w://|www\.\w|:[\w+]+:\B|[^\\](\\\\)*[*_~\x60[|$]`),
		func(m chatMessage) string {
			if m.Type != "" || m.Attachments != nil {
				return ""
			}
			return m.Text
		},
	},
	"Teams": {"/workflows/1/triggers/manual/paths/invoke?sig=x", regexp.MustCompile(`\{\{|\w://`), func(m chatMessage) (text string) {
		if m.Type != "message" || len(m.Attachments) != 1 || m.Attachments[0].ContentType != "application/vnd.microsoft.card.adaptive" {
			return ""
		}
		for _, block := range m.Attachments[0].Content.Body {
			if block.Type == "RichTextBlock" && len(block.Inlines) == 1 && block.Inlines[0].Type == "TextRun" {
				text += block.Inlines[0].Text + "\n"
			}
		}
		return text
	}},
}

// Each chat shows a name as it was typed, and does nothing because of it.
func TestChatsShowTextAsText(t *testing.T) {
	posted := make(chan chatMessage, 1)
	server := &receiver{Server: httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var m chatMessage
		if err := json.NewDecoder(r.Body).Decode(&m); err != nil || m.Kind == "" {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		posted <- m
	}))}
	defer server.Close()
	const whole = "ann.adler@example.com at 12:30, 1.5 days."
	for _, name := range []string{
		"@all @@channel @@@here a.@all a-@here _@all_ x:@ann é @ann ]@all a@b.example@all \\@all &#64;all",
		"<!here> <@U1> <#C1> <https://a.example|b> <at>ann</at> ~town-square #tag",
		"[a](b) ![a](b) https://a.example/x WWW.1a.example a.example",
		"*a* **b** _c_ ~~d~~ `e` \\*f\\* | $g$ :smile: :+1: {{DATE(2026-01-01T00:00:00Z)}} {{{x}}}",
		whole,
	} {
		for chat, x := range chats {
			l := server.letter()
			l.To.URL, l.Notice.Instance = server.URL+x.path, name
			if a := server.courier().Deliver(t.Context(), l, signing); !a.Delivered {
				t.Fatalf("%s: got attempt %+v, want a delivery", chat, a)
			}
			text := x.shows(<-posted)
			found := x.acts.FindString(strings.ReplaceAll(text, whole, ""))
			if found != "" || name == whole && !strings.Contains(text, whole) {
				t.Errorf("%s acts on %q in %q", chat, found, text)
			}
			if chat == "Mattermost" {
				text = regexp.MustCompile(`\\(.)`).ReplaceAllString(text, "$1")
			}
			if chat != "Teams" {
				text = html.UnescapeString(text)
			}
			words := notify.Compose(l.Notice)
			if seen := strings.TrimSpace(strings.ReplaceAll(text, "\u200b", "")); seen != words.Subject+"\n"+words.Detail+"\n"+words.Next {
				t.Errorf("%s shows %q", chat, seen)
			}
		}
	}
}

// Chats get the next step as it is, so it must never quote what somebody typed.
func TestNextStepQuotesNobody(t *testing.T) {
	for _, kind := range append(notices.NoticeKinds(), notices.NoticeTest) {
		var n notices.Notice
		for _, field := range reflect.VisibleFields(reflect.TypeOf(n)) {
			if field.IsExported() && field.Type.Kind() == reflect.String {
				reflect.ValueOf(&n).Elem().FieldByIndex(field.Index).SetString("typed")
			}
		}
		n.Kind = kind
		if strings.Contains(notify.Compose(&n).Next, "typed") {
			t.Errorf("%s: the next step %q must not quote user input", kind, notify.Compose(&n).Next)
		}
	}
}

func TestWebhookFromAnAuditorsBackup(t *testing.T) {
	x := startReceiver(t)
	l := x.letter()
	l.To.URL = x.URL + "/withheld-from-backup"
	a := x.courier().Deliver(t.Context(), l, signing)
	if !a.FailedPermanently || !strings.Contains(a.Reason, "licet settings webhook update") || len(x.got) > 0 {
		t.Errorf("got attempt %+v and %d requests, want a permanent failure with a hint, and none", a, len(x.got))
	}
}
