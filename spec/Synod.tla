------------------------------- MODULE Synod -------------------------------
(***************************************************************************)
(* One group: its replicas, the network between them, and their faults.    *)
(*                                                                         *)
(* A message that was sent stays in the network forever. It may be handled *)
(* at any later time, repeatedly, or never. That covers loss, delay,       *)
(* duplication and reordering. There are no timers: any voter may campaign *)
(* at any time, and a leader leads until safety forces it to step down.    *)
(***************************************************************************)
EXTENDS Replica, TLC

CONSTANT Brokers

VARIABLES
  replica, \* For each broker, the state of its replica: memory, pending persists and disk.
  sent,    \* The messages in the network, except those that `ballots` and `applied` stand for.
  ballots, \* For each ballot that has had a leader: what the leader has proposed, and the votes for it.
  applied, \* The longest log that any replica has applied. Clients may have seen all of it.
  reads,   \* The linearizable reads in progress.
  last     \* The latest step: its name, its broker, and the messages that left. No action reads it.

vars == <<replica, sent, ballots, applied, reads, last>>

New(store, minConfiguration) == Started(store, {}, Empty(BrokerOf(store), minConfiguration), 0)

InitialReplicas == [r \in Brokers |-> New(r, 0)]
Did(name, r, messages) == [name |-> name, broker |-> r, sent |-> messages]

Init ==
  /\ replica = InitialReplicas
  /\ sent = {} /\ ballots = <<>> /\ applied = <<>> /\ reads = {}
  /\ last = Did("Init", 0, {})

-----------------------------------------------------------------------------
(* The network. A leader sends parts of its log in many ways: in batches, within windows, and again after a timeout.
   So the specification records only its log and its commit index, and takes every part as sent. It does the same
   for the chosen entries that replicas serve to each other. *)

\* Phase 2a. The leader of `m.ballot` knew that the stop-sign before its configuration is chosen.
IsFromLeader(m) ==
  /\ m.ballot \in DOMAIN ballots
  /\ m.commit \in ballots[m.ballot].configuration.fromSlot..ballots[m.ballot].commit
  /\ m.kind # "Learn" => IsPrefix(m.log, ballots[m.ballot].log)
  /\ m.kind = "Accept" => m.previous <= Len(m.log)
  /\ m.kind = "AcceptSync" => Len(m.log) >= Max(m.base, AdoptionEntries(ballots[m.ballot].adopted))

\* The checkpoints at `slot`. A learner may have made one before it knew the first configuration.
CheckpointsAt(slot) ==
  LET log == Take(applied, slot - 1)
      configuration == ConfigurationAfter(log)
  IN { [ kind |-> "SyncReset", log |-> log, configuration |-> known,
         rows |-> IF Mutant = "late-checkpoint-rows" THEN applied ELSE log ] :
       known \in IF configuration.number = 1 THEN {configuration, NoConfiguration} ELSE {configuration} }

IsInFlight(m) ==
  CASE m.kind \in {"Accept", "AcceptSync"} -> IsFromLeader(m)
    [] m.kind = "Learn"     -> IsFromLeader(m) \/ m \in sent
    [] m.kind = "SyncChunk" -> IsPrefix(m.log, applied)
    [] m.kind = "SyncReset" -> /\ [kind |-> "SyncReset", slot |-> Len(m.log) + 1] \in sent
                               /\ m \in CheckpointsAt(Len(m.log) + 1)
    [] OTHER                -> m \in sent

PromisesFor(ballot) == {m \in sent : m.kind = "Promise" /\ m.ballot = ballot}

\* The number of voters whose Accepted covers this slot.
VoteCount(ballot, slot) ==
  Cardinality({r \in BrokersOf(ballots[ballot].configuration.voters) : ballots[ballot].votes[r] >= slot})

\* Records what a leader may send from now on.
WithLeader(before, s) ==
  IF s.role # "leader" THEN ballots
  ELSE IF before.role = "leader" THEN [ballots EXCEPT ![s.promised].log = s.log, ![s.promised].commit = s.commit]
  ELSE s.promised :> [ log |-> s.log, commit |-> s.commit, adopted |-> Len(s.log),
                       configuration |-> s.configuration, votes |-> [r \in Brokers |-> 0] ] @@ ballots

\* An Accepted covers all earlier slots, so only the highest one of each voter and ballot is kept.
RECURSIVE WithVotes(_, _)
WithVotes(all, messages) ==
  IF messages = {} THEN all
  ELSE LET m == CHOOSE m \in messages : TRUE
       IN WithVotes([all EXCEPT ![m.ballot].votes[m.from] = Max(@, m.lastSlot)], messages \ {m})

\* The replica of broker r takes a step, and the messages in its outbox leave.
Step(name, r, next) ==
  \E s \in {next} :
    /\ replica' = [replica EXCEPT ![r] = [s EXCEPT !.outbox = {}]]
    /\ sent' = sent \cup {m \in s.outbox : m.kind \notin {"Accepted", "SyncRequest"}}
    /\ ballots' = WithVotes(WithLeader(replica[r], s), {m \in s.outbox : m.kind = "Accepted"})
    /\ applied' = applied \o Above(s.machine, Len(applied))
    /\ last' = Did(name, r, s.outbox)
    /\ UNCHANGED reads

-----------------------------------------------------------------------------
(* The protocol *)

Campaign(r, ballot) == MayCampaign(replica[r], ballot) /\ Step("Campaign", r, OnCampaign(replica[r], ballot))

\* A candidate with the promises of a quorum becomes the leader.
Lead(r) ==
  /\ replica[r].role = "candidate"
  /\ \E best \in PromisesFor(replica[r].promised) \cup {OwnPromise(replica[r])} :
       /\ IsBestOfQuorum(replica[r], best, PromisesFor(replica[r].promised))
       /\ Step("Lead", r, OnElected(replica[r], best))

\* Nothing is proposed after a stop-sign. The code also waits for a majority in sync, which safety does not need.
Propose(r, entries) ==
  /\ replica[r].role = "leader" /\ ~EndsWithStopSign(replica[r])
  /\ \A i \in 1..Len(entries) : entries[i].origin = replica[r].promised
  /\ StopSignsOf(entries) \subseteq {Len(entries)}
  /\ Step("Propose", r, OnPropose(replica[r], entries))

\* The leader counts the votes.
Commit(r, slot) ==
  /\ replica[r].role = "leader" /\ slot \in (replica[r].commit + 1)..Len(replica[r].log)
  /\ VoteCount(replica[r].promised, slot) >= Quorum(replica[r].configuration.voters)
  /\ Step("Commit", r, LearnChosen(replica[r], slot))

\* The memory tail may start at any slot up to the commit index.
Receive(r, m, tailStart) ==
  /\ IsInFlight(m) /\ tailStart <= replica[r].commit
  /\ Step(m.kind, r, CASE m.kind = "Prepare"    -> OnPrepare(replica[r], m)
                       [] m.kind = "AcceptSync" -> OnAcceptSync(replica[r], m, tailStart)
                       [] m.kind = "Accept"     -> OnAccept(replica[r], m, tailStart)
                       [] m.kind = "Learn"      -> OnLearn(replica[r], m)
                       [] m.kind = "SyncChunk"  -> OnSyncChunk(replica[r], m)
                       [] m.kind = "SyncReset"  -> OnSyncReset(replica[r], m))

Persisted(r) == replica[r].pending # <<>> /\ Step("Persisted", r, OnPersisted(replica[r]))

\* The log may start after any applied slot.
Trim(r, logStart) ==
  logStart \in replica[r].logStart..(replica[r].commit + 1) /\ Step("Trim", r, OnTrim(replica[r], logStart))

Repair(r, slot) == Step("Repair", r, OnRepair(replica[r], slot))

\* Commits the entries that damage held back.
CommitKnown(r) == Step("CommitKnown", r, LearnChosen(replica[r], replica[r].known))

-----------------------------------------------------------------------------
(* Reads (docs/explanation/protocol-leaders.md#reads) *)

BeginRead(r, id) ==
  LET s == replica[r] IN
  /\ s.role = "leader" /\ s.commit >= ballots[s.promised].adopted \* The read barrier.
  /\ reads' = reads \cup {[ id |-> id, ballot |-> s.promised, slot |-> s.commit, confirmedBy |-> {r},
                            appliedBefore |-> Len(applied) ]}
  /\ last' = Did("BeginRead", r, {})
  /\ UNCHANGED <<replica, sent, ballots, applied>>

\* A voter answers a ReadProbe. That confirms only reads that began earlier.
ConfirmReads(r, ballot) ==
  /\ PassesGate(replica[r], ballot)
  /\ reads' = {IF read.ballot = ballot THEN [read EXCEPT !.confirmedBy = @ \cup {r}] ELSE read : read \in reads}
  /\ last' = Did("ConfirmReads", r, {})
  /\ UNCHANGED <<replica, sent, ballots, applied>>

MayServe(read) ==
  LET s == replica[OwnerOf(read.ballot)] IN
  /\ s.role = "leader" /\ s.promised = read.ballot
  /\ Cardinality(read.confirmedBy) >= Quorum(s.configuration.voters) \/ Mutant = "stale-read"

ServeRead(r, read) ==
  /\ read \in reads /\ OwnerOf(read.ballot) = r /\ MayServe(read)
  /\ reads' = reads \ {read}
  /\ last' = Did("ServeRead", r, {})
  /\ UNCHANGED <<replica, sent, ballots, applied>>

-----------------------------------------------------------------------------
(* Faults *)

\* H3: a crash loses any suffix of the pending persists, and the messages that waited for them.
SurvivingStates(s) == <<s.disk>> \o [i \in 1..Len(s.pending) |-> s.pending[i].state]

\* H5: the store may return a lower commit index than it was given. Any entry that is not applied may be damaged.
Restart(r, disk, appliedSlot, known, damaged) ==
  LET s == replica[r] IN
  /\ \E i \in 1..Len(SurvivingStates(s)) : disk = SurvivingStates(s)[i]
  /\ disk.logStart - 1 <= appliedSlot /\ appliedSlot <= known /\ known <= disk.known
  /\ damaged \subseteq (appliedSlot + 1)..Len(disk.log)
  /\ Step("Restart", r, Recovered(s.store, s.objectors, disk, appliedSlot, known, damaged))

\* The replica is deleted and created again on the same store (docs/explanation/protocol-leaders.md#reconfiguration). The
\* controller waits until the next configuration has a leader, but safety does not depend on that.
Recreate(r, minConfiguration) ==
  LET s == replica[r] IN
  /\ minConfiguration >= Max(1, Max(s.configuration.number, s.minConfiguration))
  /\ Step("Recreate", r, [New(s.store, minConfiguration) EXCEPT !.objectors = s.objectors])

\* An empty data folder gets a new store id (docs/explanation/protocol-disks.md#lost-writes).
Wipe(r, store) ==
  /\ BrokerOf(store) = r /\ store > replica[r].store
  /\ Step("Wipe", r, New(IF Mutant = "wiped-store-votes" THEN replica[r].store ELSE store, 0))

(* The store returns with an older `disk` and keeps its id. Heartbeats are left out. The specification *assumes* their
   result: the `objectors` have seen the lost writes, and every majority includes one of them. Without that, data can
   be lost (docs/explanation/guarantees.md#not-guaranteed). *)
LoseWrites(r, objectors, disk, appliedSlot, damaged) ==
  /\ objectors \subseteq Brokers \ {r}
  /\ Step("LoseWrites", r, Recovered(replica[r].store, objectors, disk, appliedSlot, disk.known, damaged))
=============================================================================
