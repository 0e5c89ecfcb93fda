package sale

import (
	"context"
	"crypto"
	"crypto/ed25519"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
)

// Seller places orders with a cluster. It is safe for concurrent use, also by several programs.
type Seller struct {
	// Client needs the token of a shop or an operator.
	Client *client.Client
	// Key is one of the vendor's signing keys, as from signed.ParsePrivateKey. It never leaves the program.
	Key crypto.Signer
	// Options has the fields of the request that aren't about the license, such as LicenseKey and Pool.
	Options apiv1.CustomerOrder
	// Send, if set, sends each attempt in place of Client.AddCustomer.
	Send func(context.Context, apiv1.CustomerOrder) (*client.Answer[apiv1.CustomerSetup], error)
}

// Result is the outcome of a sale.
type Result struct {
	// Setup is what the customer has now. It has their key after their first order, and after repeats of it. Its
	// Warnings include those of the Draft.
	Setup apiv1.CustomerSetup
	// Customer is what they had before, and Draft what the order has made of that.
	Customer apiv1.CustomerContracts
	Draft    *Draft
}

// Sell places an order. It starts again for as long as other orders overtake it, so one of them always makes progress.
// After any error, it is safe to send an order with a Reference again.
func (s *Seller) Sell(ctx context.Context, order Order) (*Result, error) {
	if err := order.Validate(); err != nil {
		return nil, err
	}
	vendor, clusterKey, err := s.findKeys(ctx)
	if err != nil {
		return nil, err
	}
	held, err := s.Client.CustomerContracts(ctx, strings.TrimSpace(order.Customer))
	if err != nil {
		return nil, err
	}

	for {
		r := &Result{Customer: held.Value}
		if r.Draft, err = Next(order, held.Value, vendor, time.Now()); err != nil {
			return nil, err
		}
		err = s.place(ctx, r, clusterKey)
		if client.CodeOf(err) == apiv1.CodeUnsupported && r.Draft.dropOrders() {
			err = s.place(ctx, r, clusterKey)
		}
		if err == nil {
			return r, nil
		}
		e, isRefusal := errors.AsType[*client.Error](err)
		if !isRefusal {
			return nil, err
		}
		if r.Draft.IsRepeat && (e.Code == apiv1.CodeVendorKeyLimited || r.Draft.Stored.ReadOnly) {
			return r.asRead(), nil
		}
		if vendor.learnLimit(e, order.Product) {
			continue
		}
		held = s.readIfOvertaken(ctx, e, order, r.Customer)
		if held == nil {
			return nil, explain(e, order)
		}
	}
}

// findKeys returns the vendor that owns the seller's key, and the key to which contracts are bound.
func (s *Seller) findKeys(ctx context.Context) (Vendor, ed25519.PublicKey, error) {
	public, _ := s.Key.Public().(ed25519.PublicKey)
	vendor := Vendor{KeyID: signed.KeyID(public)}
	answer, err := s.Client.Keys(ctx)
	if err != nil {
		return vendor, nil, err
	}
	keys := answer.Value
	i := slices.IndexFunc(keys.VendorKeys, func(k apiv1.PublicKey) bool { return k.ID == vendor.KeyID })
	if i < 0 || len(keys.SigningKeys) == 0 {
		return vendor, nil, refusedf("If the key was revoked, pass the one that replaced it with --key. "+
			"If you have rebuilt the cluster, restore its backup first. "+
			"If it is your first key, run `licet vendor keygen --name NAME` in its directory.",
			"the cluster doesn't trust vendor key %s", vendor.KeyID)
	}
	vendor.Name = keys.VendorKeys[i].Vendor
	cluster, err := signed.ParsePublicKey([]byte(keys.SigningKeys[0].Pem))
	return vendor, cluster, err
}

// place signs the draft for the cluster, and sends it.
func (s *Seller) place(ctx context.Context, r *Result, cluster ed25519.PublicKey) (err error) {
	d, request := r.Draft, s.Options
	request.Reference, request.Refund = d.Request.Reference, d.Request.Refund
	request.PreparedFrom, request.Purchase = d.Request.PreparedFrom, d.Request.Purchase
	request.Existing = request.Existing || d.Request.Existing
	if request.Document, err = d.Contract.SignAndBind(cluster, s.Key); err != nil {
		return invalidf("%v", err)
	}

	send := s.Send
	if send == nil {
		send = s.Client.AddCustomer
	}
	answer, err := send(ctx, request)
	if err != nil {
		return err
	}
	r.Setup = answer.Value
	if product := d.order.Product; !d.IsRepeat && len(d.after) > 0 && slices.Contains(r.Setup.NewProducts, product) {
		r.Setup.Warnings = append(r.Setup.Warnings,
			"Nobody has bought "+product+" before. Check that your program asks for this name.")
	}
	r.Setup.Warnings = append(r.Setup.Warnings, d.Warnings...)
	return nil
}

// asRead answers the repeat of an order from the contract that was read, if the seller can't send that again.
func (r *Result) asRead() *Result {
	contract := r.Draft.Stored.Contract
	contract.Document = ""
	r.Setup = apiv1.CustomerSetup{
		Customer: r.Customer.Customer, Name: r.Customer.Customer,
		Contract: contract.ID, InForce: &contract, Repeated: true, Pools: []apiv1.Pool{},
	}
	return r
}

// learnLimit reports whether a refusal has revealed a limit of the key. Only the cluster knows those.
func (v *Vendor) learnLimit(e *client.Error, product string) bool {
	before, allowed := *v, e.Facts["allowed"].String()
	switch what := e.Facts["what"].String(); {
	case e.Code != apiv1.CodeVendorKeyLimited:
	case what == "end":
		v.Until, _ = time.Parse(time.RFC3339, allowed)
	case what == "products."+product:
		v.Sessions, _ = strconv.ParseUint(allowed, 10, 64)
	}
	return !v.Until.Equal(before.Until) || v.Sessions != before.Sessions
}

// readIfOvertaken returns the customer's contracts if they have changed, and that may explain e. Otherwise it is nil.
func (s *Seller) readIfOvertaken(
	ctx context.Context, e *client.Error, order Order, before apiv1.CustomerContracts,
) *client.Answer[apiv1.CustomerContracts] {
	if e.Status != http.StatusConflict || e.Code == apiv1.CodeIdempotencyMismatch {
		return nil
	}
	held, err := s.Client.CustomerContracts(ctx, strings.TrimSpace(order.Customer))
	if err != nil || held.Value.Revision == before.Revision {
		return nil
	}
	return held
}

// explain replaces the cluster's advice, which is for vendors who sign contract files.
func explain(e *client.Error, order Order) error {
	switch e.Code {
	case apiv1.CodeCustomerExists:
		e.Detail = fmt.Sprintf("%s is already a customer, but has no earlier sale of %s to change.",
			order.Customer, order.Product)
		e.Next = "Check the product's name. To sell it in addition to what they have, add --existing."
	case apiv1.CodeVendorKeyLimited:
		e.Next = "A sale signs the customer's whole contract. Have the vendor run it with a key that has no such limit."
	case apiv1.CodeRevisionConflict, apiv1.CodeRevisionStale, apiv1.CodeOrderOvertaken:
		e.Next = "Somebody else has just changed this license. Run the command again."
	default:
		return e
	}
	e.Raw = nil
	return e
}
