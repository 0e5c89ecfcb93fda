// Package raftnet carries the messages of hashicorp/raft v1.7.3, and adjusts them. It knows nothing of licet's state.
// This list has each adjustment, with its reason and its test. Check them all when you upgrade Raft.
//
// For safety:
//   - SetHeartbeatHandler sends heartbeats through Raft's main loop, because one could overtake a vote (#695).
//     TestHeartbeatsOvertakeNoVote.
//   - skipAppliedSnapshot drops a late snapshot, to which Raft would go back. TestLateSnapshotTakesNobodyBack.
//   - applyLogInsteadOf drops a snapshot that the log covers, because Raft would forget later changes of members.
//     TestFollowerCommitsWhatItHasStored.
//
// So that replication and elections don't get stuck:
//   - skipApplied shortens a repeated append, which Raft would reject for ever. TestAppendAfterASnapshotCanBeRepeated.
//   - errPipelineFull ends a pipeline whose answers nobody reads (#612). TestRejectedAppendsDoNotEndReplication.
//   - absences holds messages until a follower is back, because Raft would back off for ten seconds.
//     TestWritesGoOnWhenNodesAreRestarted.
//   - candidateID lets a voter vote for a member that it has missed. TestVotesForMembersThatItMissed.
//   - Abstain keeps a stalled node from being elected again. TestStalledLeaderIsReplaced.
//
// For long and slow lines:
//   - commitOnceStored commits what the leader and this follower have both stored, which saves a round trip.
//     TestNoLeaderLacksWhatAFollowerHasConfirmed.
//   - NoteCommitted otherwise takes the commit from the leader's reply to a write, which saves 10 to 20 ms.
//     TestFollowerAppliesOnlyTheEntryThatIsKnownToBeCommitted.
//   - trimToSizeLimit and fillToSizeLimit size messages by their bytes, and patientConn their deadlines, so that a
//     follower catches up at the speed of its line. TestCatchesUpOverASlowLink.
//   - heartbeat answers for a follower whose line is full, so that the leader stays. TestTransferCostsNoLeader.
//   - receiveSnapshot reads a snapshot outside the main loop, which must still vote. TestVotesWhileASnapshotArrives.
//
// For short failovers:
//   - silentLeader lets a follower vote before its own timer fires. TestVotesOnceTheLeaderIsSilent.
//   - PrepareElections and OpenSpareConnection shake hands in advance. TestFailoverTime.
//   - skipDeadConnections repeats a vote request that met a connection from before a restart. TestSkipsDeadConnections.
//   - yieldToRival avoids a split vote. TestOneOfTwoEqualCandidatesYields.
//   - addFirstEntry saves a new leader a round trip. TestFirstAppendWaitsForItsEntry.
//   - ElectIfAlone spares a single node the timeout. TestOnlyNodeWaitsForNoLeaderAfterRestart.
//
// For slow disks:
//   - handleHeartbeat answers at once, so that a follower's write costs no leader. TestHeartbeatsOvertakeNoVote.
//   - patience and isStoringOwnVote let an election wait for votes that are being written. TestSlowVotersElectALeader.
//   - delaysElection drops a lost leader's backlog. TestSlowFollowerDropsTheBacklogOfALostLeader.
//   - SendBatchesTo leaves the pipeline, whose messages are written one by one. TestSlowFollowerKeepsUp.
//
// For idle clusters:
//   - recordAttempt skips repeated commit updates. TestNoticesThatSayNothingNew.
//   - idleState pauses replication, which would wake every 10 ms. TestRest.
//
// NewLogger filters Raft's log, which otherwise reports every retry as an error.
package raftnet
