package fsmtest

import (
	"bytes"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
)

// Each function whose name ends in Body builds a command, and its comment says what that command does.

// ClusterID is the id of every test cluster, and Actor is the sender of its commands.
const (
	ClusterID = "test-cluster"
	Actor     = "operator"
)

// Epoch is the time at which every replica starts.
var Epoch = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// InitialiseBody creates the cluster with the newest rules.
func InitialiseBody() *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_Initialise{Initialise: &fsmpb.Initialise{
		ClusterId: ClusterID, VendorKeys: [][]byte{PublicKey(VendorKey)}, SigningKey: PublicKey(ClusterKey),
		Rules: rules.Newest,
	}}}
}

// ExpireBody ends everything that is due.
func ExpireBody() *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_Expire{Expire: &fsmpb.Expire{}}}
}

// RecountBody rebuilds the counts and indexes, after a node has found the named ones wrong.
func RecountBody(wrong ...string) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_Recount{Recount: &fsmpb.Recount{Node: "lyon", Wrong: wrong}}}
}

// SetClockBody sets the cluster's clock to the time of its entry.
func SetClockBody(forward bool) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_SetClock{SetClock: &fsmpb.SetClock{Forward: forward}}}
}

// PriceBody sets the price of a product. It also gives two related settings arbitrary values.
func PriceBody(product string, cents uint64) *fsmpb.Body {
	settings := &fsmpb.Settings{
		Prices: []*fsmpb.Quantity{{Name: product, N: cents}}, MissedPerThousand: new(cents % 7), Currency: new("CHF"),
	}
	return &fsmpb.Body{Kind: &fsmpb.Body_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: settings}}}
}

// DepartmentsBody says which groups are departments.
func DepartmentsBody(list string) *fsmpb.Body {
	cmd := &fsmpb.PutSettings{Settings: &fsmpb.Settings{Departments: &list}}
	return &fsmpb.Body{Kind: &fsmpb.Body_PutSettings{PutSettings: cmd}}
}

// TokenBody creates an API token, with a made-up hash in place of a real secret's.
func TokenBody(name string, role roles.Role, scope *fsmpb.TokenScope) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_CreateToken{CreateToken: &fsmpb.CreateToken{
		Name: name, Role: string(role), Scope: scope, Hash: bytes.Repeat([]byte{byte(len(name))}, 32),
	}}}
}

// BootstrapBody creates the first operator token.
func BootstrapBody(name string) *fsmpb.Body {
	body := TokenBody(name, roles.Operator, nil)
	body.GetCreateToken().Bootstrap = true
	return body
}

// RevokeTokenBody revokes an API token.
func RevokeTokenBody(id uint64) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_RevokeToken{RevokeToken: &fsmpb.RevokeToken{Token: id}}}
}

// TokenUsesBody records that API tokens were used.
func TokenUsesBody(ids ...uint64) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_NoteTokenUses{NoteTokenUses: &fsmpb.NoteTokenUses{Tokens: ids}}}
}
