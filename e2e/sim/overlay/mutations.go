package main

import "slices"

// mutation is a fault that is put into licet, or into Raft, to see that simulations find it. Files are those of the
// repository, or of a module that is named before them.
type mutation struct {
	name  string
	edits []edit
	// test is a package and one of its tests that is to fail, empty if simulations are to find it, or "load NAME" if those of one load are.
	test string
}

const inRaft = "github.com/hashicorp/raft "

// without takes a named change out of today's rules.
func without(change string) []edit {
	return []edit{{"fsm/rules/rules.go", change + " Change = ", change + " Change = Newest + 1 // "}}
}

var mutations = slices.Concat(requestMutations, []mutation{
	// The state machine.
	{name: "a pool change looks at no more tickets than may wait", edits: []edit{
		{"fsm/seats/pool_earlier.go", "\treturn math.MaxInt\n", "\treturn min(math.MaxInt, pools.MaxQueue)\n"},
	}, test: "./fsm TestSmallBounds"},
	{name: "the state depends on when it is stepped", edits: []edit{
		{"fsm/base/clock.go", "PauseMs: c.PauseMs + pause}", "PauseMs: c.PauseMs + pause*(time.Now().UnixNano()%2)}"},
	}},
	{name: "the wall clock goes back", edits: []edit{
		{"fsm/base/clock.go", "wall := max(c.WallMs, stampMs)", "wall := stampMs"},
	}, test: "./e2e/rules TestRules"},
	{name: "the lease clock goes on without a leader", edits: []edit{
		{"fsm/base/clock.go", "PauseMs: c.PauseMs + pause}", "PauseMs: c.PauseMs + 0*pause}"},
	}},
	{name: "a jump of the leader's clock is time that leases had", edits: []edit{
		{"cluster/internal/clock/clock.go", "jumpMs += c.unreportedJumpMs", "jumpMs = 0"},
	}},
	{name: "a jump of most clocks that ends contracts is believed at once", edits: []edit{
		{"cluster/internal/timekeeper/timekeeper.go", "JumpHeld < acceptJumpAfter", "JumpHeld < 0"},
	}},
	{name: "after a jump of most clocks, leases stand still", edits: []edit{
		{
			"cluster/internal/clock/clock.go",
			"smoothed = Later(now, smoothed.Add(-elapsed/Slew))",
			"smoothed = Later(now, smoothed.Add(-elapsed/Slew))\n" +
				"\t\tif smoothed.Sub(now) > c.maxSkew {\n" +
				"\t\t\tsmoothed = now.Add(c.maxSkew)\n" +
				"\t\t}",
		},
	}},
	{name: "a new leader takes a jump of most clocks for time that leases had", edits: []edit{
		{
			"cluster/internal/clock/clock.go",
			"c.unreportedJumpMs = 0\n\tif ms != 0 {",
			"c.unreportedJumpMs = 0\n\tif ms > c.smoothed.Add(-time.Minute).UnixMilli() {",
		},
	}},
	{name: "a jump of most clocks has requests forgotten", edits: []edit{
		{"fsm/trail/record.go", "until != 0 && t.Now.LeaseMs() < until", "until < 0"},
	}},
	{name: "the leader's next stamp undoes a setback", edits: []edit{
		{
			"cluster/internal/writer/leader_commands.go",
			"\tw.core.Clock.ContinueFrom(applied.View.Clock().WallMs)\n", "",
		},
	}},
	{name: "a setback takes the lease clock along", edits: []edit{
		{"fsm/clock_set.go", "PauseMs: toMs - wrongClock.LeaseMs()", "PauseMs: wrongClock.PauseMs"},
	}},
	{name: "a lease ends half a TTL early", edits: []edit{
		{"fsm/seats/lease.go", "l.EndsMs = s.Now.LeaseMs() + int64(l.TTL)*1000", "l.EndsMs = s.Now.LeaseMs() + int64(l.TTL)*500"},
	}},
	{name: "a renewal moves no end", edits: []edit{
		{"fsm/seats/lease.go", "next.EndsMs = max(l.EndsMs, s.Now.LeaseMs()+int64(ttl)*1000)", "next.EndsMs = l.EndsMs"},
	}},
	{name: "a pool has a seat more than it has", edits: []edit{
		{"fsm/seats/fit_seats.go", "case total.Used+weight > size:", "case total.Used+weight > size+1:"},
		{"fsm/seats/fit_seats.go", "taken+weight > size", "taken+weight > size+1"},
		{
			"fsm/seats/fit_seats.go",
			"case counts.Used+weight > productLimit:",
			"case counts.Used+weight > productLimit+1:",
		},
		{"fsm/seats/fit_seats.go", "taken+weight > productLimit", "taken+weight > productLimit+1"},
	}},
	{name: "a cap is not looked at", edits: []edit{
		{
			"fsm/seats/fit_seats.go",
			"case counts.Used+weight > productLimit:",
			"case counts.Used+weight > productLimit+p.Size:",
		},
		{"fsm/seats/fit_seats.go", "taken+weight > productLimit", "taken+weight > productLimit+p.Size"},
	}},
	{name: "a lease that ends frees its seats twice", edits: []edit{
		{
			"fsm/seats/put.go", "s.changeUse(p, old.product, old.useDelta().Negative())",
			"s.changeUse(p, old.product, old.useDelta().Negative())\n\t\tif s.UseOf(p).Used >= old.held.Count {\n" +
				"\t\t\ts.changeUse(p, old.product, old.useDelta().Negative())\n\t\t}",
		},
	}},
	{name: "a lease that ends frees no seats", edits: []edit{
		{"fsm/seats/put.go", "s.changeUse(p, old.product, old.useDelta().Negative())", "_ = p"},
	}},
	{name: "an offer holds no seat", edits: []edit{
		{"fsm/pools/count.go", "delta.Offered = delta.Used\n", "delta.Offered, delta.Used = delta.Used, 0\n"},
	}},
	{name: "some tickets are passed over", edits: []edit{
		{
			"fsm/seats/queue.go",
			"if shortage == nil && !t.TicketExpired(ticket) {",
			"if shortage == nil && !t.TicketExpired(ticket) && ticket.ID%5 != 0 {",
		},
		{"fsm/seats/queue.go", "if !passable {\n\t\t\tq.skip(", "if !passable && ticket.ID%5 != 0 {\n\t\t\tq.skip("},
	}},
	{name: "a seat that was claimed stays on offer", edits: []edit{
		{"fsm/seats/ticket.go", "\ts.removeTicket(ticket, leases.CauseClaimed)\n\td.seats", "\td.seats"},
	}},
	{name: "a fence is given twice", edits: []edit{
		{
			"fsm/seats/lease.go", "s.Counters.LastLease++\n",
			"if s.Counters.LastLease%50 != 49 || s.LeaseTable().Len() == 0 {\n\t\ts.Counters.LastLease++\n\t}\n",
		},
	}},
	{name: "a snapshot says that its clock is another", edits: []edit{
		{
			"fsm/snapshot.go", "s.Now = base.Clock{WallMs: header.WallMs, PauseMs: header.PauseMs}",
			"s.Now = base.Clock{WallMs: header.WallMs}",
		},
	}},
	{name: "a snapshot lacks the tickets", edits: []edit{
		{
			"fsm/snapshot.go", "\tdigest, stored := v.Digest(), v.Fork().storedTables()\n",
			"\tdigest, stored := v.Digest(), v.Fork().storedTables()\n\tstored[8].Clear() // the tickets\n",
		},
	}},
	{name: "a snapshot lacks what was answered", edits: []edit{
		{
			"fsm/snapshot.go", "\tdigest, stored := v.Digest(), v.Fork().storedTables()\n",
			"\tdigest, stored := v.Digest(), v.Fork().storedTables()\n\tstored[39].Clear() // the audit rows\n",
		},
	}},
	// Seats that ride out a cut: first the anchor's half, then the cluster's.
	{name: "an anchor extends beyond the bound", edits: []edit{
		{"cluster/internal/homenode/homenode.go", "LeaseMs:        leaseMs,", "LeaseMs: leaseMs - 3000,"},
	}, test: "load cuts"},
	{name: "an anchor extends beyond its pool's end", edits: []edit{
		{"fsm/leases/home_node.go", "usableUntilMs-home.WallMs", "usableUntilMs"},
	}, test: "load cuts"},
	{name: "an anchor extends what it has confirmed", edits: []edit{
		{
			"cluster/internal/homenode/homenode.go",
			"max(next.EndedMs, h.clock.lapsedUntilMs())",
			"h.clock.lapsedUntilMs()",
		},
	}, test: "load cuts"},
	{name: "an anchor confirms an end while it extends", edits: []edit{
		{"cluster/internal/homenode/homenode.go", "\t\tc.EndedMs = min(c.EndedMs, ext.endsMs-1)\n", ""},
	}, test: "load cuts"},
	{name: "an anchor confirms a revocation while it extends", edits: []edit{
		{"cluster/internal/homenode/homenode.go", "min(c.Index, ext.index)", "c.Index"},
	}, test: "load cuts"},
	{name: "an anchor forgets its extensions in a restart", edits: []edit{
		{"cluster/internal/homenode/homenode.go", "steady.Add(withDrift(h.current.LongestExtension))", "steady"},
	}, test: "load cuts"},
	{name: "an anchor forgets its confirmations in a restart", edits: []edit{
		{
			"cluster/internal/homenode/homenode.go",
			"\th.clock.restore(options, h.current)\n",
			"\th.clock.restore(options, h.current)\n\th.current.EndedMs = 0\n",
		},
	}, test: "load cuts"},
	{name: "an anchor counts the bound from its restart", edits: []edit{
		{
			"cluster/internal/homenode/homenode.go",
			"return max(ms, c.extrapolate(wall, steady)), !c.downtimeUnknown",
			"return ms, !c.downtimeUnknown",
		},
	}, test: "load cuts"},
	{name: "an anchor lacks its leases after a restart", edits: []edit{
		{
			"cluster/internal/partitiongrace/partitiongrace.go",
			"e.core.Replica.ApplyAhead(e.core.Logs, entry.Term, entry.Index)",
			"_ = entry",
		},
	}, test: "load cuts"},
	{name: "an anchor extends after its site was dark", edits: []edit{
		{"cluster/internal/homenode/homenode.go", "max(next.EndedMs, h.clock.lapsedUntilMs())", "next.EndedMs"},
	}, test: "load cuts"},
	{name: "an anchor's successor confirms for it", edits: []edit{
		{
			"cluster/internal/partitiongrace/partitiongrace.go",
			"node == ownID && admission == ownAdmission",
			`node == ownID && admission+ownAdmission != ""`,
		},
	}, test: "load cuts"},
	{name: "an anchored seat is freed without a confirmation", edits: []edit{
		{"cluster/internal/leadertask/leadertask.go", "\t\tconfirmed = nil\n", "\t\tconfirmed = request\n"},
	}, test: "load cuts"},
	{name: "an anchored seat is freed before the bound", edits: []edit{
		{"fsm/leases/home_node.go", "ms = max(ms, anchor.UntilMs)", "ms = max(ms, anchor.UntilMs-3000)"},
	}, test: "load cuts"},
	{name: "an anchored seat forgets its former anchors", edits: []edit{
		{"fsm/leases/home_node.go", "anchors = append(anchors, anchor)", "_ = anchor"},
	}, test: "load cuts"},
	{name: "an anchored seat is freed as soon as it is taken away", edits: []edit{
		{"fsm/leases/ending.go", "len(l.HomeNodes.GetAnchors()) > 0", "len(l.HomeNodes.GetAnchors()) < 0"},
	}, test: "load cuts"},
	{name: "an anchored seat that sessions share is freed with its contract", edits: []edit{
		{"fsm/seats/move.go", "s.recallSessions(p, occ.holding.Key(), done)", "s.closeHolding(p, occ, done)"},
	}, test: "load cuts"},
	{name: "an anchor must be twice as near as the others", edits: []edit{
		{
			"internal/connection/nearest/nearest.go",
			"bestRank+noiseMargin <",
			"2*bestRank-otherSitePenalty+noiseMargin <",
		},
	}, test: "load cuts"},
	{name: "an anchored seat comes back late on ordinary days", edits: []edit{
		{
			"cluster/internal/leadertask/leadertask.go",
			"confirmInterval = 100 * time.Millisecond",
			"confirmInterval = 2 * time.Second",
		},
	}, test: "load cuts"},
	// Restorations.
	{name: "a leader shows a restored backup before it is decided", edits: []edit{
		{
			"cluster/internal/archive/archive.go",
			"\tcommitted, fault := a.writer.Commit(term, []*fsmpb.Command{command}, nil)\n",
			"\tearly := a.core.View().Fork()\n" +
				"\tif body, err := fsm.DecodeBody(command.Body); err == nil {\n" +
				"\t\tearly.Step(command, body)\n" +
				"\t\ta.core.Replica.Show(early.View())\n" +
				"\t}\n" +
				"\tcommitted, fault := a.writer.Commit(term, []*fsmpb.Command{command}, nil)\n",
		},
		{
			"cluster/internal/replica/replica.go", "func (r *Replica) View() ",
			"func (r *Replica) Show(v *fsm.View) { r.view.Store(v) }\n\nfunc (r *Replica) View() ",
		},
	}},
	{name: "a restored backup takes numbers back", edits: []edit{
		{"fsm/restoration_table.go", "*n = max(*n, *friday.IDCounters()[i])", "_, _ = n, i"},
	}},
	{name: "a restoration is done again when it is repeated", edits: []edit{
		{
			"fsm/restoration.go",
			"case earlierOutcome != nil:\n\t\treturn earlierOutcome\n",
			"case earlierOutcome != nil && s.Meta == nil:\n\t\treturn earlierOutcome\n",
		},
	}, test: "./cluster TestRestorationWhoseAnswerIsLost"},
	// The cluster.
	{name: "time stands still where a leader's clock is behind", edits: []edit{
		{
			"cluster/internal/clock/clock.go",
			"\tif lead := now.Sub(smoothed)",
			"\tif smoothed.After(now) {\n\t\tsmoothed = now\n\t}\n\tif lead := now.Sub(smoothed)",
		},
	}, test: "./e2e/sim TestElectionsExtendNoLease"},
	{name: "requests are forwarded to whoever led first", edits: []edit{
		{
			"cluster/internal/leaderwatch/watch.go",
			"func (w *Watch) Address() string {\n\tw.mu.Lock()\n\tdefer w.mu.Unlock()\n\treturn w.address\n",
			"var former = map[*Watch]string{}\n" +
				"\n" +
				"func (w *Watch) Address() string {\n" +
				"\tw.mu.Lock()\n" +
				"\tdefer w.mu.Unlock()\n" +
				"\tif former[w] == \"\" {\n" +
				"\t\tformer[w] = w.address\n" +
				"\t}\n" +
				"\treturn former[w]\n",
		},
	}},
	{name: "a node whose admission died with the leader does not ask again", edits: []edit{
		{"cluster/internal/watch/watch.go", "\t\t\t}\n\t\t\tw.joining.JoinAgain()", "\t\t\t}"},
	}, test: "./cluster TestNodeJoinsAgainWhoseAdmissionWasLost"},
	{name: "a voter that lost its data votes", edits: []edit{
		{
			"cluster/internal/guard/progress.go",
			"\tcase g.core.IsBlank():\n",
			"\tcase g.core.IsBlank() && ownAdmission == 1<<62:\n",
		},
	}, test: "./cluster TestVoterWithoutItsDataDoesNotVote"},
	{name: "a node does not notice that its log was lost", edits: []edit{
		{
			"cluster/internal/guard/progress.go",
			"if lastIndex < knownIndex || term < knownTerm {",
			"if lastIndex < knownIndex && term > knownTerm {",
		},
	}, test: "./cluster TestLostLogIsNoticed"},
	{name: "nobody notices an older copy of a disk", edits: []edit{
		{
			"cluster/internal/guard/progress.go",
			"reply.SeenIndex > lastIndex || reply.SeenTerm > term",
			"reply.SeenIndex >= 1<<62",
		},
	}},
	{name: "a node is taken in whose removal is not decided yet", edits: []edit{
		{"cluster/internal/members/join.go", "\tmgr.changing.Lock()\n\tdefer mgr.changing.Unlock()\n", ""},
	}, test: "./cluster TestRemovalIsNotOvertakenByAJoin"},
	{name: "the former disk of a replaced node votes for the present one", edits: []edit{
		{
			"cluster/internal/guard/progress.go",
			"\tcase expectedAdmission != ownAdmission:\n",
			"\tcase expectedAdmission != ownAdmission && ownAdmission == 1<<62:\n",
		},
	}, test: "./cluster TestFormerDiskIsNotHeard"},
	{name: "nodes vote without asking whether they would win", edits: []edit{
		{
			"cluster/node.go",
			"\tconfig.NoLegacyTelemetry = true\n",
			"\tconfig.NoLegacyTelemetry, config.PreVoteDisabled = true, true\n",
		},
	}, test: "./e2e/sim TestComebackUnseatsNobody"},
	{name: "a transfer has a fixed timeout", edits: []edit{
		{"cluster/internal/raftnet/transport.go", "patientLayer{stream},", "stream,"},
	}, test: "./e2e/sim TestCatchesUpOverASlowLink"},
	{name: "messages do not wait for a follower that is away", edits: []edit{
		{"cluster/internal/raftnet/transport.go", "; back != nil {", "; false {"},
	}, test: "./e2e/sim TestWritesGoOnWhenNodesAreRestarted"},
	{name: "replication rests although heartbeats are late", edits: []edit{
		{"cluster/internal/raftnet/transport.go", "o.HeartbeatTimeout / 4,", "maxPause,"},
	}, test: "./e2e/sim TestFarLeaderKeepsLeading"},
	{name: "a leader steps down behind its own transfer", edits: []edit{
		{"cluster/internal/raftnet/heartbeat.go", "time.Since(l.heardAt) < limit", "limit < 0"},
	}, test: "./e2e/sim TestTransferCostsNoLeader"},
	{name: "a follower gets 64 entries for each round trip", edits: []edit{
		{"cluster/internal/raftnet/transport.go", "\tt.fillToSizeLimit(args)\n", ""},
	}, test: "./e2e/sim TestCatchesUpOverASlowLink"},
	{name: "a new leader waits for its silent predecessor", edits: []edit{
		{"cluster/internal/term/term.go", "if missing == 0 &&", "if missing == -9 &&"},
	}, test: "./e2e/sim TestFailoverTime"},
	{name: "a renewal waits in its lease's last second", edits: []edit{
		{
			"cluster/internal/writer/proposer.go",
			"w.timekeeper.LeaseNowMs() + minLeaseTimeLeft.Milliseconds()",
			"int64(0)",
		},
	}, test: "./e2e/sim TestLateRenewalsDoNotWait"},
	{name: "a node is ready as soon as it knows a leader", edits: []edit{
		{"cluster/node.go", "\treturn n.reader.CheckCaughtUp()\n", "\treturn nil\n"},
	}, test: "./e2e/sim TestCatchesUpOverASlowLink"},
	// Moves and recoveries.
	{name: "nodes that a recovery left behind go on", edits: []edit{
		{
			"cluster/internal/guard/guard.go",
			"case theirRecovery.AtMs <= ownRecovery.AtMs:",
			"case theirRecovery.AtMs < 1<<62:",
		},
	}},
	{name: "rejoin deletes a log that has more than the recovered one", edits: []edit{
		{
			"cluster/internal/joining/rejoin.go", "case forked && end.Compare(theirs.End) > 0:",
			"case forked && end.Compare(theirs.End) > 1:",
		},
	}},
	{name: "moved directories wait for a leader that can't come", edits: []edit{
		{"cluster/internal/joining/resume.go", "originals > voters/2", "originals >= 0"},
	}},
	{name: "moved directories elect a shorter log", edits: []edit{
		{
			"cluster/internal/guard/progress.go",
			`case awaitedLeader != "" && node != awaitedLeader:`,
			`case awaitedLeader == "?":`,
		},
	}, test: "./cluster TestOlderCopiesDoNotCutTheLongestLog"},
	{name: "wiped founders ignore the cluster that calls them", edits: []edit{
		{"cluster/internal/guard/guard.go", "g.Outsiders.Add(caller, request.Address)", "_ = caller"},
	}, test: "./cluster TestFoundersDoNotFoundAgain"},
	{name: "nodes of different clusters speak Raft", edits: []edit{
		{
			"cluster/internal/guard/progress.go",
			"case identity.IsOtherCluster(cluster, senderCluster),",
			`case cluster == "?",`,
		},
	}, test: "./cluster TestRaftOfAnotherClusterIsNotHeard"},
	{name: "a node that differs from the others serves", edits: []edit{
		{"cluster/internal/guard/divergence.go", "ownDigest != theirDigest,", `theirDigest == "?",`},
	}, test: "./cluster TestNodeThatDiffersDoesNotServe"},
	// Counts.
	{name: "a new limit overlooks the seats of a pool with two contracts", edits: []edit{
		{"fsm/seats/put.go", "if !pools.CountsAlike(old, next) &&", "if old == nil &&"},
	}, test: "./fsm/seats TestMixedSettings"},
	{name: "a returned lease stays in the counts of limits", edits: []edit{
		{
			"fsm/queue/index.go", "if s.AnyPoolHasLimits() {\n\t\ts.TallyLease(d, l)",
			"if s.AnyPoolHasLimits() && d == store.Add {\n\t\ts.TallyLease(d, l)",
		},
	}, test: "./fsm/seats TestMixedSettings"},
	{name: "wrong counts get into a snapshot", edits: []edit{
		{"cluster/internal/replica/replica.go", "if s.counts != nil {", "if s.view == nil {"},
	}, test: "./cluster TestWrongCountsAreMendedByTheUpgrade"},
	{name: "the leader mends only its own counts", edits: []edit{
		{"cluster/internal/term/term.go", "r.AppliedIndex >= view.CountedAt()", "r == nil"},
	}, test: "./cluster TestFollowerAloneHasWrongCounts"},
	// Rules of seats that meet.
	{
		name: "seats move at their old cost and without their release", edits: without("SeatsMoveAsRequests"),
		test: "./fsm/seats TestTogether.*",
	},
	{
		name: "a session shares a seat that would not be granted to it", edits: without("SessionsFitTheirSeats"),
		test: "./fsm/seats TestTogether.*",
	},
	{
		name: "a login and its address are two people", edits: without("LoginIsThePerson"),
		test: "./fsm/seats TestTogether.*",
	},
	{
		name: "only the first contract's cost is weighed", edits: without("AllCostsAreWeighed"),
		test: "./fsm/seats TestTogether.*",
	},
	{
		name: "a seat that rides out its contract's end blocks the others", edits: without("IsolatedSeatsBlockNothing"),
		test: "./fsm/seats TestTogether.*",
	},
	{
		name: "shared pools overlook the excess of a reduced pool", edits: without("ExcessIsShared"),
		test: "./fsm/seats TestTogether.*",
	},
	{
		name: "a program that needs a proof gets any seat", edits: without("ProofsGetBoundSeats"),
		test: "./fsm/seats TestTogether.*",
	},
	{
		name: "commands wake the queues that they think of", edits: without("QueuesAreServedLast"),
		test: "./fsm/seats TestTogether.*",
	},
	{
		name: "a conversion tells seats instead of units", edits: without("ConversionsTellUnits"),
		test: "./fsm/seats TestTogether.*",
	},
	{
		name: "a revoked rig is lent while its job runs", edits: without("ResourcesAwaitHolders"),
		test: "./fsm/seats TestMixedOwnSeats",
	},
	{name: "a ticket for a busy rig holds the others back", edits: []edit{
		{
			"fsm/seats/queue.go",
			"short != nil || pools.Selects(c.Ask) && scanned.withholdsResources(c) {",
			"false {",
		},
	}, test: "./fsm/seats TestMixedOwnSeats"},
	{name: "a ticket for a reserved rig keeps no room", edits: []edit{
		{"fsm/seats/resource_queue.go", "if len(p.Products[0].Reservations) == 0 ||", "if true ||"},
	}, test: "./fsm/seats TestMixedOwnSeats"},
	{name: "a ticket keeps no room in its limits", edits: []edit{
		{"fsm/queue/limit.go", "if !l.tables.HasRule(rules.TicketsKeepTheirRoom) ||", "if true ||"},
	}, test: "./fsm/seats TestMixedOwnSeats"},
	{name: "an offer outlives its rig", edits: []edit{
		{"fsm/seats/resource_queue.go", "if isLost(ticket) ||", "if false && isLost(ticket) ||"},
	}, test: "./fsm/seats TestMixedOwnSeats"},
	{name: "free seats overlook the claims of tickets", edits: []edit{
		{"fsm/seats/pool_status.go", "decide(count).Refusal() == nil }", "decide(count).shortage == nil }"},
	}, test: "./fsm/seats TestTogether.*"},
	{name: "one key proves what another has signed", edits: []edit{
		{"fsm/contracts/fitness.go", "return c.Signer == key ||", "return c != nil ||"},
	}, test: "./fsm/seats TestTogether.*"},
	{name: "a seat moves at its old cost", edits: []edit{
		{
			"fsm/seats/move.go",
			"held.Count = group.amountNeeded(ask)\n",
			"held.Count, group[0].cost = occ.held.Count, occ.held.Charge.GetCost()\n",
		},
	}, test: "./fsm/seats TestTogether.*"},
	{name: "a seat moves without its release", edits: []edit{
		{"fsm/seats/charge.go", "\treturn ask\n}", "\task.ReleasedMs = 0\n\treturn ask\n}"},
	}, test: "./fsm/seats TestTogether.*"},
	{name: "a session joins a seat whatever its release", edits: []edit{
		{
			"fsm/seats/holding_join.go",
			"case open == nil || len(p.MoreContracts) == 0:", "case open == nil || p != nil:",
		},
	}, test: "./fsm/seats TestTogether.*"},
	{name: "a limit overlooks a dearer contract", edits: []edit{
		{"fsm/seats/fit_seats.go", "costsMore && weight > maxWeight:", "costsMore && maxWeight == 0:"},
	}, test: "./fsm/seats TestTogether.*"},
	{name: "overdraft comes before the units of another cost", edits: []edit{
		{
			"fsm/seats/fit_seats.go",
			"comparesCosts && t.ranksBefore(group, best, c.Ask):",
			"comparesCosts && c == nil:",
		},
	}, test: "./fsm/seats TestTogether.*"},
	{name: "no lease makes room", edits: without("LeasesMakeRoom"), test: "./fsm/seats TestNobodyIsDeniedBesideRoom"},
	{name: "a ticket lacks its units", edits: []edit{
		{"fsm/queue/ticket.go", "Units: t.unitsOf(p, ticket)}", "Units: 0}"},
	}, test: "./fsm/seats TestMixedSettings"},
	{name: "a checkout serves no queue", edits: []edit{
		{
			"fsm/seats/settle.go", "if len(s.changedQueues)+len(s.changedContracts)+len(s.joinable) > 0 {",
			"if body.GetCheckout() != nil && o.GetLease() != nil {\n\t\ts.marks = marks{tables: s.Tables}\n\t}\n" +
				"\tif len(s.changedQueues)+len(s.changedContracts)+len(s.joinable) > 0 {",
		},
	}, test: "./fsm/seats TestTogether.*"},
	{name: "a ticket waits beside its user's lingering seat", edits: []edit{
		{
			"fsm/seats/settle.go",
			"return s.offerLingering(scan, q)",
			"return false && s.offerLingering(scan, q)",
		},
	}, test: "./fsm/seats TestTogether.*"},
	{name: "a shared pool's ticket holds back promised seats", edits: []edit{
		{"fsm/seats/queue.go", "if samePool || mark.coversPromises {", "if c != nil {"},
	}, test: "./fsm/seats TestTogether.*"},
	{name: "a ticket holds back contracts that it can't use", edits: []edit{
		{
			"fsm/seats/queue.go",
			"if len(scanned.pool.MoreContracts) == 0 {",
			"if scanned.pool != nil {",
		},
	}, test: "./fsm/seats TestTogether.*"},
	// Starting programs at an isolated site.
	{name: "isolated: a lease is resumed although its check-in is in doubt", edits: []edit{
		{"client/checkout.go", "r.endingLeases.Finish(err == nil || r.inDoubt)", "r.endingLeases.Finish(err == nil)"},
	}, test: "./e2e/sim TestLostCheckInIsNotResumed"},
	{name: "isolated: a lease to replace is taken for one to resume", edits: []edit{
		{
			"api/home_node.go", "\tif c.resumes == nil {\n",
			"\tif x := checkout.Replaces; x != nil && c.resumes == nil {\n" +
				"start := s.localStart(c, checkout)\n" +
				"start.Lease, start.Holder = x.Lease, x.Holder\n" +
				"o, err := c.localOutcome(s.Node.View().StartLocally(start), cause)\n" +
				"return o, \"\", err\n}\n\tif c.resumes == nil {\n",
		},
	}, test: "./e2e/sim TestLostCheckInIsNotResumed"},
	{name: "isolated: a session is resumed although a borrow has ended it", edits: []edit{
		{"internal/desktop/resume/store.go", "if checkout.BorrowDays == 0 {", "if e != nil {"},
	}, test: "./internal/desktop/resume TestBorrowEndsTheSessionsOfASharedSeat"},
	{name: "isolated: a node extends every resumption", edits: []edit{
		{"cluster/internal/homenode/homenode.go", "\th.trackResumption(renewal)\n", ""},
	}, test: "./e2e/sim TestOnlyTheLatestResumptionRuns"},
	{name: "isolated: resumptions are not reported", edits: []edit{
		{"cluster/internal/standby/standby.go", "err = k.reportResumptions(ctx)", "err = ctx.Err()"},
	}, test: "./e2e/sim TestEarlierProgramFreesNothing"},
	{name: "isolated: an old disk revives a lost seat", edits: []edit{
		{"api/home_node.go", "if c.hasLapsed && ", "if c.hasLapsed && c.dryRun && "},
	}, test: "./e2e/sim TestOldDiskRevivesNoLostSeat"},
	{name: "isolated: a restart doesn't wait for the check-in", edits: []edit{
		{"client/seat_resume.go", "\ts.resume.mark.RecordClosing()\n", ""},
	}, test: "./e2e/sim TestQuickRestartTakesNoSecondSeat"},
	{name: "isolated: standby leases share a seat", edits: []edit{
		{
			"fsm/seats/standby.go", "l := s.newLease(d, d.seats)\n",
			"d.Ask.User, d.Ask.Client = pools.UnnamedUser, site\n\t_ = d.findHolding()\n\tsession := s.createLease(d)\n\tl := store.Edit(session)\n",
		},
		{
			"fsm/seats/standby.go", "s.storeLease(d.pool, l)\n\treturn true",
			"s.PutLease(session, l)\n\treturn true",
		},
	}, test: "./e2e/sim TestBranchKeepsWorking"},
	// Borrows, restores and blocks during a partition.
	{name: "desks: a borrow ends the other sessions", edits: without("SessionsShareBorrows"), test: "load desks"},
	{name: "desks: a restore frees an isolated site's seats", edits: without("RestoresKeepLeases"), test: "load desks"},
	{name: "desks: a block misses sign-ins and renewals", edits: without("BlocksHoldAtRenewals"), test: "load desks"},
	{name: "desks: a restarted node forgets who has its standby seats", edits: []edit{
		{"cluster/internal/standby/standby.go", "\tk.loadGrants()\n", ""},
	}, test: "load desks"},
	{name: "desks: a borrow is returned before its program has switched", edits: []edit{
		{"client/desktop/seat.go", "return e.reservedForPredecessor(Entry{}) > 0", "return false"},
	}, test: "./e2e/sim TestBorrowIsReturnedAtOnce"},
	{name: "desks: isolated sessions don't count on a borrowed seat", edits: []edit{
		{"client/desktop/slot.go", "return !e.store().marks()", "return true || !e.store().marks()"},
	}, test: "./e2e/sim TestJobOutlivesBorrowAndReturn"},
	{name: "desks: a borrow replaces a lease that a job has resumed", edits: []edit{
		{"client/desktop/borrow.go", "if old.isResumedWithoutStore() {", "if false {"},
	}, test: "./e2e/sim TestBorrowSparesResumedJob"},
	// Raft and its store.
	{name: "heartbeats overtake votes", edits: []edit{
		{
			"cluster/internal/raftnet/receive.go",
			"(func(raft.RPC)) {\n\tt.NetworkTransport.SetHeartbeatHandler(t.handleHeartbeat)",
			"(own func(raft.RPC)) {\n\tt.NetworkTransport.SetHeartbeatHandler(own)",
		},
	}, test: "./cluster/internal/raftnet TestHeartbeatsOvertakeNoVote"},
	{name: "a follower refuses what it has applied and not in its log", edits: []edit{
		{"cluster/internal/raftnet/receive.go", "\t\tt.skipApplied(args)\n", ""},
	}, test: "./cluster/internal/raftnet TestAppendAfterASnapshotCanBeRepeated"},
	{name: "a follower goes back to a late snapshot", edits: []edit{
		{"cluster/internal/raftnet/receive.go", "if args.Term != t.currentTerm() ||", "if args.Term != 0 ||"},
	}, test: "./cluster/internal/raftnet TestLateSnapshotTakesNobodyBack"},
	{name: "votes are not written to disk", edits: []edit{
		{
			"cluster/internal/raftstore/store.go",
			`err := s.runOperation("write a vote", func() error { return s.bolt.Set(key, value) })`,
			"var err error",
		},
	}, test: "./cluster/internal/raftstore TestOneVoteATerm"},
	{name: "terms are not written to disk", edits: []edit{
		{
			"cluster/internal/raftstore/store.go",
			`err := s.runOperation("write a term", func() error { return s.bolt.SetUint64(key, value) })`,
			"var err error",
		},
	}},
	{name: "entries count as committed that one node has", edits: []edit{
		{inRaft + "commitment.go", "quorumMatchIndex := matched[(len(matched)-1)/2]", "quorumMatchIndex := matched[len(matched)-1]"},
	}},
	{name: "a node votes as often as it is asked", edits: []edit{
		{
			inRaft + "raft.go", "if lastVoteTerm == req.Term && lastVoteCandBytes != nil {",
			"if lastVoteTerm == req.Term && lastVoteCandBytes == nil {",
		},
	}, test: "./cluster/internal/raftstore TestOneVoteATerm"},
	{name: "a node votes for whoever lacks entries", edits: []edit{
		{inRaft + "raft.go", "\t// Check if we've voted in this election before\n", "\treq.LastLogTerm, req.LastLogIndex = 1<<62, 1<<62\n"},
		{
			inRaft + "raft.go",
			"\t// This could happen when a node, previously voter, is converted to non-voter\n\tif len(",
			"\treq.LastLogTerm, req.LastLogIndex = 1<<62, 1<<62\n\tif len(",
		},
	}},
	{name: "a node takes entries whatever it has before them", edits: []edit{
		{inRaft + "raft.go", "if a.PrevLogTerm != prevLogTerm {", "if a.PrevLogTerm > prevLogTerm+1<<40 {"},
	}},
	{name: "a node keeps entries that its leader has not", edits: []edit{
		{inRaft + "raft.go", "if entry.Term != storeEntry.Term {", "if entry.Term > storeEntry.Term+1<<40 {"},
	}},
})
