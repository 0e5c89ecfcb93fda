package notices

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// Limits for webhooks.
const (
	// MaxWebhooks is the maximum number of webhooks.
	MaxWebhooks = 16
	// MaxWebhookURL is the maximum length of a webhook's URL, in bytes.
	MaxWebhookURL = 1000
	// maxWebhookKinds is the maximum number of notification kinds that one webhook can list.
	maxWebhookKinds = 64
)

// Webhook receives notifications over HTTPS. It is immutable.
type Webhook struct {
	Name, URL string
	// Kinds lists the notification kinds to send, sorted. Empty means all kinds.
	Kinds []NoticeKind
	// ChangedMs and DisabledMs are wall clock milliseconds. DisabledMs is when licet disabled the webhook, because it
	// answered that it wants no more notifications. It is 0 while the webhook is enabled.
	ChangedMs, DisabledMs int64
	store.Hashed
}

// Message implements store.Row.
func (w *Webhook) Message(*store.Encoder) store.Message { return w.Proto() }

// Proto converts the webhook for an outcome or snapshot.
func (w *Webhook) Proto() *fsmpb.WebhookRecord {
	kinds := lists.Map(w.Kinds, func(kind NoticeKind) string { return string(kind) })
	return &fsmpb.WebhookRecord{Name: w.Name, Url: w.URL, Kinds: kinds, ChangedMs: w.ChangedMs, EndedMs: w.DisabledMs}
}

// WebhookFromProto converts the webhook record of an outcome or snapshot.
func WebhookFromProto(r *fsmpb.WebhookRecord) *Webhook {
	return &Webhook{
		Name:       r.GetName(),
		URL:        r.GetUrl(),
		Kinds:      sortedKinds(r.GetKinds()),
		ChangedMs:  r.GetChangedMs(),
		DisabledMs: r.GetEndedMs(),
	}
}

// Revision returns a number that changes whenever the webhook is replaced, or store.AbsentRevision for a nil
// webhook. The number is a hash of the webhook's record.
func (w *Webhook) Revision() uint64 {
	if w == nil {
		return store.AbsentRevision
	}
	r := w.Proto()
	// Leave out the URL's secret path, or an auditor could test guesses against the hash. A new path still changes the
	// hash, through ChangedMs.
	r.Url = StripURLPaths(w.URL)
	r.EndedMs = 0 // being disabled doesn't count as being replaced
	return store.RevisionOf(r)
}

// receives reports whether the webhook should receive the notification.
func (w *Webhook) receives(n *Notice) bool {
	if n.Kind == NoticeTest || n.Webhook != "" {
		// A test or an addressed notification goes only to the webhook that it names, even a disabled one.
		return n.Webhook == w.Name
	}
	return w.DisabledMs == 0 && (len(w.Kinds) == 0 || slices.Contains(w.Kinds, n.Kind))
}

func sortedKinds(names []string) []NoticeKind {
	kinds := lists.Map(names, func(name string) NoticeKind { return NoticeKind(name) })
	slices.Sort(kinds)
	return kinds
}

// checkURL makes a rough check for an https URL. The API does the full check, because net/url
// differs between Go versions and replicas must all agree (rule D1).
func checkURL(text string) error {
	rest, isHTTPS := strings.CutPrefix(text, "https://")
	forbidden := func(r rune) bool { return r <= ' ' || r > '~' }
	if !isHTTPS || rest == "" || len(text) > MaxWebhookURL || strings.ContainsFunc(text, forbidden) {
		return fmt.Errorf("url: it is not a URL of the form https://HOST/PATH with at most %d bytes of ASCII",
			MaxWebhookURL)
	}
	return nil
}

// checkKinds checks only the form of the kinds, which must be sorted. The API checks that they exist, because a newer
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

// RulesForWebhook returns the oldest revision of the state machine's rules that sends all the kinds of notification to
// which the webhook subscribes, or 0 if any revision will do.
func RulesForWebhook(cmd *fsmpb.PutWebhook) uint32 {
	switch kinds := cmd.GetKinds(); {
	case slices.Contains(kinds, string(AreaShrinks)):
		return uint32(rules.EndsFollowTheTimeline)
	case slices.Contains(kinds, string(SeatsDenied)):
		return uint32(rules.DenialsAreListed)
	case slices.Contains(kinds, string(SendersDisagree)):
		return uint32(rules.ReportsNameSenders)
	}
	return 0
}

// PutWebhook creates or replaces a webhook. Waiting deliveries go to the new URL.
func (s *State) PutWebhook(cmd *fsmpb.PutWebhook) (fsmpb.Result, *fsmpb.Refusal) {
	w := &Webhook{Name: cmd.Name, URL: cmd.Url, Kinds: sortedKinds(cmd.Kinds), ChangedMs: s.Now.WallMs}
	if err := errors.Join(signed.CheckName("name", w.Name), checkURL(w.URL), checkKinds(w.Kinds)); err != nil {
		return nil, refusals.BadInput(err)
	}
	if _, ok := s.WebhookTable.Get(w.Name); !ok && s.WebhookTable.Len() >= MaxWebhooks {
		return nil, refusals.New(refusals.WebhookLimitReached, "max", uint64(MaxWebhooks))
	}
	s.SetRow(&s.WebhookTable, w.Name, w)
	return s.webhookResult(w), nil
}

// DeleteWebhook removes a webhook. Its waiting deliveries are given up when their turn comes.
func (s *State) DeleteWebhook(cmd *fsmpb.DeleteWebhook) (fsmpb.Result, *fsmpb.Refusal) {
	w, ok := s.WebhookTable.Get(cmd.Name)
	if !ok {
		return nil, refusals.New(refusals.WebhookNotFound, "webhook", cmd.Name)
	}
	s.DeleteRow(&s.WebhookTable, w.Name)
	return s.webhookResult(w), nil
}

// updateWebhookAfterAttempt disables a webhook that wants no more notifications, unless its URL has changed
// since the attempt. A successful delivery enables it again; test notifications still reach a disabled webhook.
func (s *State) updateWebhookAfterAttempt(name string, cmd *fsmpb.NoteDelivery) {
	old, ok := s.WebhookTable.Get(name)
	if !ok {
		return
	}
	w := store.Edit(old)
	switch enabled := old.DisabledMs == 0; {
	case enabled && cmd.Gone == old.URL: // Gone is empty unless the receiver wants no more
		w.DisabledMs = s.Now.WallMs
	case !enabled && cmd.Delivered:
		w.DisabledMs = 0
	default:
		return
	}
	s.SetRow(&s.WebhookTable, w.Name, w)
}

// loadWebhook validates and stores a webhook from a snapshot.
func (s *State) loadWebhook(r *fsmpb.WebhookRecord) error {
	w := WebhookFromProto(r)
	if err := errors.Join(signed.CheckName("name", w.Name), checkURL(w.URL)); err != nil {
		return store.Damaged(fmt.Errorf("webhook %.80q: %w", w.Name, err))
	}
	s.SetRow(&s.WebhookTable, w.Name, w)
	return nil
}

// Webhooks returns all webhooks, sorted by name. There are at most MaxWebhooks.
func (t *Tables) Webhooks() []*Webhook { return t.WebhookTable.Values() }

// WithheldPath replaces the secret part of a webhook's URL in a backup.
const WithheldPath = "/withheld-from-backup"

// HasWithheldURL reports whether the webhook was restored from a backup without its full URL.
func (w *Webhook) HasWithheldURL() bool { return strings.HasSuffix(w.URL, WithheldPath) }

// webhookResult builds the outcome. It cuts the URL down to its host, to keep the secret part out of the audit trail.
func (s *State) webhookResult(w *Webhook) *fsmpb.Outcome_Webhook {
	shown := w.Proto()
	if s.Meta.Rules >= rules.Revision3 {
		shown.Url = StripURLPaths(shown.Url)
	}
	return &fsmpb.Outcome_Webhook{Webhook: shown}
}

// StripURLPaths cuts each https URL in a text down to its host. The rest of a webhook's URL is secret,
// because anybody who knows it can post there.
func StripURLPaths(text string) string { return base.URLWithPath.ReplaceAllString(text, "$1") }
