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

// Limits for webhooks.
const (
	// MaxWebhooks is the maximum number of webhooks.
	MaxWebhooks = 16
	// MaxWebhookURL is the maximum length of a webhook's URL, in bytes.
	MaxWebhookURL = 1000
	// maxWebhookKinds is the maximum number of notice kinds that one webhook can list.
	maxWebhookKinds = 64
)

// Webhook receives notices over HTTPS. It is immutable.
type Webhook struct {
	Name, URL string
	// Kinds lists the notice kinds to send, sorted. Empty means all kinds.
	Kinds []NoticeKind
	// ChangedMs and EndedMs are wall clock milliseconds. EndedMs is when the webhook answered that
	// it wants no more notices, or 0.
	ChangedMs, EndedMs int64
	hashed
}

func (w *Webhook) message(*encoder) (recordKind, message) { return 71, w.proto() }

func (w *Webhook) proto() *fsmpb.WebhookRecord {
	kinds := mapped(w.Kinds, func(kind NoticeKind) string { return string(kind) })
	return &fsmpb.WebhookRecord{Name: w.Name, Url: w.URL, Kinds: kinds, ChangedMs: w.ChangedMs, EndedMs: w.EndedMs}
}

// WebhookFromProto converts the webhook record of an outcome or snapshot.
func WebhookFromProto(r *fsmpb.WebhookRecord) *Webhook {
	return &Webhook{Name: r.GetName(), URL: r.GetUrl(), Kinds: kindsOf(r.GetKinds()), ChangedMs: r.GetChangedMs(), EndedMs: r.GetEndedMs()}
}

func kindsOf(names []string) []NoticeKind {
	kinds := mapped(names, func(name string) NoticeKind { return NoticeKind(name) })
	slices.Sort(kinds)
	return kinds
}

// checkURL makes a rough check for an https URL. The API does the full check, because net/url
// differs between Go versions and replicas must all agree (rule D1).
func checkURL(text string) error {
	host := strings.TrimPrefix(text, "https://")
	unfit := func(r rune) bool { return r <= ' ' || r > '~' }
	if host == text || host == "" || len(text) > MaxWebhookURL || strings.ContainsFunc(text, unfit) {
		return fmt.Errorf("url: it is not a URL of the form https://HOST/PATH with at most %d bytes of ASCII", MaxWebhookURL)
	}
	return nil
}

// checkKinds checks only the form of the kinds. The API checks that they exist, because a newer
// build knows more kinds and replicas must all agree.
func checkKinds(kinds []NoticeKind) error {
	if len(kinds) > maxWebhookKinds {
		return fmt.Errorf("kinds: %d exceed the limit of %d", len(kinds), maxWebhookKinds)
	}
	for i, kind := range kinds {
		if err := signed.CheckName("kinds", string(kind)); err != nil {
			return err
		}
		if i > 0 && kinds[i-1] == kind {
			return fmt.Errorf("kinds: %s appears twice", kind)
		}
	}
	return nil
}

// putWebhook creates or replaces a webhook. Waiting deliveries go to the new URL.
func (s *State) putWebhook(cmd *fsmpb.PutWebhook) (fsmpb.Result, *fsmpb.Refusal) {
	w := &Webhook{Name: cmd.Name, URL: cmd.Url, Kinds: kindsOf(cmd.Kinds), ChangedMs: s.clock.WallMs}
	if err := errors.Join(signed.CheckName("name", w.Name), checkURL(w.URL), checkKinds(w.Kinds)); err != nil {
		return nil, invalid(err)
	}
	if _, ok := s.webhooks.get(w.Name); !ok && s.webhooks.len() >= MaxWebhooks {
		return nil, refuse(WebhookLimitReached, "max", uint64(MaxWebhooks))
	}
	s.webhooks.set(&s.digest, w.Name, w)
	return s.webhookResult(w), nil
}

// deleteWebhook removes a webhook. Its waiting deliveries are given up when their turn comes.
func (s *State) deleteWebhook(cmd *fsmpb.DeleteWebhook) (fsmpb.Result, *fsmpb.Refusal) {
	w, ok := s.webhooks.get(cmd.Name)
	if !ok {
		return nil, refuse(WebhookNotFound, "webhook", cmd.Name)
	}
	s.webhooks.delete(&s.digest, w.Name)
	return s.webhookResult(w), nil
}

// noteWebhook disables a webhook that wants no more notices, unless its URL has changed since the
// attempt. A successful delivery enables it again; test notices still reach a disabled webhook.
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
	if err := errors.Join(signed.CheckName("name", w.Name), checkURL(w.URL)); err != nil {
		return damaged(fmt.Errorf("webhook %.80q: %w", w.Name, err))
	}
	s.webhooks.set(&s.digest, w.Name, w)
	return nil
}

// Webhooks returns all webhooks, sorted by name. There are at most MaxWebhooks.
func (v *View) Webhooks() []*Webhook { return v.webhooks.rows.Values() }

// withheldPath replaces the secret part of a webhook's URL.
const withheldPath = "/withheld-from-backup"

// Withheld reports whether the webhook was restored from a backup without its full URL.
func (w *Webhook) Withheld() bool { return strings.HasSuffix(w.URL, withheldPath) }

// WithoutCredentials returns the view to back up for a read-only caller. Anybody with a webhook's
// URL can post there, so it keeps only the host and disables the webhook.
func (v *View) WithoutCredentials() *View {
	s := v.Fork()
	for _, old := range v.Webhooks() {
		w := edit(old)
		w.URL, w.EndedMs = HostsOnly(old.URL), max(old.EndedMs, v.clock.WallMs)
		w.URL = w.URL[:min(len(w.URL), MaxWebhookURL-len(withheldPath))] + withheldPath
		s.webhooks.set(&s.digest, w.Name, w)
	}
	return s.View()
}

// webhookResult builds the outcome. It cuts the URL down to its host, to keep the secret part out
// of the audit trail.
func (s *State) webhookResult(w *Webhook) *fsmpb.Outcome_Webhook {
	shown := w.proto()
	if s.meta.Rules >= RulesOfPrivacy {
		shown.Url = HostsOnly(shown.Url)
	}
	return &fsmpb.Outcome_Webhook{Webhook: shown}
}

var addresses = regexp.MustCompile(`(https://[^/?#\s"\\]+)[/?#](?:[^\s"\\]|\\u)*`)

// HostsOnly cuts each https URL in a text down to its host. The rest of a webhook's URL is secret,
// because anybody who knows it can post there.
func HostsOnly(text string) string { return addresses.ReplaceAllString(text, "$1") }
