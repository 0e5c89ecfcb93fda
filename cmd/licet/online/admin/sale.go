package admin

import (
	"crypto"
	"crypto/ed25519"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/signing"
	"github.com/licet/licet/fsm/signed"
)

// A sale is `licet customer add --product`, which writes the contract itself. It reads the customer's contracts, signs
// the next revision of the one for the product, and sends it as one order, as a shop would. If another seller comes in
// between, the cluster rejects the order, and the sale starts again.
//
// Most flags say what the customer has afterwards, so a repeat sells nothing twice. The others add to the license or
// take from it, and need the order's reference for that (rule M14).

// maxReference leaves room in the API's limit for the suffix of a reduction.
const maxReference = 200

func saleFlags() []cli.Flag {
	return append([]cli.Flag{
		command.StringFlag("product", "sell `PRODUCT` to CUSTOMER, without a contract file"),
		command.StringFlag("seats", "the customer can activate `N` computers in total (default 1)"),
		command.StringFlag("expires", "the license's last `DAY`, such as 2027-12-31, 1y (from today) or never"),
		command.StringFlag("add-seats", "add `N` seats; with --expires or --add-days, they get a period of their own"),
		command.StringFlag("add-days", "extend the license by `N` days, from now if it has ended"),
		command.RepeatedFlag("value",
			"give the program `NAME=VALUE` with its seat, such as edition=pro; NAME= removes it"),
		command.StringFlag("trial-days", "start a trial of `N` days, instead of --expires"),
		command.StringFlag("grace-days", "the license keeps working for `N` days after it expires"),
		command.StringFlag("updates-until", "cover only the releases up to `DAY`; never removes this limit"),
		command.StringFlag("email", "the customer's e-mail `ADDRESS`, if CUSTOMER is a name"),
		command.StringFlag("offline-days", "a computer works for `N` days without a network (default 30)"),
		command.StringFlag("moves", "allow `N` moves to another computer a year (default: 3 for each seat)"),
		command.BoolFlag("reduce", "allow fewer seats or an earlier date than the customer has bought"),
		command.StringFlag("order", "your `REFERENCE` for this payment; a repeat with it changes nothing"),
		command.BoolFlag("refund", "take back what the payment in --order has added, even if it has yet to arrive"),
		command.StringFlag("contract", "change the contract `ID`, or that of an earlier order with this reference"),
	}, signing.SignerFlags()...)
}

// sale is the order that a sale's flags describe.
type sale struct {
	*command.Session
	product, vendor string
	key             crypto.Signer
	clusterKey      ed25519.PublicKey
	draft
}

// draft is what one attempt at a sale has read and written.
type draft struct {
	customer apiv1.CustomerContracts
	// isKnownCustomer is set if the cluster has a record or any contract of the customer.
	isKnownCustomer bool
	// held has the customer's contracts for the product before the sale. The sale starts from stored, which is nil for
	// a new contract.
	held   []apiv1.Contract
	stored *apiv1.Contract
	// previous is the document of stored, and contract is the one to sign.
	previous, contract *signed.Contract
	// purchase is what the sale adds. It is nil for a refund.
	purchase *apiv1.Purchase
	// isKnownOrder is set if the cluster already has the order's reference, and isRefundedOrder if it has only that of
	// its refund.
	isKnownOrder, isRefundedOrder bool
}

func (s *sale) checkFlags() error {
	if err := signed.CheckName("--product", s.product); err != nil {
		return s.Usagef("%v", err)
	}
	if err := s.CheckNotEmpty("order", "contract"); err != nil {
		return err
	}
	if err := signed.CheckText("--order", s.String("order"), maxReference); err != nil && s.IsSet("order") {
		return s.Usagef("%v", err)
	}

	for _, rule := range [][]string{
		{"add-seats", "seats", "trial-days", "reduce", "refund"},
		{"add-days", "expires", "trial-days", "reduce", "refund"},
		{
			"refund", "seats", "expires", "trial-days", "reduce",
			"value", "grace-days", "updates-until", "offline-days", "moves",
		},
	} {
		flag, excluded := rule[0], rule[1:]
		if !s.IsSet(flag) {
			continue
		}
		if i := slices.IndexFunc(excluded, s.IsSet); i >= 0 {
			return s.Usagef("--%s can't be combined with --%s", flag, excluded[i])
		}
		if !s.IsSet("order") {
			return s.Usagef("--%s needs the payment's reference in --order, so that a repeat changes nothing", flag)
		}
	}
	return nil
}

// prepare puts the sale's signed contract into an order.
func (s *sale) prepare(order *apiv1.CustomerOrder) (err error) {
	if err := s.checkFlags(); err != nil {
		return err
	}
	const defaultKey = "vendor.key"
	if _, err := os.Stat(defaultKey); s.String("key") == "" && errors.Is(err, os.ErrNotExist) {
		return command.Usagef("Pass your key or your spare key with --key. "+
			"If you never had one, run `licet vendor keygen --name NAME`.",
			"there is no %s in this directory", defaultKey)
	}
	if s.key, err = signing.LoadSigner(s.Session, defaultKey); err != nil {
		return err
	}

	c, err := s.Client()
	if err != nil {
		return err
	}
	public, _ := s.key.Public().(ed25519.PublicKey) // LoadSigner accepts no other kind
	if s.vendor, s.clusterKey, err = s.findKeys(c, signed.KeyID(public)); err != nil {
		return err
	}
	if s.draft, err = s.newDraft(c); err != nil {
		return err
	}
	return s.writeOrder(c, order)
}

// writeOrder completes a new draft, and puts it into an order.
func (s *sale) writeOrder(c *client.Client, order *apiv1.CustomerOrder) error {
	if err := s.writeContract(); err != nil {
		return err
	}

	order.Reference, order.Refund = s.reference(), s.Bool("refund")
	order.PreparedFrom, order.Purchase = s.customer.Revision, nil
	if x := s.purchase; x != nil && (x.Reference != "" || x.Opens) {
		order.Purchase = x
	}
	order.Existing = s.Bool("existing") || len(s.held) > 0 || s.isKnownCustomer && s.addsUp()
	s.reshareKeyLimit(c, *order)
	return s.sign(order)
}

// sign numbers the contract, and signs it for this cluster.
func (s *sale) sign(order *apiv1.CustomerOrder) (err error) {
	contract := *s.contract
	switch {
	case s.previous == nil || s.previous.ID != contract.ID:
		contract.Revision = 1
		if !contract.Ends().After(time.Now()) {
			contract.Revision = 2 // the cluster takes a first revision that has ended for a mistake, not for a refund
		}
	case s.changesContract():
		contract.Revision = max(contract.Revision, s.stored.HighestRevision) + 1
		contract.Answers = nil
	}
	if order.Document, err = signing.SignAndBind(&contract, s.clusterKey, s.key); err != nil {
		return s.Usagef("%v", err)
	}
	return nil
}

// findKeys returns the name of the vendor that owns a key, and the key to which contracts are bound.
func (s *sale) findKeys(c *client.Client, id string) (vendor string, cluster ed25519.PublicKey, err error) {
	answer, err := c.Keys(s.Ctx())
	if err != nil {
		return "", nil, err
	}
	keys := answer.Value
	i := slices.IndexFunc(keys.VendorKeys, func(k apiv1.PublicKey) bool { return k.ID == id })
	if i < 0 || len(keys.SigningKeys) == 0 {
		return "", nil, command.Failf(command.ExitRefused,
			"If the key was revoked, pass the one that replaced it with --key. If you have rebuilt the cluster, "+
				"restore its backup first. If it is your first key, run `licet vendor keygen --name NAME` in its directory.",
			"the cluster doesn't trust vendor key %s", id)
	}
	cluster, err = signed.ParsePublicKey([]byte(keys.SigningKeys[0].Pem))
	return keys.VendorKeys[i].Vendor, cluster, err
}

// send places the order. It tries again for as long as other orders overtake it, so one of them always makes progress.
func (s *sale) send(order apiv1.CustomerOrder) (*client.Answer[apiv1.CustomerSetup], error) {
	for {
		answer, err := command.Change1(s.Session, (*client.Client).AddCustomer, order).Send()
		if err == nil {
			answer.Value.Warnings = append(answer.Value.Warnings, s.warnings(answer.Value)...)
			return answer, nil
		}
		e, ok := errors.AsType[*client.Error](err)
		if !ok {
			return nil, err
		}

		if s.isKnownOrder && (e.Code == apiv1.CodeVendorKeyLimited || s.stored.ReadOnly) {
			return s.answerAsRead(), nil
		}
		// Only the cluster knows the limits of a reseller's key, so the sale learns them from its refusals.
		what, allowed := e.Facts["what"].String(), e.Facts["allowed"].String()
		if e.Code == apiv1.CodeVendorKeyLimited && s.fitKeyLimit(what, allowed) {
			err = s.sign(&order)
		} else if c, isOvertaken := s.restartIfOvertaken(e); isOvertaken {
			err = s.writeOrder(c, &order)
		} else {
			s.explain(e)
		}
		if err != nil {
			return nil, err
		}
	}
}

// answerAsRead answers the repeat of an order from the contract that was read, if the seller can't send that again.
func (s *sale) answerAsRead() *client.Answer[apiv1.CustomerSetup] {
	contract := *s.stored
	contract.Document = ""
	return &client.Answer[apiv1.CustomerSetup]{Value: apiv1.CustomerSetup{
		Customer: s.customer.Customer, Name: s.customer.Customer,
		Contract: contract.ID, InForce: &contract, Repeated: true, Pools: []apiv1.Pool{},
	}}
}

// restartIfOvertaken starts a new draft if the customer's contracts have changed, and that may explain e.
func (s *sale) restartIfOvertaken(e *client.Error) (_ *client.Client, restarted bool) {
	if e.Status != http.StatusConflict || s.IsSet("request-id") { // a request id is good for one draft
		return nil, false
	}
	c, err := s.Client()
	if err != nil {
		return nil, false
	}
	next, err := s.newDraft(c)
	if err != nil || next.customer.Revision == s.customer.Revision {
		return nil, false
	}
	s.draft = next
	return c, true
}

// explain replaces the cluster's advice, which is for vendors who sign contract files.
func (s *sale) explain(e *client.Error) {
	switch e.Code {
	case apiv1.CodeCustomerExists:
		e.Detail = fmt.Sprintf("%s is already a customer, but has no earlier sale of %s to change.",
			s.Args[0], s.product)
		e.Next = "Check the product's name. To sell it in addition to what they have, add --existing."
		e.Raw = nil
	case apiv1.CodeVendorKeyLimited:
		e.Next = "A sale signs the customer's whole contract. Have the vendor run it with a key that has no such limit."
		e.Raw = nil
	case apiv1.CodeRevisionConflict, apiv1.CodeRevisionStale, apiv1.CodeOrderOvertaken:
		e.Next = "Somebody else has just changed this license. Run the command again."
		e.Raw = nil
	}
}
