------------------------------- MODULE Rules -------------------------------
(***************************************************************************)
(* Ballots, logs and configurations, and the decisions that safety depends *)
(* on. The second half follows src/consensus/paxos/rules.ts, rule by rule. *)
(***************************************************************************)
EXTENDS Naturals, Sequences, FiniteSets

CONSTANTS
  FirstVoters, \* The stores that vote in configuration 1.
  Mutant       \* "none", or the name of a deliberate bug. Skip its branches when you first read this.

Max(a, b) == IF a > b THEN a ELSE b
Min(a, b) == IF a < b THEN a ELSE b

-----------------------------------------------------------------------------
(* Ballots (docs/explanation/protocol.md#ballots). The ballot configuration.round.broker is one number, so that < compares it
   from left to right: 1.2.3 is 10023. *)

Ballot(configuration, round, broker) == 10000 * configuration + 10 * round + broker
NoBallot == 0
ConfigurationOf(ballot) == ballot \div 10000
OwnerOf(ballot) == ballot % 10

(* Stores (docs/explanation/protocol-disks.md#lost-writes). Broker 3 starts with store 3. If its disk is wiped, it gets store 13. *)

BrokerOf(store) == store % 10
BrokersOf(stores) == {BrokerOf(store) : store \in stores}

-----------------------------------------------------------------------------
(* A log is a sequence of entries, so slot n is log[n] and lastSlot is Len(log). *)

Entry(origin, value, voters) == [origin |-> origin, value |-> value, voters |-> voters]

Take(log, slot) == SubSeq(log, 1, Min(slot, Len(log)))
Above(log, slot) == SubSeq(log, slot + 1, Len(log))

\* Whether two logs that reach this slot are equal up to it. The code compares their chain values.
SameChain(a, b, slot) == SubSeq(a, 1, slot) = SubSeq(b, 1, slot)
Agree(a, b, slot) == slot <= Len(a) /\ slot <= Len(b) /\ SameChain(a, b, slot)
IsPrefix(a, b) == Agree(a, b, Len(a))

-----------------------------------------------------------------------------
(* Configurations (docs/explanation/protocol-leaders.md#reconfiguration). An entry that names voters is a stop-sign. *)

FirstConfiguration == [number |-> 1, voters |-> FirstVoters, fromSlot |-> 0]
\* A replica that is created as a learner knows no configuration yet.
NoConfiguration == [number |-> 0, voters |-> {}, fromSlot |-> 0]

IsStopSign(entry) == entry.voters # {}
StopSignsOf(log) == {slot \in 1..Len(log) : IsStopSign(log[slot])}
StartedBy(log, slot) ==
  [number |-> ConfigurationOf(log[slot].origin) + 1, voters |-> log[slot].voters, fromSlot |-> slot]

\* The configuration that is in force after all entries of a chosen log.
ConfigurationAfter(log) ==
  LET slots == StopSignsOf(log) IN
  IF slots = {} THEN FirstConfiguration
  ELSE StartedBy(log, CHOOSE slot \in slots : \A other \in slots : other <= slot)

Majority(voters) == Cardinality(voters) \div 2 + 1

-----------------------------------------------------------------------------
(* The rules. `s` is the state of a replica, which Replica.tla describes. *)

\* rules.quorum: any two quorums share a voter (docs/explanation/protocol.md#quorums).
Quorum(voters) ==
  CASE Mutant = "half-quorum"   -> (Cardinality(voters) + 1) \div 2
    [] Mutant = "quorum-of-one" -> 1
    [] Mutant = "stale-quorum"  -> Majority(FirstVoters)
    [] OTHER                    -> Majority(voters)

\* rules.holdsMore, or P2c: the higher accepted ballot wins, and length only breaks ties (docs/explanation/protocol.md#prepare).
HoldsMore(a, b) ==
  IF Mutant = "longest-log-wins" THEN Len(a.log) > Len(b.log)
  ELSE \/ a.acceptedBallot > b.acceptedBallot
       \/ a.acceptedBallot = b.acceptedBallot /\ Len(a.log) > Len(b.log)

\* rules.sendAfter: whether a message waits until all earlier writes are durable (docs/explanation/protocol.md#messages).
\* A leader counts its own vote like an Accepted that it sends to itself.
SendAfter(m) ==
  CASE Mutant = "early-prepare"      -> m.kind # "Prepare"
    [] Mutant = "early-promise"      -> m.kind # "Promise"
    [] Mutant = "early-accepted"     -> m.kind # "Accepted" \/ m.from = OwnerOf(m.ballot)
    [] Mutant = "early-own-vote"     -> m.kind # "Accepted" \/ m.from # OwnerOf(m.ballot)
    [] Mutant = "early-sync-request" -> m.kind # "SyncRequest"
    [] OTHER                         -> TRUE

\* rules.adoptionEntries: the slot that an AcceptSync must reach, if the leader adopted `adopted` slots in phase 1
\* (docs/explanation/protocol.md#accept).
AdoptionEntries(adopted) == IF Mutant = "partial-adoption" THEN 0 ELSE adopted

\* rules.contradictsChosen: whether a leader's log differs from a chosen entry (docs/explanation/protocol.md#accept). The message
\* has chain values from the slot `first` on, and the replica has none below its memory tail.
ContradictsChosen(s, log, first, tailStart) ==
  LET top == Min(Len(log), s.known) IN
  Mutant # "overwrites-chosen" /\ top >= first /\ top >= tailStart /\ ~Agree(s.log, log, top)

\* rules.adoptionStart: chosen slots are never replaced.
AdoptionStart(s, base) == IF Mutant = "overwrites-chosen" THEN base ELSE Max(base, s.commit)

\* rules.promisable: the logs that a promise may report, which is none while the replica abstains
\* (docs/explanation/protocol-disks.md#repair).
FirstDamaged(s) == CHOOSE slot \in s.damaged : \A other \in s.damaged : slot <= other
Promisable(s) ==
  IF s.damaged = {} THEN {s.log}
  ELSE IF Mutant = "promise-omits-damaged" THEN {Take(s.log, FirstDamaged(s) - 1)}
  ELSE {}

\* rules.mayAcknowledge: Accepted asserts that the entries can be read from this disk.
MayAcknowledge(s) == s.damaged = {} \/ Mutant = "accepted-covers-damaged"

\* rules.committable: the commit index stops below a damaged slot.
Committable(s, chosenThrough) ==
  IF s.damaged = {} \/ Mutant = "commit-passes-damaged" THEN chosenThrough
  ELSE Min(chosenThrough, FirstDamaged(s) - 1)

\* rules.votesIn: a recreated replica has forgotten its promises up to minConfiguration
\* (docs/explanation/protocol-leaders.md#reconfiguration).
VotesIn(s) == s.configuration.number > s.minConfiguration \/ Mutant = "recreated-replica-votes"

\* rules.isVoteOf: a vote belongs to a store, not to a broker (docs/explanation/protocol-disks.md#lost-writes).
IsVoteOf(voter, s) == IF Mutant = "any-store-votes" THEN BrokerOf(voter) = s.broker ELSE voter = s.store

\* may-vote.ts: the voters that report no loss must form a majority with this one.
MayVote(s) ==
  \/ s.objectors = {}
  \/ Cardinality(BrokersOf(s.configuration.voters) \ s.objectors) >= Majority(s.configuration.voters)
  \/ Mutant = "skips-loss-check"

\* rules.knownChosen: being in a configuration implies that its stop-sign is chosen.
KnownChosen(known, configuration) ==
  IF Mutant = "forgets-stop-sign" THEN known ELSE Max(known, configuration.fromSlot)

\* rules.judgeReset: what a checkpoint for the chosen log `covered` does to the local log
\* (docs/explanation/protocol.md#synchronize).
JudgeReset(s, covered) ==
  IF Mutant = "trusts-late-reset" THEN "drop-tail"
  ELSE IF Len(covered) <= s.commit THEN "ignore"
  ELSE IF IsPrefix(covered, s.log) THEN "keep-tail"
  ELSE "drop-tail"

\* rules.keptAboveLearned: entries above learned ones stay, unless a learned entry differs from the local one.
KeptAboveLearned(above, differs) ==
  CASE Mutant = "learn-truncates"     -> <<>>
    [] Mutant = "keeps-unlinked-tail" -> above
    [] OTHER                          -> IF differs THEN <<>> ELSE above
=============================================================================
