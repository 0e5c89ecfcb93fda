package fsm_test

import (
	"crypto/ed25519"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// letters maps the abbreviations in mayPropose to roles.
var letters = map[string]roles.Role{
	"o": roles.Operator, "s": roles.SiteOperator, "a": roles.Auditor, "i": roles.Instance, "c": roles.Client,
	"v": roles.Vendor, "m": roles.Scraper,
}

// mayPropose lists the roles that may send each command within their scope. It is kept separate
// from the rights table, so that it can check it.
var mayPropose = map[string]string{
	"keep_standby": "", "report_outage": "", "sign_out": "",
	"initialise": "", "adopt_rules": "o", "recount": "", "expire": "", "note_token_uses": "", "note_login": "",
	"put_settings": "o", "put_contract": "ov", "set_responsible": "o", "create_token": "o", "revoke_token": "o",
	"change_vendor_keys": "v", "add_signing_key": "o", "retire_signing_key": "o", "export_signing_key": "o",
	"admit_vendor": "o", "rename_vendor": "o", "remove_vendor": "o", "change_customer": "o",
	"stage_restoration": "", "complete_restoration": "",
	"replace_license_key": "os", "transfer_accounts": "os",
	"add_reported": "osi", "forget_report": "osi", "open_license_request": "oi", "close_license_request": "ov",
	"put_webhook": "o", "delete_webhook": "o", "resend_delivery": "o", "test_notice": "o", "post_notices": "", "note_delivery": "",
	"create_instance": "os", "resize_instance": "os", "remove_instance": "os",
	"create_account": "osi", "block_account": "osi", "unblock_account": "osi", "move_account": "osi",
	"rename_account": "osi", "delete_account": "osi", "put_profile": "osi",
	"import_accounts": "osi", "stage_accounts": "osi", "drop_staged": "osi", "sync_accounts": "osi",
	"put_pool": "os", "move_seats": "os", "observe": "o", "activate_pool": "os", "delete_pool": "os", "revoke": "osc",
	"checkout": "osc", "renew": "osc", "check_in": "osc", "convert_project": "osc", "keep_ticket": "osc",
	"claim_offer": "osc", "leave_queue": "osc", "bulk": "osc", "put_pools": "os", "configure": "os",
	"use": "osc", "settle_uses": "osc", "plan_maintenance": "os", "report_fault": "osc",
	"move_to_front": "o", "revoke_ticket": "o", // this state has no ticket in any site's scope
	// Any caller may report a setback or leave an audit row for a read.
	"block_person": "o", "rename_person": "o",
	"note_setback": "osaicv", "note_access": "osaicv", "put_share": "o", "limit_token": "o", "forget_person": "o",
	"change_group": "o", "declare_dark": "o", "set_clock": "o", "block_dormant": "osi", "put_dormancy_rule": "osi", "exempt_account": "osi",
	// Authorise lets an invalid license key or borrow token pass, because the state machine refuses it.
	"activate_instance": "osaicv", "return_borrow": "osaicv", "confirm_borrow": "osaicv",
}

// judged returns a state with an instance and a pool at a site, and others without a site. The
// second license request is for another vendor.
func judged(t *testing.T) *BareReplica {
	r := NewBareReplica(t)
	contract := NewContract("acme", 1, map[string]uint64{"primary": 30})
	contract.Products = map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 10}}
	ours, other := InstanceBody("acme", "ours", Primary(5)), InstanceBody("acme", "other", Primary(5))
	ours.GetCreateInstance().Site = "lyon"
	bodies := []*fsmpb.Body{ContractBody(MustSign(t, contract, VendorKey)), ours, other}
	for _, name := range []string{"ours", "other"} {
		site := map[string]string{"ours": "lyon"}[name]
		bodies = append(bodies,
			PoolBody(&fsmpb.Pool{
				Name: name, Contract: "acme", Size: 2, Site: site, Products: []*fsmpb.PoolProduct{{Name: "cad"}},
			}, true), ActivatePoolBody(name, true),
			CheckoutBody(&fsmpb.Checkout{
				Pool: name, Product: "cad", User: "ann@acme.example", Client: "ws", Holder: Holder(1),
			}))
	}
	bodies = append(bodies, AddVendorBody("north", NorthKey), ContractBody(MustSign(t, contract, NorthKey)),
		OpenRequestBody("acme", "primary", "", 5), OpenRequestBody("north:acme", "primary", "", 5))
	for _, body := range bodies {
		if o := r.Do(body); o.Refusal != nil {
			t.Fatalf("a command of the setup failed: %v", o.Refusal)
		}
	}
	return r
}

func scopeOf(role roles.Role) roles.Scope {
	return map[roles.Role]roles.Scope{
		roles.SiteOperator: {Site: "lyon"}, roles.Instance: {Instance: 1},
		roles.Client: {Pools: []string{"ours"}, User: "ann@acme.example"},
	}[role]
}

// about sets a command's target fields, at any depth. Number 1 and the name "ours" belong to the
// site.
func about(m protoreflect.Message, number uint64, name string) {
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		f := fields.Get(i)
		switch f.Name() {
		case "serial", "lease", "ticket":
			m.Set(f, protoreflect.ValueOfUint64(number))
		case "to":
			if f.Kind() == protoreflect.Uint64Kind {
				m.Set(f, protoreflect.ValueOfUint64(1))
			}
		case "contract":
			m.Set(f, protoreflect.ValueOfString(map[string]string{"ours": "acme", "other": "other"}[name]))
		case "id":
			if m.Descriptor().Name() == "CloseLicenseRequest" {
				m.Set(f, protoreflect.ValueOfUint64(number))
			}
		case "document", "statement":
			key := map[string]ed25519.PrivateKey{"ours": VendorKey, "other": NorthKey}[name]
			m.Set(f, protoreflect.ValueOfString("kind."+signed.KeyID(PublicKey(key))+".payload.signature"))
		case "user":
			m.Set(f, protoreflect.ValueOfString("ann@acme.example"))
		case "site":
			if f.HasOptionalKeyword() {
				continue
			}
			m.Set(f, protoreflect.ValueOfString(map[bool]string{true: "lyon"}[name == "ours"]))
		case "pool":
			if f.Message() != nil {
				about(m.Mutable(f).Message(), number, name)
			} else {
				m.Set(f, protoreflect.ValueOfString(name))
			}
		case "name":
			m.Set(f, protoreflect.ValueOfString(name))
		}
	}
}

// Every kind of command is judged for every role, both inside and outside the role's scope.
func TestJudge(t *testing.T) {
	v := judged(t).State.View()
	fields := (&fsmpb.Body{}).ProtoReflect().Descriptor().Oneofs().Get(0).Fields()
	for i := range fields.Len() {
		f := fields.Get(i)
		want, listed := mayPropose[string(f.Name())]
		if !listed {
			t.Errorf("%s: no row says who may propose it", f.Name())
		}
		body := func(number uint64, name string) *fsmpb.Body {
			b := new(fsmpb.Body)
			m := b.ProtoReflect().Mutable(f).Message()
			about(m, number, name)
			if moves := b.GetMoveSeats(); moves != nil {
				moves.Moves = []*fsmpb.SeatMove{{From: name, To: "ours"}}
			}
			if puts := b.GetPutPools(); puts != nil {
				puts.Pools = []*fsmpb.PutPool{{}, {}}
				about(puts.Pools[0].ProtoReflect(), 1, "ours")
				about(puts.Pools[1].ProtoReflect(), number, name)
			}
			if configure := b.GetConfigure(); configure != nil {
				put := new(fsmpb.PutPool)
				about(put.ProtoReflect(), number, name)
				proto.Reset(configure)
				configure.Pools = []*fsmpb.PoolConfiguration{{Pool: put.Pool}}
			}
			if use := b.GetUse(); use != nil {
				use.Ask = new(fsmpb.Checkout)
				about(use.Ask.ProtoReflect(), number, name)
			}
			if bulk := b.GetBulk(); bulk != nil {
				item := CheckoutBody(new(fsmpb.Checkout))
				about(item.GetCheckout().ProtoReflect(), number, name)
				bulk.Items = []*fsmpb.Body{item}
			}
			return b
		}
		for letter, role := range letters {
			p := roles.Principal{Kind: roles.ByToken, ID: "1", Role: role, Scope: scopeOf(role)}
			verdict, reason := v.Authorise(p, body(1, "ours"))
			if may := verdict == fsm.Granted; may != strings.Contains(want, letter) &&
				!(role == roles.Scraper && want == "osaicv") {
				t.Errorf("%s, %s: %d (%s), want %q", f.Name(), role, verdict, reason, want)
			}
			// Skip ticket commands: this state has no tickets, and a command for a missing one is
			// harmless. A reservation of uses has only its secret.
			if !p.Scoped() || !strings.Contains(want, letter) || want == "osaicv" || strings.Contains(string(f.Name()), "ticket") ||
				f.Name() == "claim_offer" || f.Name() == "leave_queue" || f.Name() == "settle_uses" {
				continue
			}
			if verdict, _ := v.Authorise(p, body(2, "other")); verdict != fsm.Denied {
				t.Errorf("%s, %s: about what is another's: %d", f.Name(), role, verdict)
			}
		}
		root := roles.Principal{Kind: roles.ByProcess, Role: roles.Root}
		if verdict, _ := v.Authorise(root, body(1, "ours")); verdict != fsm.Granted {
			t.Errorf("%s: root may not", f.Name())
		}
		if verdict, _ := v.Authorise(roles.Principal{}, body(1, "ours")); verdict != fsm.Denied {
			t.Errorf("%s: nobody may", f.Name())
		}
	}
}

// Each scope allows and denies the expected commands.
func TestJudgeScopes(t *testing.T) {
	v := judged(t).State.View()
	site := func(name string) *fsmpb.Body {
		return PoolBody(&fsmpb.Pool{
			Name: name, Contract: "acme", Size: 1, Site: "lyon", Products: []*fsmpb.PoolProduct{{Name: "cad"}},
		}, true)
	}
	lyon := "lyon"
	resize := ResizeBody(1, Primary(2))
	resize.GetResizeInstance().Site = &lyon
	other := CheckoutBody(&fsmpb.Checkout{
		Pool: "ours", Product: "cad", User: "bob@acme.example", Client: "ws", Holder: Holder(1),
	})
	mixed := &fsmpb.Body{Kind: &fsmpb.Body_Bulk{Bulk: &fsmpb.Bulk{Items: []*fsmpb.Body{
		{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: 1}}}, {Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: 2}}},
	}}}}
	for _, c := range []struct {
		what string
		role roles.Role
		body *fsmpb.Body
		want fsm.AuthResult
	}{
		{"a new pool of the site", roles.SiteOperator, site("new"), fsm.Granted},
		{"taking another's pool over", roles.SiteOperator, site("other"), fsm.Denied},
		{"a pool that is not there yet", roles.SiteOperator, ActivatePoolBody("later", true), fsm.Undecided},
		{"an instance that is not there yet", roles.SiteOperator, RemoveInstanceBody(9), fsm.Undecided},
		{
			"a bulk with a pool that is not there", roles.SiteOperator,
			&fsmpb.Body{Kind: &fsmpb.Body_Bulk{Bulk: &fsmpb.Bulk{Items: []*fsmpb.Body{
				{Kind: &fsmpb.Body_Checkout{Checkout: &fsmpb.Checkout{Pool: "mistyped"}}},
			}}}}, fsm.Undecided,
		},
		{"giving a site", roles.SiteOperator, resize, fsm.Denied},
		{"the operator giving a site", roles.Operator, resize, fsm.Granted},
		{"for another user", roles.Client, other, fsm.Denied},
		{"a bulk with another's lease", roles.Client, mixed, fsm.Denied},
		{
			"a lease that has ended", roles.Client,
			&fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: 99}}}, fsm.Granted,
		},
	} {
		principal := roles.Principal{Kind: roles.ByToken, ID: "1", Role: c.role, Scope: scopeOf(c.role)}
		got, reason := v.Authorise(principal, c.body)
		if got != c.want || (reason == "") != (got == fsm.Granted) {
			t.Errorf("%s: %d (%s) instead of %d", c.what, got, reason, c.want)
		}
	}
}
