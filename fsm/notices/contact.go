package notices

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// Contact is a contact address that overrides the one in a contract (rule A6). The contact address receives the
// contract's notifications; commands and snapshots call it the "responsible" address. The row is immutable.
type Contact struct {
	Contract, Address string
	SinceMs           int64
	store.Hashed
}

// Message implements store.Row.
func (r *Contact) Message(*store.Encoder) store.Message {
	return &fsmpb.ResponsibleRecord{Contract: r.Contract, Address: r.Address, SinceMs: r.SinceMs}
}

// SetContact changes a contract's contact address. An empty address restores the default (rule A6).
func (s *State) SetContact(cmd *fsmpb.SetResponsible) (fsmpb.Result, *fsmpb.Refusal) {
	err := errors.Join(
		contracts.CheckVendorContract(cmd.Contract),
		plain.CheckOptional(signed.CheckEmail, "address", cmd.Address),
	)
	if err != nil {
		return nil, refusals.BadInput(err)
	}
	if _, ok := s.ContractTable.Get(cmd.Contract); !ok {
		return nil, refusals.New(refusals.ContractNotFound, "contract", cmd.Contract)
	}
	if cmd.Address == "" {
		s.DeleteRow(&s.ContactTable, cmd.Contract)
	} else {
		contact := &Contact{Contract: cmd.Contract, Address: cmd.Address, SinceMs: s.Now.WallMs}
		s.SetRow(&s.ContactTable, cmd.Contract, contact)
	}
	address, overridden := s.contactOf(cmd.Contract)
	status := &fsmpb.ResponsibleStatus{Contract: cmd.Contract, Address: address, Overridden: overridden}
	return &fsmpb.Outcome_Responsible{Responsible: status}, nil
}

// ContractContact returns the address that receives a contract's notifications, or "" if there is none.
func (t *Tables) ContractContact(contract string) string {
	address, _ := t.contactOf(contract)
	return address
}

// contactOf returns a contract's contact address. overridden is true if SetContact has set it, and false for a default.
func (t *Tables) contactOf(contract string) (address string, overridden bool) {
	if r, ok := t.ContactTable.Get(contract); ok {
		return r.Address, true
	}
	if contracts.IsResourceContract(contract) {
		// The contract stands for the company's own shared resources, such as test rigs, and comes from no vendor.
		return t.Meta.Settings.OperatorAddress, false
	}
	c, ok := t.ContractTable.Get(contract)
	if !ok {
		return "", false
	}
	// A customer whom the vendor hosts on this cluster can have one address for all their contracts.
	if customer, hosted := t.CustomerTable.Get(c.Customer()); hosted && customer.Address != "" {
		return customer.Address, false
	}
	return c.Doc.Email, false
}

// FindContact is like contactOf, but returns a refusal if the contract doesn't exist.
func (t *Tables) FindContact(contract string) (address string, overridden bool, refusal *fsmpb.Refusal) {
	if _, ok := t.ContractTable.Get(contract); !ok {
		return "", false, refusals.New(refusals.ContractNotFound, "contract", contract)
	}
	address, overridden = t.contactOf(contract)
	return address, overridden, nil
}

// CustomerContact returns a hosted customer's own address, or else the contact address of their contract that
// ends last. For a removed customer, it doesn't fall back to the contracts.
func (t *Tables) CustomerContact(customer *contracts.Customer) string {
	owned := t.CustomerContracts(customer.Customer)
	if customer.Address != "" || customer.State == contracts.Removed || len(owned) == 0 {
		return customer.Address
	}
	// A further sale must not let a shop redirect the notifications of a customer who was there before (rule M10).
	isShops := func(c *contracts.Contract) bool { return c.Shop != nil && *c.Shop != "" }
	if others := slices.DeleteFunc(slices.Clone(owned), isShops); len(others) > 0 {
		owned = others
	}
	last := slices.MaxFunc(owned, func(a, b *contracts.Contract) int { return cmp.Compare(a.EndsMs(), b.EndsMs()) })
	return t.ContractContact(last.Key())
}

// loadContact validates and stores a contract's contact address from a snapshot.
func (s *State) loadContact(p *fsmpb.ResponsibleRecord) error {
	if _, ok := s.ContractTable.Get(p.Contract); !ok {
		return store.Damaged(fmt.Errorf("contact address of an unknown contract %q", p.Contract))
	}
	contact := &Contact{Contract: p.Contract, Address: p.Address, SinceMs: p.SinceMs}
	s.SetRow(&s.ContactTable, p.Contract, contact)
	return nil
}

// Letter is an outgoing message: the delivery of one notification to one e-mail address or webhook, with everything
// that the leader needs to send it.
type Letter struct {
	*Delivery
	// Cluster is the cluster's id.
	Cluster string
	Notice  *Notice
	// To is the receiving webhook. It is nil for an e-mail, or if the webhook has been deleted.
	To *Webhook
	// Bought has the products of the notification's contract, if the letter is an e-mail to a private buyer.
	Bought []string
}

// quotaCustomer returns the hosted customer towards whose quota of letters in flight this letter counts, or "" if there
// is none. Letters to webhooks count for no customer, because webhooks belong to the cluster's operators.
func (l *Letter) quotaCustomer() string {
	if l.Webhook != "" {
		return ""
	}
	return l.Notice.Customer
}

// DueLetters returns the letters to send at wall time nowMs. inFlight lists the letters that are already being sent,
// which count towards limit. Each receiver without a letter in flight gets its oldest waiting delivery, unless that
// delivery is waiting for a retry. Those that have been due for longest come first.
func (t *Tables) DueLetters(nowMs int64, limit int, inFlight ...*Letter) []*Letter {
	// letters holds those in flight, followed by the new ones. Only the new ones are returned.
	letters := slices.Clip(inFlight) // so that append doesn't write to the caller's array
	for attempt := range t.nextAttempts.Keys.Scan {
		if attempt.Ms > nowMs || len(letters) >= limit {
			break
		}
		first := t.DeliveryTable.Row(attempt.ID)
		notice := t.NoticeTable.Row(first.Notice)
		webhook := t.WebhookTable.Row(first.Webhook)
		letter := &Letter{Delivery: first, Cluster: t.Meta.ClusterID, Notice: notice, To: webhook}
		if letter.canSendWith(letters, limit) {
			letter.Bought = t.boughtPrivately(notice.Contract, first.Address)
			letters = append(letters, letter)
		}
	}
	return letters[len(inFlight):]
}

// boughtPrivately returns the products of a contract if address is that of its private buyer.
func (t *Tables) boughtPrivately(contract, address string) []string {
	c := t.ContractNamed(contract)
	if c == nil || len(c.Users) > 0 || address != t.ContractContact(contract) ||
		!t.tokens.IsPrivateBuyer(c.Customer()) {
		return nil
	}
	return c.ProductNames()
}

// canSendWith reports whether l may be in flight at the same time as the others. Each receiver gets one
// letter at a time, and a customer's quota is at most a quarter of limit (rule M6).
func (l *Letter) canSendWith(others []*Letter, limit int) bool {
	customer := l.quotaCustomer()
	sameCustomer := 0
	for _, other := range others {
		// Tests count as going to a receiver of their own, so that they don't wait for real notifications.
		if other.Address == l.Address && other.Webhook == l.Webhook && other.IsTest == l.IsTest {
			return false
		}
		if other.quotaCustomer() == customer {
			sameCustomer++
		}
	}
	return customer == "" || sameCustomer < contracts.ScaledQuota(limit/4, limit, len(others)-sameCustomer)
}

// Attempt is the result of one attempt to send a delivery.
type Attempt struct {
	Delivered         bool
	FailedPermanently bool
	// PauseMs is the pause that the receiver asked for, or 0.
	PauseMs int64
	// UnsubscribedURL is the webhook's URL if the webhook answered that it wants no more notifications.
	UnsubscribedURL string
	// Reason tells people what went wrong and what to do about it. It may contain text from the receiver.
	Reason string
}

// Command builds the command that records the attempt. It replaces unprintable characters in the
// reason and cuts it to plain.MaxNote bytes.
func (a Attempt) Command(delivery uint64) *fsmpb.Body {
	reason := strings.Map(func(r rune) rune {
		if plain.Unprintable(r) {
			return ' '
		}
		return r
	}, strings.ToValidUTF8(a.Reason, "?"))
	for len(reason) > plain.MaxNote {
		_, last := utf8.DecodeLastRuneInString(reason)
		reason = reason[:len(reason)-last]
	}
	return &fsmpb.Body{Kind: &fsmpb.Body_NoteDelivery{NoteDelivery: &fsmpb.NoteDelivery{
		Delivery:  delivery,
		Delivered: a.Delivered,
		Hopeless:  a.FailedPermanently,
		Reason:    reason,
		PauseMs:   a.PauseMs,
		Gone:      a.UnsubscribedURL,
	}}}
}
