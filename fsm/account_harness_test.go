package fsm

import (
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/store"
)

// The following helpers build the bodies of account commands.
func accountBody(serial uint64, name, area string) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_CreateAccount{CreateAccount: &fsmpb.CreateAccount{Serial: serial, Name: name, Area: area}}}
}

func blockedAccountBody(serial uint64, name, area string) *fsmpb.Body {
	body := accountBody(serial, name, area)
	body.GetCreateAccount().Blocked = true
	return body
}

func blockBody(serial uint64, name string) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_BlockAccount{BlockAccount: &fsmpb.BlockAccount{Serial: serial, Name: name}}}
}

func unblockBody(serial uint64, name string) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_UnblockAccount{UnblockAccount: &fsmpb.UnblockAccount{Serial: serial, Name: name}}}
}

func moveBody(serial uint64, name, area string) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_MoveAccount{MoveAccount: &fsmpb.MoveAccount{Serial: serial, Name: name, Area: area}}}
}

func profileBody(serial uint64, name string, p *fsmpb.Profile) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_PutProfile{PutProfile: &fsmpb.PutProfile{Serial: serial, Name: name, Profile: p}}}
}

func deleteBody(serial uint64, name string) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_DeleteAccount{DeleteAccount: &fsmpb.DeleteAccount{Serial: serial, Name: name}}}
}

func renameBody(serial uint64, name, newName string, merge bool) *fsmpb.Body {
	return &fsmpb.Body{
		Kind: &fsmpb.Body_RenameAccount{
			RenameAccount: &fsmpb.RenameAccount{Serial: serial, Name: name, NewName: newName, Merge: merge},
		},
	}
}

func importBody(serial uint64, list []*fsmpb.ListedAccount) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_ImportAccounts{ImportAccounts: &fsmpb.ImportAccounts{Serial: serial, Accounts: list}}}
}

func stageBody(serial uint64, staging string, part uint32, list []*fsmpb.ListedAccount) *fsmpb.Body {
	return &fsmpb.Body{
		Kind: &fsmpb.Body_StageAccounts{
			StageAccounts: &fsmpb.StageAccounts{Serial: serial, Staging: staging, Part: part, Accounts: list},
		},
	}
}

func syncBody(serial uint64, list []*fsmpb.ListedAccount) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_SyncAccounts{SyncAccounts: &fsmpb.SyncAccounts{Serial: serial, Accounts: list}}}
}

func dropBody(serial uint64, staging string) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_DropStaged{DropStaged: &fsmpb.DropStaged{Serial: serial, Staging: staging}}}
}

// emptiedBody returns a sync with an empty list for the given areas.
func emptiedBody(serial uint64, most uint32, areas ...string) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_SyncAccounts{SyncAccounts: &fsmpb.SyncAccounts{Serial: serial, BlockMissing: most, Areas: areas}}}
}

func syncStagedBody(serial uint64, staging string, parts uint32, list []*fsmpb.ListedAccount) *fsmpb.Body {
	sum := accounts.ListedSum(list)
	return &fsmpb.Body{Kind: &fsmpb.Body_SyncAccounts{SyncAccounts: &fsmpb.SyncAccounts{
		Serial: serial, Staged: &fsmpb.StagedList{Staging: staging, Parts: parts, Sha256: sum[:]},
	}}}
}

func openRequestBody(contract, area, from string, seats uint64) *fsmpb.Body {
	return &fsmpb.Body{
		Kind: &fsmpb.Body_OpenLicenseRequest{
			OpenLicenseRequest: &fsmpb.OpenLicenseRequest{Contract: contract, Area: area, From: from, Seats: seats},
		},
	}
}

func closeRequestBody(id uint64, withdrawn bool, note string) *fsmpb.Body {
	return &fsmpb.Body{
		Kind: &fsmpb.Body_CloseLicenseRequest{
			CloseLicenseRequest: &fsmpb.CloseLicenseRequest{Id: id, Withdrawn: withdrawn, Note: note},
		},
	}
}

func responsibleBody(contract, address string) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_SetResponsible{SetResponsible: &fsmpb.SetResponsible{Contract: contract, Address: address}}}
}

// listedIn returns a list of accounts in one area. A name may be followed by ":" and an external
// id.
func listedIn(area string, names ...string) []*fsmpb.ListedAccount {
	list := make([]*fsmpb.ListedAccount, len(names))
	for n, name := range names {
		name, id, _ := strings.Cut(name, ":")
		list[n] = &fsmpb.ListedAccount{Name: name, Area: area, ExternalId: id}
	}
	return list
}

// checkAccounts recomputes the account counts and related indexes, and compares them with the
// state's.
func checkAccounts(t tb, s *State) {
	t.Helper()
	type count = map[string]map[string]uint64
	counted, totals, orphans := map[string]count{}, map[string]count{}, map[uint64]bool{}
	add := func(all map[string]count, key, state, area string, n uint64) {
		if n == 0 {
			return
		}
		if all[key] == nil {
			all[key] = count{"active": {}, "blocked": {}}
		}
		all[key][state][area] += n
	}
	for key, a := range s.AccountTable.Rows.Scan {
		if key != accounts.AccountKey(a.Serial, a.Name) {
			t.Fatalf("account %s of instance %d stands under %q", a.Name, a.Serial, key)
		}
		i, ok := s.InstanceTable.Get(a.Serial)
		if !ok {
			orphans[a.Serial] = true
			continue
		}
		if i.Reports {
			t.Fatalf("A1: instance %d reports, and has account %s here", a.Serial, a.Name)
		}
		state := "active"
		if a.Blocked != accounts.NotBlocked {
			state = "blocked"
		}
		if a.Active() != (a.BlockedSeq == 0) || a.BlockedSeq > s.Counters.LastBlock {
			t.Fatalf("A3: account %s is %s with place %d of %d", a.Name, state, a.BlockedSeq, s.Counters.LastBlock)
		}
		add(counted, fmt.Sprint(a.Serial), state, a.Area, 1)
		add(totals, i.Contract, state, a.Area, 1)
	}
	for _, i := range s.InstanceTable.Rows.Values() {
		for _, x := range i.Active {
			add(counted, fmt.Sprint(i.Serial), "active", x.Name, x.N)
			add(totals, i.Contract, "active", x.Name, x.N)
		}
	}
	shown := func(u accounts.Counts) count { return count{"active": u.Active.Map(), "blocked": u.Blocked.Map()} }
	got := map[string]count{}
	s.AccountCounts.Scan(func(serial uint64, u accounts.Counts) bool { got[fmt.Sprint(serial)] = shown(u); return true })
	equal(t, "counts of instances", got, counted)
	got = map[string]count{}
	s.ContractCounts.Scan(func(id string, u accounts.Counts) bool { got[id] = shown(u); return true })
	equal(t, "counts of contracts", got, totals)
	gone := map[uint64]bool{}
	s.Orphans.Scan(func(serial uint64, _ bool) bool { gone[serial] = true; return true })
	equal(t, "instances whose accounts are still to go", gone, orphans)
	checkStagings(t, s)
	checkEpisodes(t, s)
	checkOutbox(t, s)
	var requests []store.OwnedID
	for _, r := range s.RequestTable.Rows.Values() {
		requests = append(requests, store.OwnedID{Owner: r.Contract, ID: r.ID})
	}
	slices.SortFunc(requests, func(a, b store.OwnedID) int {
		if a.Less(b) {
			return -1
		}
		return 1
	})
	equal(t, "index of requests", append([]store.OwnedID{}, s.RequestsByContract.Keys.Items()...), append([]store.OwnedID{}, requests...))
}

func checkStagings(t tb, s *State) {
	t.Helper()
	sums := map[string]accounts.Staging{}
	total := 0
	for _, x := range s.StageTable.Rows.Values() {
		sum := sums[x.StagingKey()]
		sum.Parts++
		sum.Accounts += len(x.Accounts)
		sum.Bytes += x.SizeVT()
		sum.LastMs = max(sum.LastMs, x.StagedMs)
		sums[x.StagingKey()] = sum
		total += x.SizeVT()
	}
	got := map[string]accounts.Staging{}
	s.Stagings.Scan(func(key string, sum accounts.Staging) bool { got[key] = sum; return true })
	equal(t, "staged lists", fmt.Sprint(got), fmt.Sprint(sums))
	if len(sums) > accounts.MaxStagings || total > accounts.MaxStagedBytes {
		t.Fatalf("%d lists of %d bytes are staged", len(sums), total)
	}
}

// checkOutbox checks that every delivery has its notice, and that the outbox holds the waiting ones
// in order.
func checkOutbox(t tb, s *State) {
	t.Helper()
	var waiting, untold []uint64
	last, dead := uint64(0), 0
	for id, d := range s.DeliveryTable.Rows.Scan {
		_, ok := s.NoticeTable.Get(d.Notice)
		if !ok || id != d.ID || d.ID > s.Counters.LastDelivery || d.Notice < last || d.Notice > s.Counters.LastPosted {
			t.Fatalf("delivery %+v under %d, after one of notice %d", d, id, last)
		}
		last = d.Notice
		switch d.State {
		case notices.DeliveryWaiting:
			waiting = append(waiting, id)
		case notices.DeliveryDead:
			if n, _ := s.NoticeTable.Get(d.Notice); n.Kind != notices.NoticeTest {
				dead++
			}
		}
	}
	equal(t, "dead deliveries", s.DeadDeliveries, dead)
	var got []uint64
	for _, row := range s.Outbox.Keys.Items() {
		if d, _ := s.DeliveryTable.Get(row.ID); d == nil || d.Receiver() != row.Owner {
			t.Fatalf("the outbox has %+v for %+v", row, d)
		}
		got = append(got, row.ID)
	}
	slices.Sort(got)
	equal(t, "outbox", got, waiting)
	for id, r := range s.RequestTable.Rows.Scan {
		if !r.Notified && (r.State == accounts.RequestAnswered || r.State == accounts.RequestRejected) {
			untold = append(untold, id)
		}
	}
	equal(t, "license requests whose end nobody was told of", append([]uint64{}, s.Unnotified.Keys()...), append([]uint64{}, untold...))
}

// checkEpisodes checks that every open episode belongs to an instance, and that the number of
// notices is bounded.
func checkEpisodes(t tb, s *State) {
	t.Helper()
	for key, e := range s.EpisodeTable.Rows.Scan {
		_, ok := s.InstanceTable.Get(e.Serial)
		if !ok || key != accounts.InstanceKey(e.Serial, e.Area) || e.Notice > s.Counters.LastNotice {
			t.Fatalf("A6: episode %+v under %q", e, key)
		}
	}
	if n := s.NoticeTable.Len(); n > notices.MaxNotices {
		t.Fatalf("A6: %d notices are kept", n)
	}
}
