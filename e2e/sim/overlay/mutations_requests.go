package main

// commits takes a condition out of the rule by which a follower commits an entry.
func commits(what, old, replacement, test string) mutation {
	const dir = "cluster/internal/raftnet"
	edits := []edit{{dir + "/commit.go", old, replacement}}
	return mutation{name: "a follower commits " + what, edits: edits, test: "./" + dir + " " + test}
}

const commitModel = "TestNoLeaderLacksWhatAFollowerHasConfirmed"

// requestMutations break the way of a read or a write through the cluster.
var requestMutations = []mutation{
	// Reads.
	{name: "a leader that is cut off answers reads", edits: []edit{
		{
			"cluster/internal/reader/reader.go", "if missing <= 0 {\n\t\treturn nil",
			"if missing <= 0 || ctx != nil {\n\t\treturn nil",
		},
	}},
	{name: "a read waits for no index", edits: []edit{
		{"cluster/internal/reader/reader.go", "rd.core.LastCommand(rd.core.Raft.LastIndex())", "uint64(0)"},
	}},
	{name: "a read waits only for the leader's commit index", edits: []edit{
		{"cluster/internal/reader/reader.go", "(rd.core.Raft.LastIndex())", "(rd.core.Raft.CommitIndex())"},
	}, test: "load far"},
	{name: "a follower asks no leader for a read", edits: []edit{
		{
			"cluster/internal/reader/reader.go", "address := rd.core.Leader.Address()\n",
			"if view := rd.core.View(); view != nil {\n\t\treturn view.Index(), nil\n\t}\n\taddress := rd.core.Leader.Address()\n",
		},
	}},
	{name: "a read is answered one entry early", edits: []edit{
		{
			"cluster/internal/replica/replica.go",
			"if v := r.view.Load(); v.Index() >= index {\n\t\treturn v, nil\n\t}\n\tdone :=",
			"if v := r.view.Load(); v.Index()+1 >= index {\n\t\treturn v, nil\n\t}\n\tdone :=",
		},
	}},
	// Writes.
	{name: "a request is carried out again when it is repeated", edits: []edit{
		{
			"fsm/apply.go", "if outcome != nil && !idReused {\n\t\treturn outcome\n\t}",
			"if !idReused {\n\t\toutcome = nil\n\t}",
		},
	}},
	{name: "outcomes are forgotten after a moment", edits: []edit{
		{
			"fsm/trail/record.go", "return t.Now.WallMs - int64(t.Meta.Settings.RequestTTL)*1000",
			"return t.Now.WallMs - min(int64(t.Meta.Settings.RequestTTL)*1000, 500)",
		},
	}},
	{name: "an entry's outcomes go to each other's callers", edits: []edit{
		{
			"cluster/internal/writer/proposer.go",
			"p.done <- answer{outcome: applied.Outcomes[i]}",
			"p.done <- answer{outcome: applied.Outcomes[len(applied.Outcomes)-1-i]}",
		},
	}},
	{name: "an entry is not waited for", edits: []edit{
		{
			"cluster/internal/writer/proposer.go",
			"applied, err := replica.AppliedOf(future)\n",
			"applied, err := &replica.Applied{Outcomes: make([]*fsmpb.Outcome, len(entry.Commands))}, error(nil)\n" +
				"\tfor i := range applied.Outcomes {\n" +
				"\t\tapplied.Outcomes[i] = &fsmpb.Outcome{Index: w.core.View().Index()}\n" +
				"\t}\n",
		},
	}},
	commits("a rejected append", "a.accepted && ", "", commitModel),
	commits("an earlier term's entry", "a.last.Term == a.term && ", "", commitModel),
	commits("a term's first entry", "a.last.Type == raft.LogCommand && ", "", commitModel),
	commits("without a quorum", "copies > voters/2", "copies > 1", commitModel),
	commits("with a non-voter's copy", "continue\n", "voters--\n", commitModel),
	commits("before the upgrade", " || !t.options.MayCommit()", "", "TestFollowerCommitsWhatItHasStored"),
	{name: "a follower takes another attempt's outcome", edits: []edit{{
		"cluster/internal/writer/attempts.go", "w.attempts.answer(c.Attempt, answer{outcome: outcomes[i]})",
		"for n, p := range w.attempts.waiting {\nif p.command.RequestId == c.RequestId {\n" +
			"w.attempts.answer(n, answer{outcome: outcomes[i]})\n}\n}",
	}}, test: "./e2e/sim TestRetryDoesNotGetTheFirstAttemptsOutcome"},
	{name: "a leader checks rights by what it has applied", edits: []edit{
		{"cluster/internal/rights/rights.go", "c.changes.Load() == 0 &&", "c.changes.Load() >= 0 &&"},
	}, test: "./e2e/sim TestLeaderMissesNoConfirmedWrite"},
}
