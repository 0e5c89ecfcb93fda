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
// them with the state's. It also checks what a shortage of licenses leads to: notifications and license requests.
//
// An account belongs to an instance, which is one installation of an application, and to an area, which is a category
// of users. Codes such as A1 in the messages refer to docs/internals/rules.md.
func checkAccounts(t TB, s *fsm.State) {
	t.Helper()
	checkAccountCounts(t, s)
	checkStagings(t, s)
	checkEpisodes(t, s)
	waiting := checkDeliveryRows(t, s)
	checkOutbox(t, s, waiting)
	checkUnnotified(t, s)
	checkRequestIndex(t, s)
}

// accountCount holds numbers of accounts by state ("active" or "blocked"), and then by area.
type accountCount map[string]map[string]uint64

func accountCountOf(counts accounts.Counts) accountCount {
	return accountCount{"active": counts.Active.Map(), "blocked": counts.Blocked.Map()}
}

// accountTally has an accountCount for each instance, or for each contract.
type accountTally map[string]accountCount

func (tally accountTally) add(key, state, area string, n uint64) {
	if n == 0 {
		return
	}
	if tally[key] == nil {
		tally[key] = accountCount{"active": {}, "blocked": {}}
	}
	tally[key][state][area] += n
}

// recountAccounts checks each account, and counts them. orphans has the removed instances that still have accounts.
func recountAccounts(t TB, s *fsm.State) (byInstance, byContract accountTally, orphans map[uint64]bool) {
	t.Helper()
	byInstance = accountTally{}
	byContract = accountTally{}
	orphans = map[uint64]bool{}
	for key, a := range s.AccountTable.Scan {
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
		isBlocked := !a.Active()
		isNumbered := a.BlockedSeq != 0
		if isBlocked != isNumbered || a.BlockedSeq > s.Counters.LastBlockedSeq {
			t.Fatalf("A3: account %s is %s with place %d of %d", a.Name, state, a.BlockedSeq, s.Counters.LastBlockedSeq)
		}
		byInstance.add(fmt.Sprint(a.Serial), state, a.Area, 1)
		byContract.add(instance.Contract, state, a.Area, 1)
	}
	// An instance that keeps its own accounts has no rows for them. It only reports how many are active in each area.
	for _, instance := range s.InstanceTable.Values() {
		for _, area := range instance.Active {
			byInstance.add(fmt.Sprint(instance.Serial), "active", area.Name, area.N)
			byContract.add(instance.Contract, "active", area.Name, area.N)
		}
	}
	return byInstance, byContract, orphans
}

// checkAccountCounts compares the state's counts of accounts with a recount.
func checkAccountCounts(t TB, s *fsm.State) {
	t.Helper()
	byInstance, byContract, orphans := recountAccounts(t, s)
	gotByInstance := accountTally{}
	for serial, counts := range s.AccountCounts.Scan {
		gotByInstance[fmt.Sprint(serial)] = accountCountOf(counts)
	}
	Equal(t, "counts of instances", gotByInstance, byInstance)
	gotByContract := accountTally{}
	for id, counts := range s.ContractCounts.Scan {
		gotByContract[id] = accountCountOf(counts)
	}
	Equal(t, "counts of contracts", gotByContract, byContract)
	gotOrphans := map[uint64]bool{}
	for serial := range s.Orphans.Scan {
		gotOrphans[serial] = true
	}
	Equal(t, "instances whose accounts are still to go", gotOrphans, orphans)
}

// checkRequestIndex checks the index of license requests by contract.
func checkRequestIndex(t TB, s *fsm.State) {
	t.Helper()
	var requests []store.OwnedID
	for _, r := range s.RequestTable.Values() {
		requests = append(requests, store.OwnedID{Owner: r.Contract, ID: r.ID})
	}
	slices.SortFunc(requests, func(a, b store.OwnedID) int {
		if a.Less(b) {
			return -1
		}
		return 1
	})
	Equal(t, "index of requests", nonNilCopy(s.RequestsByContract.Keys.Items()), nonNilCopy(requests))
}

// nonNilCopy copies a list. Equal is much slower if it has to compare a nil list with an empty one.
func nonNilCopy[T any](list []T) []T { return append([]T{}, list...) }

// checkStagings checks the totals and limits of the lists of accounts that are being uploaded in parts.
func checkStagings(t TB, s *fsm.State) {
	t.Helper()
	sums := map[string]accounts.StagingTotals{}
	total := 0
	for _, part := range s.StageTable.Values() {
		sum := sums[part.StagingKey()]
		sum.Parts++
		sum.Accounts += len(part.Accounts)
		sum.Bytes += part.SizeVT()
		sum.LastPartMs = max(sum.LastPartMs, part.StagedMs)
		sums[part.StagingKey()] = sum
		total += part.SizeVT()
	}
	got := maps.Collect(s.Stagings.Scan)
	Equal(t, "staged lists", fmt.Sprint(got), fmt.Sprint(sums))
	if len(sums) > accounts.MaxStagings || total > accounts.MaxStagedBytes {
		t.Fatalf("%d lists of %d bytes are staged", len(sums), total)
	}
}

// checkDeliveryRows checks the deliveries, each of which takes one notification (a Notice) to one receiver. They must
// be in the order of their notifications, and the state must have counted the dead ones, which have failed for good.
// It returns the ids of the deliveries that wait to be sent.
func checkDeliveryRows(t TB, s *fsm.State) (waiting []uint64) {
	t.Helper()
	lastNotice := uint64(0)
	dead := 0
	for id, d := range s.DeliveryTable.Scan {
		notice, hasNotice := s.NoticeTable.Get(d.Notice)
		validID := id == d.ID && d.ID <= s.Counters.LastDelivery
		// LastPosted is the newest notification for which deliveries have been created.
		inOrder := lastNotice <= d.Notice && d.Notice <= s.Counters.LastPostedNotice
		if !hasNotice || !validID || !inOrder {
			t.Fatalf("delivery %+v under %d, after one of notice %d", d, id, lastNotice)
		}
		lastNotice = d.Notice
		switch d.State {
		case notices.DeliveryWaiting:
			waiting = append(waiting, id)
		case notices.DeliveryDead:
			if notice.Kind != notices.NoticeTest {
				dead++
			}
		}
	}
	Equal(t, "dead deliveries", s.DeadDeliveries, dead)
	return waiting
}

// checkOutbox checks that the outbox lists exactly the waiting deliveries, each under its receiver.
func checkOutbox(t TB, s *fsm.State, waiting []uint64) {
	t.Helper()
	var got []uint64
	for _, row := range s.Outbox.Keys.Items() {
		if d := s.DeliveryTable.Row(row.ID); d == nil || d.Receiver() != row.Owner {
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
	for id, r := range s.RequestTable.Scan {
		if !r.Notified && (r.State == accounts.RequestAnswered || r.State == accounts.RequestRejected) {
			unnotified = append(unnotified, id)
		}
	}
	Equal(t, "license requests that were closed without a notification",
		nonNilCopy(s.Unnotified.Keys()), nonNilCopy(unnotified))
}

// checkEpisodes checks that every episode, a period in which an area is short of licenses, belongs to an instance. It
// also checks that the number of notifications is bounded.
func checkEpisodes(t TB, s *fsm.State) {
	t.Helper()
	for key, e := range s.EpisodeTable.Scan {
		_, hasInstance := s.InstanceTable.Get(e.Serial)
		validKey := key == accounts.InstanceKey(e.Serial, e.Area)
		validNotice := e.Notice <= s.Counters.LastNotice
		if !hasInstance || !validKey || !validNotice {
			t.Fatalf("A6: episode %+v under %q", e, key)
		}
	}
	if n := s.NoticeTable.Len(); n > notices.MaxNotices {
		t.Fatalf("A6: %d notices are kept", n)
	}
}
