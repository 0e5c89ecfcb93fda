package fsmtest

import (
	"slices"
	"testing"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

// An instance is an installation of an application with named users (accounts). It has a serial number, counted from
// 1, and an allocation of licenses in each area, which is a class of users. Each function whose name ends in Body
// builds a command. Themis and Claro are the names of sample contracts.

// Areas converts numbers of users by area for a command.
func Areas(m map[string]uint64) []*fsmpb.Quantity { return base.QuantitiesOf(m).Proto() }

// Primary returns an allocation of n users in the primary area.
func Primary(n uint64) []*fsmpb.Quantity { return Areas(map[string]uint64{"primary": n}) }

// PrimaryUsers returns n users in the primary area, for a contract.
func PrimaryUsers(n uint64) map[string]uint64 { return map[string]uint64{"primary": n} }

// InstanceBody creates an instance.
func InstanceBody(contract, name string, allocation []*fsmpb.Quantity) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_CreateInstance{CreateInstance: &fsmpb.CreateInstance{
		Contract: contract, Name: name, Allocation: allocation,
	}}}
}

// PrepareInstance imports a contract with users, and returns a command that creates an instance in it.
func PrepareInstance(t *testing.T, r *Replica) *fsmpb.Body {
	t.Helper()
	c := NewContract("users", 1, map[string]uint64{"primary": 5})
	r.Must(ContractBody(MustSign(t, c, VendorKey)))
	return InstanceBody("users", "lyon", Primary(1))
}

// ResizeBody changes the allocation of an instance.
func ResizeBody(serial uint64, allocation []*fsmpb.Quantity) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_ResizeInstance{ResizeInstance: &fsmpb.ResizeInstance{
		Serial: serial, Allocation: allocation,
	}}}
}

// RemoveInstanceBody removes an instance.
func RemoveInstanceBody(serial uint64) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_RemoveInstance{RemoveInstance: &fsmpb.RemoveInstance{Serial: serial}}}
}

// ActivateBody activates the instance that has the license key. reports is true if the instance keeps its own
// accounts, and active is the number of users that it reports.
func ActivateBody(key string, reports bool, active []*fsmpb.Quantity) *fsmpb.Body {
	return &fsmpb.Body{
		Kind: &fsmpb.Body_ActivateInstance{
			ActivateInstance: &fsmpb.ActivateInstance{Key: key, Reports: reports, Active: active},
		},
	}
}

// ReplaceKeyBody replaces the license key of an instance.
func ReplaceKeyBody(serial uint64) *fsmpb.Body {
	command := &fsmpb.ReplaceLicenseKey{Serial: serial}
	return &fsmpb.Body{Kind: &fsmpb.Body_ReplaceLicenseKey{ReplaceLicenseKey: command}}
}

// LicenseKey returns an instance's current license key, signed.
func (r *Replica) LicenseKey(serial uint64) string {
	r.T.Helper()
	return CurrentLicenseKey(r.T, r.State.View(), serial)
}

// CurrentLicenseKey returns the signed license key that an instance has in a view.
func CurrentLicenseKey(t TB, v *fsm.View, serial uint64) string {
	t.Helper()
	x, refusal := v.Instance(serial)
	if refusal != nil {
		t.Fatalf("instance %d: %s", serial, refusals.Detail(refusal))
	}
	key, err := x.LicenseKey(ClusterID).Sign(ClusterKey)
	if err != nil {
		t.Fatalf("sign the key of instance %d: %v", serial, err)
	}
	return key
}

// ThemisReplica returns a replica with a contract for 30 users, fully allocated to three instances.
func ThemisReplica(t TB) *Replica {
	r := NewReplica(t)
	r.Must(ContractBody(MustSign(t, NewContract("themis", 1, map[string]uint64{"primary": 30}), VendorKey)))
	r.Must(InstanceBody("themis", "bordeaux", Primary(15)))
	r.Must(InstanceBody("themis", "lyon", Primary(10)))
	r.Must(InstanceBody("themis", "paris", Primary(5)))
	return r
}

// ClaroReplica returns a replica whose instance 1 has 10 primary and 5 extranet seats.
func ClaroReplica(t TB) *Replica {
	r := NewReplica(t)
	c := NewContract("claro", 1, map[string]uint64{"primary": 1_000_000, "extranet": 5})
	r.Must(ContractBody(MustSign(t, c, VendorKey)))
	r.Must(InstanceBody("claro", "intranet", Areas(map[string]uint64{"primary": 10, "extranet": 5})))
	return r
}

// FillAccounts creates n active accounts in instance 1 with a staged sync.
func (r *Replica) FillAccounts(n int) {
	r.T.Helper()
	r.Must(ResizeBody(1, Primary(uint64(n))))
	list := ManyListed("primary", "u", n)
	var parts uint32
	for part := range slices.Chunk(list, 5000) {
		parts++
		r.Must(StageBody(1, "fill", parts, part))
	}
	r.Must(SyncStagedBody(1, "fill", parts, list))
}

// AccountRowsReplica returns a replica with every kind of account row, including the accounts of a removed
// instance.
func AccountRowsReplica(t TB) *Replica {
	r := ClaroReplica(t)
	r.Must(InstanceBody("claro", "reports", Primary(5)))
	r.Must(ActivateBody(r.LicenseKey(2), true, Primary(1)))
	r.Must(InstanceBody("claro", "gone", Primary(5)))
	r.Must(AccountBody(3, "left", "primary"))
	r.Must(RemoveInstanceBody(3))
	r.Must(ImportBody(1, ManyListed("primary", "u", 9)))
	r.Must(SyncBody(1, ListedIn("primary", "ann", "bob")))
	r.Must(BlockedAccountBody(1, "eve", "extranet"))
	r.Must(StageBody(1, "left", 1, ListedIn("primary", "dan")))
	r.Must(OpenRequestBody("claro", "primary", "", 5))
	r.Must(ContactBody("claro", "licences@example.com"))
	return r
}
