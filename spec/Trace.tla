------------------------------- MODULE Trace -------------------------------
(***************************************************************************)
(* Checks recorded runs of the real code. Each event must be a step of     *)
(* Synod.tla that writes what the code wrote and commits what it           *)
(* committed. test/sim/core/recording.ts describes the events.             *)
(***************************************************************************)
EXTENDS Invariants

CONSTANT Traces \* A sequence of traces, each a sequence of events.

VARIABLES trace, at \* The next event is Traces[trace][at].

\* The value of a recorded entry is its chain value, which covers all earlier slots.
SameLastValue(a, b, slot) == IF slot = 0 THEN TRUE ELSE a[slot].value = b[slot].value
ChainOf(log) == IF log = <<>> THEN 0 ELSE log[Len(log)].value

SetOf(sequence) == {sequence[i] : i \in 1..Len(sequence)}
EntriesOf(list) == [i \in 1..Len(list) |-> Entry(list[i].origin, list[i].chain, SetOf(list[i].voters))]

StateRecordOf(disk) ==
  [ promised |-> disk.promised, acceptedBallot |-> disk.acceptedBallot, configuration |-> disk.configuration.number,
    minConfiguration |-> disk.minConfiguration, logStart |-> disk.logStart ]

\* A recorded persist omits the state record and the chain value if it did not write them.
IsWritten(write, before, after) ==
  /\ StateRecordOf(after) = IF "state" \in DOMAIN write THEN write.state ELSE StateRecordOf(before)
  /\ Len(after.log) = write.lastSlot
  /\ IF "chain" \in DOMAIN write THEN ChainOf(after.log) = write.chain ELSE IsPrefix(after.log, before.log)
  /\ write.known <= after.known

HasOutcome(e) ==
  LET states == SurvivingStates(replica'[e.broker])
      count == Len(states) - Len(e.writes)
  IN /\ Len(states) = e.pendingCount + 1
     /\ \A i \in 1..Len(e.writes) : IsWritten(e.writes[i], states[count + i - 1], states[count + i])
     /\ replica'[e.broker].commit = e.commit

-----------------------------------------------------------------------------
\* The message that was delivered, if the specification knows its entries.
Delivered(e) ==
  LET log == Take(IF e.step \in {"SyncChunk", "SyncReset"} THEN applied
                  ELSE IF e.ballot \in DOMAIN ballots THEN ballots[e.ballot].log ELSE <<>>, e.end)
  IN CASE e.step = "Prepare" -> {[kind |-> e.step, ballot |-> e.ballot]}
       [] e.step = "Learn"   -> {[kind |-> e.step, ballot |-> e.ballot, commit |-> e.leaderCommit]}
       [] OTHER ->
          IF Len(log) # e.end \/ ChainOf(log) # e.chain THEN {}
          ELSE CASE e.step = "SyncChunk" -> {[kind |-> e.step, log |-> log]}
                 [] e.step = "SyncReset" -> {m \in CheckpointsAt(e.end + 1) : m.configuration.number = e.configuration}
                 [] OTHER -> {[ kind |-> e.step, ballot |-> e.ballot, log |-> log, commit |-> e.leaderCommit,
                                base |-> e.base, previous |-> e.base ]}

\* A message that leaves the real host must have left in the specification.
HasLeft(r, m) ==
  CASE m.kind = "Prepare"  -> m \in sent
    [] m.kind = "Promise"  -> \E p \in PromisesFor(m.ballot) :
                                p.from = r /\ p.acceptedBallot = m.acceptedBallot /\ Len(p.log) = m.lastSlot
    [] m.kind = "Accepted" -> /\ m.ballot \in DOMAIN ballots /\ ballots[m.ballot].votes[r] >= m.lastSlot
                              /\ IsDurable(replica[r], m)
    [] m.kind = "SyncRequest" -> IsDurable(replica[r], m)

\* A process has started, and its store has returned `e`.
Starts(r, e) ==
  LET IsFound(disk) == StateRecordOf(disk) = e.state /\ Len(disk.log) = e.lastSlot /\ ChainOf(disk.log) = e.chain
      states == SurvivingStates(replica[r])
      found == {i \in 1..Len(states) : IsFound(states[i])}
      log == Take(applied, e.appliedSlot) \o EntriesOf(e.tail)
      older == [ promised |-> e.state.promised, acceptedBallot |-> e.state.acceptedBallot,
                 configuration |-> IF e.state.configuration = 0 THEN NoConfiguration
                                   ELSE ConfigurationAfter(Take(applied, e.fromSlot)),
                 minConfiguration |-> e.state.minConfiguration, logStart |-> e.state.logStart,
                 log |-> log, known |-> e.known ]
  IN /\ IF e.store # replica[r].store THEN Wipe(r, e.store)
        ELSE IF "tail" \in DOMAIN e THEN LoseWrites(r, Brokers \ {r}, older, e.appliedSlot, SetOf(e.damaged))
        ELSE IF found = {} THEN Recreate(r, e.state.minConfiguration)
        ELSE Restart(r, states[CHOOSE i \in found : \A j \in found : j <= i], e.appliedSlot, e.known, SetOf(e.damaged))
     /\ IsFound(replica'[r].disk) /\ replica'[r].commit = e.commit

\* With "= TRUE", TLC evaluates a formula as a plain condition instead of trying each disjunct as a step.
IsStep(e) ==
  LET r == e.broker IN
  CASE e.step = "Start"        -> Starts(r, e)
    [] e.step = "Persisted"    -> Persisted(r)
    [] e.step = "Send"         -> HasLeft(r, e.message) = TRUE /\ UNCHANGED vars
    [] e.step = "Campaign"     -> Campaign(r, e.ballot)
    [] e.step = "Lead"         -> Lead(r)
    [] e.step = "Propose"      -> Propose(r, EntriesOf(e.entries))
    [] e.step = "Commit"       -> Commit(r, e.slot)
    [] e.step = "Trim"         -> Trim(r, e.logStart)
    [] e.step = "Repair"       -> ChainOf(Take(replica[r].log, e.slot)) = e.chain /\ Repair(r, e.slot)
    [] e.step = "CommitKnown"  -> CommitKnown(r)
    [] e.step = "BeginRead"    -> BeginRead(r, e.id)
    [] e.step = "ConfirmReads" -> ConfirmReads(r, e.ballot)
    [] e.step = "ServeRead"    -> \E read \in reads : read.id = e.id /\ read.slot = e.slot /\ ServeRead(r, read)
    [] e.step \in {"Prepare", "AcceptSync", "Accept", "Learn", "SyncChunk", "SyncReset"} ->
         \E m \in Delivered(e) : Receive(r, m, IF "tailStart" \in DOMAIN e THEN e.tailStart ELSE 0)
    [] OTHER -> FALSE

Explains(e) == IsStep(e) /\ ("writes" \in DOMAIN e => HasOutcome(e) = TRUE)

-----------------------------------------------------------------------------
\* A trace is far larger than a model, so it also tests the invariants. The costly ones are checked only at its end.
Broken ==
  LET If(isBroken, name) == IF isBroken THEN {name} ELSE {} IN
  If(~Agreement, "Agreement") \cup If(~I1, "I1") \cup If(~I3, "I3") \cup If(~LinearizableReads, "LinearizableReads")
  \cup IF at <= Len(Traces[trace]) THEN {}
       ELSE If(~I4, "I4") \cup If(~I7, "I7") \cup If(~I8, "I8") \cup If(~KnowsStopSign, "KnowsStopSign")
            \cup If(~VotesWithinLog, "VotesWithinLog")

Summary(s) ==
  [ role |-> s.role, store |-> s.store, isVoter |-> IsVoter(s), promised |-> s.promised,
    acceptedBallot |-> s.acceptedBallot, configuration |-> s.configuration.number, lastSlot |-> Len(s.log),
    commit |-> s.commit, damaged |-> s.damaged, pendingPersists |-> Len(s.pending),
    promisedOnDisk |-> s.disk.promised, lastSlotOnDisk |-> Len(s.disk.log), knownOnDisk |-> s.disk.known ]

TraceInit == Init /\ trace = 1 /\ at = 1 /\ TLCSet(1, <<0, 0>>)

\* Prints the verdict on this trace, and continues with the next one.
Finish(verdict) ==
  /\ PrintT("verdict " \o ToString(at) \o " " \o ToString(verdict))
  /\ trace' = trace + 1 /\ at' = 1 /\ replica' = InitialReplicas
  /\ sent' = {} /\ ballots' = <<>> /\ applied' = <<>> /\ reads' = {} /\ last' = Did("Init", 0, {})

\* TLC tries the two cases in order. Register 1 tells the second one whether the first has found a step.
TraceNext ==
  /\ trace <= Len(Traces)
  /\ \/ /\ at <= Len(Traces[trace]) /\ Broken = {}
        /\ Explains(Traces[trace][at])
        /\ TLCSet(1, <<trace, at>>) /\ at' = at + 1 /\ trace' = trace
     \/ /\ TLCGet(1) # <<trace, at>>
        /\ IF Broken # {} THEN Finish(Broken)
           ELSE IF at > Len(Traces[trace]) THEN Finish("explained")
           ELSE Finish(Summary(replica[Traces[trace][at].broker]))

TraceView == <<trace, at>>
=============================================================================
