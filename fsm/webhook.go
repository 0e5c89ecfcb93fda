package fsm

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// Bounds of webhooks.
const (
	// MaxWebhooks is how many webhooks there are at most.
	MaxWebhooks = 16
	// MaxWebhookURL is the longest address of one, in bytes.
	MaxWebhookURL = 1000
	// maxWebhookKinds is how many kinds of notices one chooses at most.
	maxWebhookKinds = 64
)

// Webhook is a receiver of notices over HTTPS, immutable.
type Webhook struct {
	Name, URL string
	// Kinds are those that it wants, sorted; none: all.
	Kinds []NoticeKind
	// ChangedMs is a wall clock millisecond. So is EndedMs, when it said that it wants no more notices; 0 if it did not.
	ChangedMs, EndedMs int64
	hashed
}

func (w *Webhook) message(*encoder) (recordKind, message) { return 71, w.proto() }

func (w *Webhook) proto() *fsmpb.WebhookRecord {
	r := &fsmpb.WebhookRecord{Name: w.Name, Url: w.URL, ChangedMs: w.ChangedMs, EndedMs: w.EndedMs}
	for _, kind := range w.Kinds {
		r.Kinds = append(r.Kinds, string(kind))
	}
	return r
}

// WebhookFromProto reads the webhook that an outcome or a snapshot carries.
func WebhookFromProto(r *fsmpb.WebhookRecord) *Webhook {
	return &Webhook{Name: r.GetName(), URL: r.GetUrl(), Kinds: kindsOf(r.GetKinds()), ChangedMs: r.GetChangedMs(), EndedMs: r.GetEndedMs()}
}

func kindsOf(names []string) []NoticeKind {
	if len(names) == 0 {
		return nil
	}
	kinds := make([]NoticeKind, len(names))
	for i, name := range names {
		kinds[i] = NoticeKind(name)
	}
	slices.Sort(kinds)
	return kinds
}

// checkURL refuses what is no https URL at first sight. The API looks closer: how the standard library reads a URL differs between its
// versions, and replicas must not (rule D1).
func checkURL(text string) error {
	host := strings.TrimPrefix(text, "https://")
	unfit := func(r rune) bool { return r <= ' ' || r > '~' }
	if host == text || host == "" || len(text) > MaxWebhookURL || strings.ContainsFunc(text, unfit) {
		return fmt.Errorf("url: it is no URL of the form https://HOST/PATH with at most %d bytes of ASCII", MaxWebhookURL)
	}
	return nil
}

// checkKinds refuses what can't be kinds of notices. Which there are the API knows: a newer build knows more, and replicas must not differ.
func checkKinds(kinds []NoticeKind) error {
	if len(kinds) > maxWebhookKinds {
		return fmt.Errorf("kinds: %d are more than %d", len(kinds), maxWebhookKinds)
	}
	for i, kind := range kinds {
		if err := signed.CheckName("kinds", string(kind)); err != nil {
			return err
		}
		if i > 0 && kinds[i-1] == kind {
			return fmt.Errorf("kinds: %s stands there twice", kind)
		}
	}
	return nil
}

// putWebhook makes or replaces a webhook. What waits for one of that name goes to the new address.
func (s *State) putWebhook(o *fsmpb.Outcome, cmd *fsmpb.PutWebhook) {
	w := &Webhook{Name: cmd.Name, URL: cmd.Url, Kinds: kindsOf(cmd.Kinds), ChangedMs: s.clock.WallMs}
	if err := errors.Join(signed.CheckName("name", w.Name), checkURL(w.URL), checkKinds(w.Kinds)); err != nil {
		o.Refusal = invalid(err)
		return
	}
	if _, ok := s.webhooks.get(w.Name); !ok && s.webhooks.len() >= MaxWebhooks {
		o.Refusal = refuse(WebhookLimitReached, "max", uint64(MaxWebhooks))
		return
	}
	s.webhooks.set(&s.digest, w.Name, w)
	o.Result = s.webhookResult(w)
}

// deleteWebhook removes a webhook. What waits for it is given up when its turn comes.
func (s *State) deleteWebhook(o *fsmpb.Outcome, cmd *fsmpb.DeleteWebhook) {
	w, ok := s.webhooks.get(cmd.Name)
	if !ok {
		o.Refusal = refuse(WebhookNotFound, "webhook", cmd.Name)
		return
	}
	s.webhooks.delete(&s.digest, w.Name)
	o.Result = s.webhookResult(w)
}

// noteWebhook ends a webhook that wants no more notices, unless it has got another address by now. It starts again when it takes one: tests go
// to it all the same.
func (s *State) noteWebhook(name string, cmd *fsmpb.NoteDelivery) {
	old, ok := s.webhooks.get(name)
	if !ok {
		return
	}
	w := edit(old)
	switch {
	case cmd.Gone == old.URL && old.EndedMs == 0:
		w.EndedMs = s.clock.WallMs
	case cmd.Delivered && old.EndedMs != 0:
		w.EndedMs = 0
	default:
		return
	}
	s.webhooks.set(&s.digest, w.Name, w)
}

func (s *State) loadWebhook(r *fsmpb.WebhookRecord) error {
	w := WebhookFromProto(r)
	_, twice := s.webhooks.get(w.Name)
	if err := errors.Join(signed.CheckName("name", w.Name), checkURL(w.URL)); err != nil || twice {
		return damaged(fmt.Errorf("webhook %.80q: it stands there twice: %t, %w", w.Name, twice, err))
	}
	s.webhooks.set(&s.digest, w.Name, w)
	return nil
}

// Webhooks returns all webhooks by name; there are at most MaxWebhooks.
func (v *View) Webhooks() []*Webhook { return v.webhooks.rows.Values() }

// Webhook finds a webhook, or the refusal that says that there is none.
func (v *View) Webhook(name string) (*Webhook, *fsmpb.Refusal) {
	if w, ok := v.webhooks.get(name); ok {
		return w, nil
	}
	return nil, refuse(WebhookNotFound, "webhook", name)
}

// webhookResult keeps the address out of the audit trail.
func (s *State) webhookResult(w *Webhook) *fsmpb.Outcome_Webhook {
	shown := w.proto()
	if s.meta.Rules >= RulesOfPrivacy {
		shown.Url = HostsOnly(shown.Url)
	}
	return &fsmpb.Outcome_Webhook{Webhook: shown}
}

var addresses = regexp.MustCompile(`(https://[^/?#\s"\\]+)[/?#](?:[^\s"\\]|\\u)*`)

// HostsOnly cuts each https address in a text down to its host: whoever knows the rest of a webhook's address can post there.
func HostsOnly(text string) string { return addresses.ReplaceAllString(text, "$1") }
