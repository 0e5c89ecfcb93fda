package cluster_test

import (
	"bytes"
	"errors"
	"testing"

	"github.com/oklog/ulid/v2"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/connection"
)

// byOperator is the principal of the token in a node's configuration.
var byOperator = roles.Principal{Kind: roles.ByFile, ID: "operator", Role: roles.Root}

func createToken(name string, role roles.Role, scope roles.Scope) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_CreateToken{CreateToken: &fsmpb.CreateToken{
		Name: name, Role: string(role), Scope: scope.Proto(), Hash: bytes.Repeat([]byte{7}, 32),
	}}}
}

// The leader checks rights again, whatever the forwarding node claims. A follower may lag, or lie.
func TestLeaderJudgesAgain(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := startAll(t, 3)
		list[0].propose(putContract(t, 30))
		ours := createInstance("ours", 1)
		ours.GetCreateInstance().Site = "lyon"
		list[0].propose(ours)
		list[0].propose(createInstance("other", 1))
		for _, body := range []*fsmpb.Body{
			createToken("op", roles.Operator, roles.Scope{}), createToken("reader", roles.Auditor, roles.Scope{}),
			createToken("site", roles.SiteOperator, roles.Scope{Site: "lyon"}), createToken("gone", roles.Operator, roles.Scope{}),
			{Kind: &fsmpb.Body_RevokeToken{RevokeToken: &fsmpb.RevokeToken{Token: 4}}},
		} {
			if o := list[0].propose(body); o.Refusal != nil {
				t.Fatalf("the command was rejected: %v", o.Refusal)
			}
		}
		leader := leaderOf(t, list)
		follower := list[0]
		if follower == leader {
			follower = list[1]
		}
		resize := func(serial uint64) *fsmpb.Body {
			return &fsmpb.Body{
				Kind: &fsmpb.Body_ResizeInstance{
					ResizeInstance: &fsmpb.ResizeInstance{
						Serial: serial, Allocation: []*fsmpb.Quantity{{Name: "primary", N: 2}},
					},
				},
			}
		}
		token := func(id string, role roles.Role) roles.Principal {
			return roles.Principal{Kind: roles.ByToken, ID: id, Role: role}
		}
		for _, c := range []struct {
			what string
			who  roles.Principal
			body *fsmpb.Body
			may  bool
		}{
			{"an operator", token("1", roles.Operator), resize(1), true},
			{"an auditor who is said to be an operator", token("2", roles.Operator), resize(1), false},
			{"an operator who is said to be an auditor", token("1", roles.Auditor), resize(1), true},
			{"a token that was revoked", token("4", roles.Operator), resize(1), false},
			{"a token that never was", token("99", roles.Operator), resize(1), false},
			{"a token that is none", token("x", roles.Operator), resize(1), false},
			{"a token with a role that none has", token("1", roles.Root), resize(1), false},
			{"a certificate with it", roles.Principal{Kind: roles.ByCertificate, ID: "a", Role: roles.Root}, resize(1), false},
			{"an operator's certificate", roles.Principal{Kind: roles.ByCertificate, ID: "a", Role: roles.Operator}, resize(1), true},
			{"an auditor's certificate", roles.Principal{Kind: roles.ByCertificate, ID: "a", Role: roles.Auditor}, resize(1), false},
			{"an unknown proof", roles.Principal{Kind: "whatever", ID: "a", Role: roles.Root}, resize(1), false},
			{"an unknown proof of less", roles.Principal{Kind: "whatever", ID: "a", Role: roles.Operator}, resize(1), false},
			{
				"an operator of an issuer", roles.Principal{
					Kind: roles.ByIssuer, ID: "https://id.example#ann", Role: roles.Operator,
				}, resize(1), true,
			},
			{
				"an auditor of an issuer", roles.Principal{
					Kind: roles.ByIssuer, ID: "https://id.example#ann", Role: roles.Auditor,
				}, resize(1), false,
			},
			{"an issuer's root", roles.Principal{Kind: roles.ByIssuer, ID: "https://id.example#ann", Role: roles.Root}, resize(1), false},
			{
				"an issuer's site", roles.Principal{
					Kind: roles.ByIssuer, ID: "https://id.example#ann", Role: roles.SiteOperator,
					Scope: roles.Scope{Site: "lyon"},
				}, resize(1), true,
			},
			{
				"another site of an issuer", roles.Principal{
					Kind: roles.ByIssuer, ID: "https://id.example#ann", Role: roles.SiteOperator,
					Scope: roles.Scope{Site: "lyon"},
				}, resize(2), false,
			},
			{
				"a scope that is not the role's", roles.Principal{
					Kind: roles.ByIssuer, ID: "https://id.example#ann", Role: roles.Operator,
					Scope: roles.Scope{User: "ann"},
				}, resize(1), false,
			},
			{
				"an issuer's without a subject", roles.Principal{
					Kind: roles.ByIssuer, ID: "https://id.example", Role: roles.Operator,
				}, resize(1), false,
			},
			{"nobody", roles.Principal{}, resize(1), false},
			{"its own site", token("3", roles.SiteOperator), resize(1), true},
			{
				"a site that it says is its own", roles.Principal{
					Kind: roles.ByToken, ID: "3", Role: roles.SiteOperator, Scope: roles.Scope{Site: "paris"},
				}, resize(2), false,
			},
			{"what is not there", token("3", roles.SiteOperator), resize(9), false},
			{
				"an operator with a vendor's key", token("1", roles.Operator), &fsmpb.Body{
					Kind: &fsmpb.Body_ChangeVendorKeys{ChangeVendorKeys: new(fsmpb.ChangeVendorKeys)},
				}, false,
			},
			{
				"an operator who notes uses", token("1", roles.Operator), &fsmpb.Body{
					Kind: &fsmpb.Body_NoteTokenUses{NoteTokenUses: &fsmpb.NoteTokenUses{Tokens: []uint64{1}}},
				}, false,
			},
		} {
			for _, s := range []*site{leader, follower} {
				command, err := fsm.NewCommand(c.who.Actor(), ulid.Make().String(), c.body)
				if err != nil {
					t.Fatal(err)
				}
				_, err = s.node.ProposeFor(t.Context(), c.who, command)
				if c.may && err != nil || !c.may && codeOf(err) != cluster.Forbidden {
					t.Errorf("%s, through %s: %v", c.what, s.options.ID, err)
				}
			}
		}
		// A command's actor must match its principal.
		command, err := fsm.NewCommand("operator", ulid.Make().String(), resize(1))
		if err != nil {
			t.Fatal(err)
		}
		for _, s := range []*site{leader, follower} {
			if _, err := s.node.ProposeFor(t.Context(), token("1", roles.Operator), command); codeOf(err) != cluster.Forbidden {
				t.Errorf("under another's name: %v", err)
			}
			err := s.node.ProposeBody(t.Context(), &fsmpb.Body{
				Kind: &fsmpb.Body_NoteTokenUses{NoteTokenUses: &fsmpb.NoteTokenUses{Tokens: []uint64{1}}},
			})
			if err != nil {
				t.Errorf("a node itself: %v", err)
			}
		}
	})
}

// Changes of members, leadership and gossip keys are not commands, but the leader still checks the
// caller's rights. It doesn't rely on the node that received the request.
func TestLeaderJudgesWhoAdministers(t *testing.T) {
	t.Parallel()
	list := startAll(t, 3)
	list[0].propose(putContract(t, 30))
	for _, body := range []*fsmpb.Body{
		createToken("op", roles.Operator, roles.Scope{}), createToken("reader", roles.Auditor, roles.Scope{}),
		createToken("site", roles.SiteOperator, roles.Scope{Site: "lyon"}), createToken("gone", roles.Operator, roles.Scope{}),
		{Kind: &fsmpb.Body_RevokeToken{RevokeToken: &fsmpb.RevokeToken{Token: 4}}},
	} {
		if o := list[0].propose(body); o.Refusal != nil {
			t.Fatalf("the command was rejected: %v", o.Refusal)
		}
	}
	leader := leaderOf(t, list)
	follower := another(list, leader)
	rpc := impersonate(t, follower, leader).rpc
	name, err := roles.IssuedID("https://id.example", "ann")
	if err != nil {
		t.Fatal(err)
	}
	token := func(id string, role roles.Role) roles.Principal {
		return roles.Principal{Kind: roles.ByToken, ID: id, Role: role}
	}
	issued := func(role roles.Role) roles.Principal {
		return roles.Principal{Kind: roles.ByIssuer, ID: name, Role: role}
	}
	for _, c := range []struct {
		what string
		who  roles.Principal
		may  bool
	}{
		{"the configuration's operator", byOperator, true},
		{"an operator", token("1", roles.Operator), true},
		{"an operator who is said to be an auditor", token("1", roles.Auditor), true},
		{"an operator of an issuer", issued(roles.Operator), true},
		{"an operator's certificate", roles.Principal{Kind: roles.ByCertificate, ID: "a", Role: roles.Operator}, true},
		{"an auditor who is said to be an operator", token("2", roles.Operator), false},
		{"a site-operator", token("3", roles.SiteOperator), false},
		{
			"a client", roles.Principal{
				Kind: roles.ByCertificate, ID: "a", Role: roles.Client, Scope: roles.Scope{Pools: []string{"a"}},
			}, false,
		},
		{"a token that was revoked", token("4", roles.Operator), false},
		{"an auditor of an issuer", issued(roles.Auditor), false},
		{"an issuer's root", issued(roles.Root), false},
		{"an issuer's nobody", roles.Principal{Kind: roles.ByIssuer, ID: "#", Role: roles.Operator}, false},
		{"the configuration's scraper", roles.Principal{Kind: roles.ByFile, ID: "metrics", Role: roles.Scraper}, false},
		{"an unknown proof", roles.Principal{Kind: "whatever", ID: "a", Role: roles.Operator}, false},
		{"nobody", roles.Principal{}, false},
	} {
		for _, s := range []*site{leader, follower} {
			for what, got := range map[string]error{
				"remove":   s.node.RemoveMember(t.Context(), "nobody", c.who),
				"transfer": s.node.TransferLeadership(t.Context(), leader.options.ID, c.who),
				"rotate":   second(s.node.RotateGossipKey(t.Context(), c.who)),
			} {
				if refused := codeOf(got) == cluster.Forbidden; refused == c.may {
					t.Errorf("%s, %s through %s: %v", c.what, what, s.options.ID, got)
				}
			}
			if !c.may && codeOf(s.node.Leave(t.Context(), c.who)) != cluster.Forbidden {
				t.Errorf("%s has %s leave", c.what, s.options.ID)
			}
		}
	}
	transferred, err1 := rpc.Transfer(t.Context(), &clusterpb.TransferRequest{Node: leader.options.ID})
	removed, err2 := rpc.Remove(t.Context(), &clusterpb.RemoveRequest{Node: "nobody"})
	rotated, err3 := rpc.RotateKeyring(t.Context(), &clusterpb.RotateKeyringRequest{})
	if err := errors.Join(err1, err2, err3); err != nil {
		t.Fatal(err)
	}
	faults := map[string]*clusterpb.Fault{
		"transfer": transferred.Fault, "remove": removed.Fault, "rotate": rotated.Fault,
	}
	for what, fault := range faults {
		if fault.GetCode() != string(cluster.Forbidden) {
			t.Errorf("%s without a principal: %v", what, fault)
		}
	}
	if leaderOf(t, list) != leader {
		t.Error("leadership moved")
	}
}

// A principal reaches the leader unchanged.
func TestForwardedPrincipal(t *testing.T) {
	sent := roles.Principal{Kind: roles.ByToken, ID: "3", Role: roles.Client, Scope: roles.Scope{Pools: []string{"a"}, User: "ann"}}
	got := cluster.SentBy(cluster.PrincipalProto(sent))
	if got.Actor() != sent.Actor() || got.Role != sent.Role || got.Scope.User != "ann" || got.Scope.Pools[0] != "a" {
		t.Errorf("forwarded principal is %+v, want %+v", got, sent)
	}
}

// A token's secret is the same on all nodes. It differs from that of any other request, and from
// any handle.
func TestTokenSecrets(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := startAll(t, 3)
		list[0].propose(putContract(t, 30))
		var first []byte
		for _, s := range list {
			secret, err := s.node.TokenSecret("operator", "one")
			if err != nil || len(secret) != connection.TokenSecretBytes {
				t.Fatalf("%d bytes, %v", len(secret), err)
			}
			if first == nil {
				first = secret
			}
			other, _ := s.node.TokenSecret("operator", "two")
			stranger, _ := s.node.TokenSecret("token-1", "one")
			if !bytes.Equal(secret, first) || bytes.Equal(secret, other) || bytes.Equal(secret, stranger) {
				t.Errorf("%s: the secrets are not each request's own", s.options.ID)
			}
		}
	})
}
