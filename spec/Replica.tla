------------------------------ MODULE Replica ------------------------------
(***************************************************************************)
(* One replica, as in src/consensus/paxos. Each handler is a function from *)
(* the replica's state `s` and an event to its next state. A handler that  *)
(* ignores its message returns `s`.                                        *)
(*                                                                         *)
(* A message carries its sender's log from slot 1 on. The real one carries *)
(* only a suffix, and chain values stand for the slots before it.          *)
(***************************************************************************)
EXTENDS Rules

\* Brokers whose writes are durable at once. This only keeps a model small: in the real system there are none.
CONSTANT InstantDisks

-----------------------------------------------------------------------------
(* Replica state (docs/explanation/protocol.md#replica-state) *)

\* The durable state of a new replica. A founder starts in the first configuration, any other replica as a learner.
Empty(broker, minConfiguration) ==
  [ promised         |-> NoBallot,
    acceptedBallot   |-> NoBallot,
    configuration    |-> IF minConfiguration = 0 /\ broker \in BrokersOf(FirstVoters)
                         THEN FirstConfiguration ELSE NoConfiguration,
    minConfiguration |-> minConfiguration,
    logStart         |-> 1,
    log              |-> <<>>, \* Includes the trimmed entries. The code keeps only their chain value.
    known            |-> 0 ]   \* The log is chosen up to here (H5).

\* A process that has just read `disk`, and has applied the entries up to `commit`.
Started(store, objectors, disk, commit) ==
  [ broker           |-> BrokerOf(store),
    store            |-> store,
    objectors        |-> objectors, \* The brokers that know that this store has lost writes.

    \* Memory. The handlers act on these fields, although the disk may not have them yet.
    promised         |-> disk.promised,
    acceptedBallot   |-> disk.acceptedBallot,
    configuration    |-> disk.configuration,
    minConfiguration |-> disk.minConfiguration,
    logStart         |-> disk.logStart,
    log              |-> disk.log,
    known            |-> commit,    \* Above the commit index only if damage holds that back.
    commit           |-> commit,
    damaged          |-> {},        \* The unreadable slots above the commit index.
    role             |-> "follower",
    \* The state machine is the sequence of the entries that it has applied.
    machine          |-> IF Mutant = "forgotten-rows" THEN <<>> ELSE Take(disk.log, commit),

    pending          |-> <<>>,      \* The persists that are not durable yet, each with the messages that wait for it.
    disk             |-> disk,
    outbox           |-> {} ]       \* The messages that leave in this step.

Committed(s) == Take(s.log, s.commit)
EndsWithStopSign(s) == Len(s.log) > s.commit /\ Len(s.log) \notin s.damaged /\ IsStopSign(s.log[Len(s.log)])

\* docs/explanation/protocol-disks.md#may-this-replica-vote
IsVoter(s) == VotesIn(s) /\ MayVote(s) /\ \E voter \in s.configuration.voters : IsVoteOf(voter, s)

\* A failed assertion stops the broker (docs/explanation/guarantees.md#checks-at-run-time).
Halt(s) == [s EXCEPT !.role = "halted"]

-----------------------------------------------------------------------------
(* Effects (docs/explanation/protocol.md#effects) *)

\* H5. A restart must not find a stop-sign chosen under the old configuration.
StoredKnown(s) ==
  IF Mutant = "overstated-known" THEN Len(s.log)
  ELSE IF s.known = Len(s.log) /\ EndsWithStopSign(s) THEN s.known - 1
  ELSE s.known

\* The contents of the disk once all pending persists are durable.
Written(s) == IF s.pending = <<>> THEN s.disk ELSE s.pending[Len(s.pending)].state

\* H1: each persist is atomic, so it is modelled as the whole state that the disk has afterwards.
Persist(s) ==
  LET keepsTail == Mutant = "state-keeps-tail" /\ IsPrefix(s.log, Written(s).log)
      state == [ promised |-> s.promised, acceptedBallot |-> s.acceptedBallot,
                 configuration |-> s.configuration, minConfiguration |-> s.minConfiguration,
                 logStart |-> s.logStart, log |-> IF keepsTail THEN Written(s).log ELSE s.log,
                 known |-> StoredKnown(s) ]
  IN IF s.broker \in InstantDisks THEN [s EXCEPT !.disk = state]
     ELSE [s EXCEPT !.pending = Append(@, [state |-> state, waiting |-> {}])]

\* The store also records which entries are applied, but only behind the persists that precede this.
NoteKnown(s) ==
  IF s.pending = <<>> THEN [s EXCEPT !.disk.known = Max(@, StoredKnown(s))]
  ELSE [s EXCEPT !.pending[Len(s.pending)].state.known = Max(@, StoredKnown(s))]

SendNow(s, m) == [s EXCEPT !.outbox = @ \cup {m}]

\* H2
Send(s, m) ==
  IF s.pending = <<>> \/ ~SendAfter(m) THEN SendNow(s, m)
  ELSE [s EXCEPT !.pending[Len(s.pending)].waiting = @ \cup {m}]

\* H1, H2 and H4: the oldest persist becomes durable, and the messages that waited for it leave.
OnPersisted(s) ==
  [s EXCEPT !.disk = IF Mutant = "skipped-fsync" THEN @ ELSE Head(s.pending).state,
            !.outbox = Head(s.pending).waiting,
            !.pending = Tail(@)]

\* Replaces the entries above `keep` with those of `log`.
Replace(s, keep, log) ==
  [s EXCEPT !.log = Take(@, keep) \o Above(log, keep),
            !.known = Min(@, keep),
            !.damaged = {slot \in @ : slot <= keep}]

-----------------------------------------------------------------------------
(* Commit, and the activation of a configuration (docs/explanation/protocol-leaders.md#reconfiguration) *)

\* All replicas hold the same log up to the stop-sign, so they all start from the same ballot.
Enter(s, configuration) ==
  [s EXCEPT !.configuration = configuration,
            !.promised = Ballot(configuration.number, 0, 0),
            !.acceptedBallot = Ballot(configuration.number, 0, 0),
            !.role = "follower"]

\* Former voters take a SyncRequest from beyond the stop-sign as proof that its sender has the new configuration.
SyncRequest(s) == [kind |-> "SyncRequest", from |-> s.broker, commit |-> s.commit]

\* activation.ts: one persist stores the configuration and ends the log at the stop-sign.
Activate(s, configuration) ==
  LET notified == IF s.role # "leader" THEN s
                  ELSE SendNow(s, [kind |-> "Learn", ballot |-> s.promised, commit |-> s.commit])
  IN Send(Persist(Replace(Enter(notified, configuration), s.commit, <<>>)), SyncRequest(s))

Unreadable == Entry(NoBallot, 0, {})
Read(s, from, to) ==
  IF s.damaged = {} THEN SubSeq(s.log, from, to)
  ELSE [i \in 1..(to + 1 - from) |-> IF from + i - 1 \in s.damaged THEN Unreadable ELSE s.log[from + i - 1]]

\* learner.ts: commits and applies the entries up to `upTo`.
LearnChosen(s, upTo) ==
  IF upTo <= s.commit THEN s
  ELSE LET reached == Committable(s, upTo)
           next == [s EXCEPT !.known = Max(@, upTo),
                             !.commit = reached,
                             !.machine = @ \o Read(s, s.commit + 1, reached)]
       IN IF reached > s.configuration.fromSlot /\ IsStopSign(s.log[reached])
          THEN Activate(next, StartedBy(s.log, reached))
          ELSE NoteKnown(next)

-----------------------------------------------------------------------------
(* Prepare (docs/explanation/protocol.md#prepare) *)

\* config-gate.ts: the ballot belongs to another voter of this replica's configuration.
IsOurs(s, ballot) ==
  /\ ConfigurationOf(ballot) = s.configuration.number
  /\ OwnerOf(ballot) \in BrokersOf(s.configuration.voters) \ {s.broker}
  /\ IsVoter(s)

MayCampaign(s, ballot) ==
  /\ OwnerOf(ballot) = s.broker /\ ballot > s.promised /\ ConfigurationOf(ballot) = s.configuration.number
  /\ IsVoter(s) /\ s.damaged = {} /\ s.commit >= s.configuration.fromSlot

\* Phase 1a
OnCampaign(s, ballot) ==
  Send(Persist([s EXCEPT !.promised = ballot, !.role = "candidate"]), [kind |-> "Prepare", ballot |-> ballot])

\* Phase 1b. A Nack, and a promise that is `nonVoting` or `tooFar`, count for nothing and are left out.
OnPrepare(s, m) ==
  IF ~IsOurs(s, m.ballot) \/ m.ballot < s.promised THEN s
  ELSE LET next == IF m.ballot = s.promised THEN s
                   ELSE Persist([s EXCEPT !.promised = m.ballot, !.role = "follower"])
       IN IF Promisable(s) = {} THEN next
          ELSE Send(next, [kind |-> "Promise", from |-> s.broker, ballot |-> m.ballot,
                           acceptedBallot |-> s.acceptedBallot, log |-> CHOOSE log \in Promisable(s) : TRUE])

\* The candidate's own log competes with those of the promises. Its own promise counts once it is durable.
OwnPromise(s) ==
  [kind |-> "Promise", from |-> s.broker, ballot |-> s.promised, acceptedBallot |-> s.acceptedBallot, log |-> s.log]
IsBestOfQuorum(s, best, promises) ==
  /\ s.disk.promised = s.promised \/ Mutant = "early-own-vote" \/ Mutant = "skipped-fsync"
  /\ best = OwnPromise(s) \/ HoldsMore(best, s)
  /\ LET voters == {s.broker} \cup {p.from : p \in {q \in promises : ~HoldsMore(q, best)}}
     IN Cardinality(voters \cap BrokersOf(s.configuration.voters)) >= Quorum(s.configuration.voters)

\* Phase 2b. It is not sent if the same message has ended the configuration.
SendAccepted(s, ballot, lastSlot) ==
  IF s.acceptedBallot # ballot \/ ~MayAcknowledge(s) THEN s
  ELSE Send(s, [kind |-> "Accepted", from |-> s.broker, ballot |-> ballot,
                lastSlot |-> IF Mutant = "overstated-accepted" THEN Len(s.log) ELSE lastSlot])

\* campaign.ts: adopts the best log and the new ballot in one persist. If the best log contradicts an entry that the
\* candidate knows to be chosen, a higher ballot has chosen it since the promises were made, and the candidate gives up.
OnElected(s, best) ==
  LET keep == IF best.acceptedBallot = s.acceptedBallot THEN Len(s.log) ELSE s.commit
      next == [Replace(s, keep, best.log) EXCEPT !.acceptedBallot = s.promised, !.role = "leader"]
  IN IF Len(best.log) > keep /\ ~Agree(s.log, best.log, keep) THEN [s EXCEPT !.role = "follower"]
     ELSE SendAccepted(Persist(next), s.promised, Len(next.log))

-----------------------------------------------------------------------------
(* Accept (docs/explanation/protocol.md#accept) *)

\* proposer.ts: the leader writes and sends in parallel.
OnPropose(s, entries) ==
  SendAccepted(Persist([s EXCEPT !.log = @ \o entries]), s.promised, Len(s.log) + Len(entries))

\* P1a: a replica accepts only at the ballot that it has promised.
PassesGate(s, ballot) == ballot = s.promised /\ IsOurs(s, ballot)

(* acceptor.ts: `m` holds the slots above `previous`. Slots that the replica already has are acknowledged, and only
   some chosen ones are compared. So the replica may acknowledge a slot in which it has *learned* another entry.
   That vote can never complete a quorum, which I4 confirms. *)
AcceptPart(s, m, previous, tailStart) ==
  LET end == Len(m.log)
      commit == Min(m.commit, end)
      next == IF end <= Len(s.log) THEN s
              ELSE Persist([s EXCEPT !.log = @ \o Above(m.log, Len(s.log)), !.known = Max(@, commit)])
  IN IF previous > Len(s.log) THEN SendAccepted(s, m.ballot, Len(s.log))
     ELSE IF ContradictsChosen(s, m.log, previous + 1, tailStart) THEN s
     ELSE IF end > Len(s.log) /\ ~IsPrefix(s.log, m.log) THEN s
     ELSE SendAccepted(LearnChosen(next, commit), m.ballot, end)

\* `tailStart` is the highest slot that is no longer in memory.
OnAccept(s, m, tailStart) ==
  IF PassesGate(s, m.ballot) /\ s.acceptedBallot = m.ballot THEN AcceptPart(s, m, m.previous, tailStart) ELSE s

\* The follower replaces its log above `base` and raises its accepted ballot in one persist.
OnAcceptSync(s, m, tailStart) ==
  LET end == Len(m.log)
      commit == Min(m.commit, end)
      keep == AdoptionStart(s, m.base)
      next == Persist([Replace(s, keep, m.log) EXCEPT !.acceptedBallot = m.ballot, !.known = Max(@, commit)])
  IN IF ~PassesGate(s, m.ballot) THEN s
     ELSE IF s.acceptedBallot = m.ballot THEN AcceptPart(s, m, m.base, tailStart)
     ELSE IF ContradictsChosen(s, m.log, m.base, tailStart) \/ end < tailStart THEN s
     ELSE IF (m.base > s.commit \/ end > keep) /\ ~Agree(s.log, m.log, keep) THEN s
     ELSE SendAccepted(LearnChosen(next, commit), m.ballot, end)

\* I6: a leader's commit index applies only to the log of its own ballot.
OnLearn(s, m) ==
  IF ~PassesGate(s, m.ballot) \/ s.acceptedBallot # m.ballot THEN s
  ELSE LET next == LearnChosen(s, Min(m.commit, Len(s.log)))
       IN IF Len(s.log) < m.commit THEN SendAccepted(next, m.ballot, Len(s.log)) ELSE next

-----------------------------------------------------------------------------
(* Synchronize (docs/explanation/protocol.md#synchronize) *)

\* learner.ts: learning is not accepting, so the accepted ballot stays. A leader or candidate whose log changes
\* steps down, because another ballot has chosen these entries.
LearnPart(s, chosen) ==
  LET end == Len(chosen)
      keep == CHOOSE slot \in s.commit..end :
                Agree(s.log, chosen, slot) /\ ~Agree(s.log, chosen, slot + 1)
      log == chosen \o KeptAboveLearned(Above(s.log, end), keep < Min(end, Len(s.log)))
  IN IF ~Agree(s.log, chosen, s.commit) THEN Halt(s)
     ELSE IF keep = end /\ Len(log) = Len(s.log) THEN LearnChosen(s, end)
     ELSE LearnChosen(Persist([Replace(s, keep, log) EXCEPT !.known = end, !.role = "follower"]), end)

\* A chunk can span configurations. Each one is activated before the entries that were chosen in it are written.
RECURSIVE OnSyncChunk(_, _)
OnSyncChunk(s, m) ==
  LET stopSigns == {slot \in (s.configuration.fromSlot + 1)..(Len(m.log) - 1) : IsStopSign(m.log[slot])}
      first == CHOOSE slot \in stopSigns : \A other \in stopSigns : slot <= other
      next == LearnPart(s, Take(m.log, first))
  IN IF Len(m.log) <= s.commit THEN s
     ELSE IF stopSigns = {} THEN LearnPart(s, m.log)
     ELSE IF next.configuration = s.configuration THEN next
     ELSE OnSyncChunk(next, m)

-----------------------------------------------------------------------------
(* Trimming (docs/explanation/protocol-leaders.md#trimming) *)

\* Marks only select the slot. From then on the replica answers requests for earlier slots with its checkpoint.
OnTrim(s, logStart) ==
  LET next == Persist([s EXCEPT !.logStart = logStart])
  IN IF logStart = s.logStart THEN next ELSE Send(next, [kind |-> "SyncReset", slot |-> logStart])

\* trim.ts: `m.log` is the chosen log below the checkpoint, and `m.rows` the state machine. The promise and the
\* accepted ballot stay, unless the checkpoint brings a later configuration.
OnSyncReset(s, m) ==
  LET end == Len(m.log)
      verdict == JudgeReset(s, m.log)
      isLater == m.configuration.number > s.configuration.number
      isEarlier == m.configuration.number \in 1..(s.configuration.number - 1)
      cut == IF verdict = "keep-tail" /\ ~isLater
             THEN [s EXCEPT !.known = Max(@, end), !.damaged = {slot \in @ : slot > end}]
             ELSE [s EXCEPT !.log = m.log, !.known = end, !.damaged = {}]
      reset == [cut EXCEPT !.logStart = end + 1, !.commit = end, !.machine = m.rows, !.role = "follower"]
      next == Persist(IF isLater THEN Enter(reset, m.configuration) ELSE reset)
  IN IF verdict = "ignore" \/ (verdict = "drop-tail" /\ isEarlier) THEN s
     ELSE LearnChosen(next, next.known)

-----------------------------------------------------------------------------
(* Restart and repair (docs/explanation/protocol-disks.md#repair) *)

\* core.ts: the store returns `disk`, the last applied slot, a commit index, and the damage above the applied slot.
Recovered(store, objectors, disk, appliedSlot, known, damaged) ==
  LET s == [Started(store, objectors, disk, appliedSlot)
              EXCEPT !.damaged = damaged, !.known = KnownChosen(known, disk.configuration)]
      reached == Committable(s, s.known)
  IN [s EXCEPT !.commit = reached, !.machine = @ \o Read(s, appliedSlot + 1, reached)]

\* The chain value identifies the entry, so a copy from any message repairs it.
OnRepair(s, slot) == Persist([s EXCEPT !.damaged = @ \ {slot}])
=============================================================================
