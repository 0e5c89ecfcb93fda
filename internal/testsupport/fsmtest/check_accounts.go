package fsmtest

import (
	"fmt"
	"maps"
	"slices"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/store"
)

// checkAccounts recomputes the numbers of accounts (named users) and the related indexes from the rows, and compares
// them with the state's. Codes such as A1 in the messages refer to docs/internals/rules.md.
func checkAccounts(t TB, s *fsm.State) {
	t.Helper()
	// A count holds numbers of accounts by state ("active" or "blocked"), and then by area.
	type count = map[string]map[string]uint64
	byInstance := map[string]count{}
	byContract := map[string]count{}
	orphans := map[uint64]bool{}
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
		instance, ok := s.InstanceTable.Get(a.Serial)
		if !ok {
			orphans[a.Serial] = true
			continue
		}
		if instance.KeepsOwnAccounts {
			t.Fatalf("A1: instance %d reports, and has account %s here", a.Serial, a.Name)
		}
		state := "active"
		if a.Blocked != accounts.NotBlocked {
			state = "blocked"
		}
		// Blocked accounts, and only those, are numbered in the order in which they were blocked.
		isUnnumbered := a.BlockedSeq == 0
		if a.Active() != isUnnumbered || a.BlockedSeq > s.Counters.LastBlock {
			t.Fatalf("A3: account %s is %s with place %d of %d", a.Name, state, a.BlockedSeq, s.Counters.LastBlock)
		}
		add(byInstance, fmt.Sprint(a.Serial), state, a.Area, 1)
		add(byContract, instance.Contract, state, a.Area, 1)
	}
	for _, instance := range s.InstanceTable.Rows.Values() {
		for _, x := range instance.Active {
			add(byInstance, fmt.Sprint(instance.Serial), "active", x.Name, x.N)
			add(byContract, instance.Contract, "active", x.Name, x.N)
		}
	}
	toCount := func(u accounts.Counts) count { return count{"active": u.Active.Map(), "blocked": u.Blocked.Map()} }
	got := map[string]count{}
	for serial, counts := range s.AccountCounts.Scan {
		got[fmt.Sprint(serial)] = toCount(counts)
	}
	Equal(t, "counts of instances", got, byInstance)
	got = map[string]count{}
	for id, counts := range s.ContractCounts.Scan {
		got[id] = toCount(counts)
	}
	Equal(t, "counts of contracts", got, byContract)
	gotOrphans := map[uint64]bool{}
	for serial := range s.Orphans.Scan {
		gotOrphans[serial] = true
	}
	Equal(t, "instances whose accounts are still to go", gotOrphans, orphans)
	checkStagings(t, s)
	checkEpisodes(t, s)
	checkOutbox(t, s)
	checkUnnotified(t, s)
	checkRequestIndex(t, s)
}

// checkRequestIndex checks the index of license requests by contract.
func checkRequestIndex(t TB, s *fsm.State) {
	t.Helper()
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
	Equal(t, "index of requests", append([]store.OwnedID{}, s.RequestsByContract.Keys.Items()...),
		append([]store.OwnedID{}, requests...))
}

// checkStagings checks the totals and limits of the lists of accounts that are being uploaded in parts.
func checkStagings(t TB, s *fsm.State) {
	t.Helper()
	sums := map[string]accounts.Staging{}
	total := 0
	for _, part := range s.StageTable.Rows.Values() {
		sum := sums[part.StagingKey()]
		sum.Parts++
		sum.Accounts += len(part.Accounts)
		sum.Bytes += part.SizeVT()
		sum.LastMs = max(sum.LastMs, part.StagedMs)
		sums[part.StagingKey()] = sum
		total += part.SizeVT()
	}
	got := maps.Collect(s.Stagings.Scan)
	Equal(t, "staged lists", fmt.Sprint(got), fmt.Sprint(sums))
	if len(sums) > accounts.MaxStagings || total > accounts.MaxStagedBytes {
		t.Fatalf("%d lists of %d bytes are staged", len(sums), total)
	}
}

// checkOutbox checks that every delivery has its notice, and that the outbox holds the waiting ones
// in order.
func checkOutbox(t TB, s *fsm.State) {
	t.Helper()
	var waiting []uint64
	lastNotice := uint64(0)
	dead := 0
	for id, d := range s.DeliveryTable.Rows.Scan {
		_, ok := s.NoticeTable.Get(d.Notice)
		validID := id == d.ID && d.ID <= s.Counters.LastDelivery
		inOrder := lastNotice <= d.Notice && d.Notice <= s.Counters.LastPosted
		if !ok || !validID || !inOrder {
			t.Fatalf("delivery %+v under %d, after one of notice %d", d, id, lastNotice)
		}
		lastNotice = d.Notice
		switch d.State {
		case notices.DeliveryWaiting:
			waiting = append(waiting, id)
		case notices.DeliveryDead:
			if n, _ := s.NoticeTable.Get(d.Notice); n.Kind != notices.NoticeTest {
				dead++
			}
		}
	}
	Equal(t, "dead deliveries", s.DeadDeliveries, dead)
	var got []uint64
	for _, row := range s.Outbox.Keys.Items() {
		if d, _ := s.DeliveryTable.Get(row.ID); d == nil || d.Receiver() != row.Owner {
			t.Fatalf("the outbox has %+v for %+v", row, d)
		}
		got = append(got, row.ID)
	}
	slices.Sort(got)
	Equal(t, "outbox", got, waiting)
}

// checkUnnotified checks the index of the closed license requests that still need a notification.
func checkUnnotified(t TB, s *fsm.State) {
	t.Helper()
	var unnotified []uint64
	for id, r := range s.RequestTable.Rows.Scan {
		if !r.Notified && (r.State == accounts.RequestAnswered || r.State == accounts.RequestRejected) {
			unnotified = append(unnotified, id)
		}
	}
	Equal(t, "license requests that were closed without a notification", append([]uint64{}, s.Unnotified.Keys()...),
		append([]uint64{}, unnotified...))
}

// checkEpisodes checks that every episode, a period in which an area is short of licenses, belongs to an instance. It
// also checks that the number of notifications is bounded.
func checkEpisodes(t TB, s *fsm.State) {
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
